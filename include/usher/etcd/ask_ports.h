/* What `etcd-usher preflight` asks of ports: who answers there, how far away, by which clock; and how a member was
 * started. Reads alone, without a token. */
#ifndef USHER_ETCD_ASK_PORTS_H
#define USHER_ETCD_ASK_PORTS_H

#include "usher/etcd/etcd_client.h"

#define PREFLIGHT_GREETING_KEY "etcd-usher-preflight" /* of the JSON that a port gives that a preflight holds open */

/* As in struct world. */
void etcd_ask_ports(struct etcd_client *client, const char *const *urls, size_t count,
                    const struct tls_files *files_or_null, struct deadline deadline, struct port_answer *out_answers);
void etcd_ask_flags(struct etcd_client *client, const char *const *addresses, size_t count, struct deadline deadline,
                    struct started_how *out);

void etcd_ask_certificates(struct etcd_client *client, const char *const *urls, size_t count, struct deadline deadline,
                           struct certificate_times *out);

/* The command line in a member's /debug/vars. False: there is none, and *out is untouched. */
bool etcd_read_command(const char *text, size_t bytes, struct started_how *out);
/* By how much at least the clock that wrote `date_s` (a whole second, cut) is off ours, when the answer came at
 * `now_ms` and took `took_ms`. */
int64_t etcd_clock_off_ms(int64_t date_s, int64_t now_ms, int64_t took_ms);

#endif

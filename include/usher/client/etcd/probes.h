/* Read-only probes of a member, apart from its status: what listens on a port, its round-trip time, clock offset and
 * certificate, its startup flags, the cluster version, and v2 keys. Only the last sends an auth token. */
#pragma once

#include "usher/client/etcd/etcd_client.h"

#define PREFLIGHT_GREETING_KEY "etcd-usher-preflight" /* key in the JSON that a listening preflight returns */

/* These three are documented in struct network_api and struct etcd_api. */
void etcd_probe_ports(void *client, const char *const *urls, size_t count, const struct tls_files *files_or_null,
                      struct deadline deadline, struct port_answer *out_answers);
void etcd_read_flags(void *client, const char *const *addresses, size_t count, struct deadline deadline,
                     struct member_settings *out);

struct certificate_times etcd_read_certificate(void *self, const char *url, const char *authority_or_null,
                                               struct deadline deadline);

/* Parses the command line in a member's /debug/vars. Returns false, with *out untouched, if there is none. */
bool etcd_read_command(const char *text, size_t bytes, struct member_settings *out);
/* Returns a lower bound of the offset between a server's clock and the local one. `date_s` is the server's time,
 * truncated to seconds, in a response that arrived at `now_ms` and took `took_ms`. */
int64_t etcd_clock_off_ms(int64_t date_s, int64_t now_ms, int64_t took_ms);

/* Reads the cluster version. No member runs an older version, including members that are unreachable. */
void etcd_cluster_version(void *client, const char *const *addresses, size_t count, struct deadline deadline,
                          char out[VERSION_BYTES]);

/* Detects keys in the v2 store, on members up to 3.5 that still serve the v2 API (--enable-v2). */
enum tri etcd_has_v2_keys(void *client, const char *const *addresses, size_t count, struct deadline deadline);

/* Returns true if /members at this peer URL contains a member of `list`. Returns false for no response, another
 * cluster, a load balancer without backends, or a rejected certificate. */
bool etcd_knows_members(void *client, const char *peer_url, const struct member_list *list, struct deadline deadline);
void etcd_read_disk_counters(void *client, const char *address, struct deadline deadline, struct disk_counters *out);

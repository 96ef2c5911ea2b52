/* `etcd-usher preflight` holds the port of an etcd to come open, so that the other side can try the way to it. Whoever
 * asks there by HTTP gets one fixed answer; nothing that is sent has any effect. */
#ifndef USHER_SERVE_PORT_HOLDER_H
#define USHER_SERVE_PORT_HOLDER_H

#include <stdbool.h>
#include <stddef.h>

#include "usher/core/join/url_holder.h"
#include "usher/util/error.h"

struct port_holder;

/* `url`: http(s)://HOST:PORT; `place`: where it leads. Listens at that address if it is one, and this machine's; else
 * at all. `answer`: JSON, copied. Answers from a thread of its own. False: *out_is_taken says whether something else
 * has the port. */
USHER_MUST_CHECK bool port_holder_new(const char *url, const struct url_place *place, const char *answer,
                                      struct port_holder **out_holder, bool *out_is_taken, struct usher_error *err);
void port_holder_free(struct port_holder *holder); /* NULL is fine */
/* Who asked since the last time, each address once: "10.0.0.1". */
size_t port_holder_callers(struct port_holder *holder, char (*out_addresses)[PLACE_BYTES], size_t max);

/* Holds it until somebody connects, for `wait_ms` at most, and answers nobody. UNKNOWN: it cannot be had. */
enum tri port_is_called(const char *url, const struct url_place *place, int wait_ms);

#endif

/* A temporary listener on the port of a future etcd, with which `etcd-usher preflight` lets the other site test
 * reachability. Every HTTP request gets the same response, and has no effect. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "usher/cluster/url_holder.h"
#include "usher/util/error.h"

struct port_holder;

/* Listens on the port of `url` (http(s)://HOST:PORT). Binds to its resolved address, `resolved`, if that is a single
 * local address, and otherwise to all addresses. A separate thread responds with `answer`, which is JSON and is copied.
 * On failure, *out_is_taken tells whether the port is in use. */
USHER_MUST_CHECK bool port_holder_new(const char *url, const struct resolved_url *resolved, const char *answer,
                                      struct port_holder **out_holder, bool *out_is_taken, struct usher_error *err);
void port_holder_free(struct port_holder *holder); /* accepts NULL */
/* Copies the distinct client addresses since the last call, such as "10.0.0.1", and returns their number. */
size_t port_holder_callers(struct port_holder *holder, char (*out_addresses)[RESOLVED_ADDRESS_BYTES], size_t max);

/* Listens on the port for at most `wait_ms`, without responding, and returns whether a client connected. Returns
 * UNKNOWN if the port cannot be bound. */
enum tri port_holder_await_connection(const char *url, const struct resolved_url *resolved, int wait_ms);

/* Calls etcd's JSON API, for a request that has no function of its own in `struct world`. */
#pragma once

#include <jansson.h>

#include "usher/io/world.h"

/* Posts `body` to `path` on the member at `address`. It may be sent twice, so a write must be idempotent.
 * Returns the response object, which the caller releases. Otherwise returns NULL, and `err` has the path and the text
 * of etcd or libcurl. A write may then have been applied. */
USHER_MUST_CHECK json_t *etcd_json_call(const struct world *world, const char *address, const char *path,
                                        const char *body, struct deadline deadline, struct usher_error *err);

/* The same call, for a caller that classifies failures itself. Returns NULL unless the status is 200 and the body is a
 * JSON object. Always sets `out_response`, whose text the caller releases with bounded_text_done(). */
USHER_MUST_CHECK json_t *etcd_json_exchange(const struct world *world, const char *address, const char *path,
                                            const char *body, struct deadline deadline,
                                            struct plain_response *out_response);

/* GET /status and `etcd-usher status`: the published status as JSON. IDs are hex, as in etcdctl; unknown is null. */
#pragma once

#include <jansson.h>

#include "usher/serve/published_status.h"
#include "usher/util/bounded_text.h"

/* Returns the document, which the caller owns, or NULL if out of memory. */
json_t *status_json_new(const struct published_status *published, const char *version, int64_t now_ms);

/* Appends the document to `out_text`: indented and with a final newline if `is_pretty`, else as one line without one.
 * Returns false if out of memory, or if the text exceeds its maximum size. */
USHER_MUST_CHECK bool status_json_write(const struct published_status *published, const char *version, int64_t now_ms,
                                        bool is_pretty, struct bounded_text *out_text, struct usher_error *err);

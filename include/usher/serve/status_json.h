/* GET /status and `etcd-usher status`: everything that the snapshot holds, as JSON for people and scripts. IDs are hex
 * texts as etcdctl shows them; what is not known is null. */
#ifndef USHER_SERVE_STATUS_JSON_H
#define USHER_SERVE_STATUS_JSON_H

#include <jansson.h>

#include "usher/serve/published_status.h"
#include "usher/util/bounded_text.h"

/* The document; NULL = no memory. The caller owns it. */
json_t *status_json_new(const struct snapshot *snapshot, const char *version, int64_t now_ms);

/* `is_pretty`: indented, with a final newline; else one line without one. False: no memory, or the text's maximum. */
USHER_MUST_CHECK bool status_json_write(const struct snapshot *snapshot, const char *version, int64_t now_ms,
                                        bool is_pretty, struct bounded_text *out_text, struct usher_error *err);

#endif

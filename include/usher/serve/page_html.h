/* GET / for a browser: the same view of the cluster as `etcd-usher status`, built from the same JSON document. The page
 * is self-contained, and works on a phone and in dark mode. A script updates it every two seconds; without scripts the
 * browser reloads it. All text is escaped, because names come from etcd. */
#pragma once

#include <jansson.h>

#include "usher/util/bounded_text.h"

/* Renders `status` (status_json.h). Returns false if out of memory, or if `out_text` exceeds its maximum size. */
USHER_MUST_CHECK bool page_html_write(const json_t *status, struct bounded_text *out_text);

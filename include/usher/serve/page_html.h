/* GET / for a browser: the cluster as `etcd-usher status` shows it on a terminal, made from the same document. One file
 * that asks for nothing from elsewhere, readable on a phone, in the dark, and without scripts: then the browser loads
 * it anew every two seconds, else a script exchanges what has changed. All text is escaped: names come from etcd. */
#ifndef USHER_SERVE_PAGE_HTML_H
#define USHER_SERVE_PAGE_HTML_H

#include <jansson.h>

#include "usher/util/bounded_text.h"

/* `status` is that of status_json.h. False: no memory, or the text's maximum. */
USHER_MUST_CHECK bool page_html_write(const json_t *status, struct bounded_text *out_text);

#endif

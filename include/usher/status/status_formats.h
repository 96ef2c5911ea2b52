/* The status document (JSON), and what is derived from it: a table, a web page and Prometheus metrics. Each writer
 * appends to a bounded_text, and returns false if that exceeds its maximum size, or if out of memory. */
#pragma once

#include <jansson.h>

#include "usher/status/published_status.h"
#include "usher/util/bounded_text.h"
#include "usher/util/terminal_text.h"

/* GET /status and `etcd-usher status`. IDs are hex strings, as in etcdctl, and unknown values are null. The caller owns
 * the document; NULL if out of memory. */
json_t *status_json_new(const struct published_status *published, const char *version, int64_t now_ms);
/* Writes that document: indented and with a final newline if `is_pretty`, else as one line without one. */
USHER_MUST_CHECK bool status_json_write(const struct published_status *published, const char *version, int64_t now_ms,
                                        bool is_pretty, struct bounded_text *out_text, struct usher_error *err);

enum { TABLE_COLUMNS = 100 }; /* if the terminal's width is unknown */

/* The text output of `etcd-usher status`: a table of members, the fault tolerance, what this pod waits for, and the
 * next step. It is built from the JSON document, so the two agree, and it works for another pod's status too.
 * Lines fit into terminal->columns if that is at least 60: first names are shortened, then columns are dropped, but
 * never the ID. Missing or mistyped values are shown as "-". */
USHER_MUST_CHECK bool status_table_write(const json_t *status, const struct terminal *terminal,
                                         struct bounded_text *out);

/* GET / for a browser: the same view of the cluster as `etcd-usher status`, built from the same JSON document. The page
 * is self-contained, and works on a phone and in dark mode. A script updates it every two seconds; without scripts the
 * browser reloads it. All text is escaped, because names come from etcd. */
USHER_MUST_CHECK bool page_html_write(const json_t *status, struct bounded_text *out_text);

/* The HTTP server's own counters. */
struct http_counters {
    uint64_t requests, not_found, bad_methods, cut_off; /* cut_off: connections closed as too slow, or evicted */
    unsigned connections;
};

/* The status document, plus the values that only /metrics shows. */
json_t *status_json_new_for_metrics(const struct published_status *published, const struct http_counters *http,
                                    const char *version, int64_t now_ms);

/* GET /metrics: that document in Prometheus text format 0.0.4, which passes `promtool check metrics`. Names have
 * the prefix etcd_usher_ and use base units, and counters end in _total. Labels have fixed sets of values (reasons,
 * verbs, outcomes, states), except for versions and the ID of one other learner. None holds an address or free text, so
 * the number of series is bounded. */
USHER_MUST_CHECK bool metrics_text_write(const json_t *status, struct bounded_text *out_text);

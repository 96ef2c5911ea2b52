/* GET /metrics: the published status in Prometheus text format 0.0.4, which passes `promtool check metrics`. Names have
 * the prefix etcd_usher_ and use base units, and counters end in _total. Labels have fixed sets of values (reasons,
 * verbs, outcomes, states), except for versions and the ID of one other learner. None holds an address or free text, so
 * the number of series is bounded. */
#pragma once

#include "usher/serve/published_status.h"
#include "usher/util/bounded_text.h"

/* The HTTP server's own counters. */
struct http_counters {
    uint64_t requests, not_found, bad_methods, cut_off; /* cut_off: connections closed as too slow, or evicted */
    unsigned connections;
};

/* Appends the metrics to `out_text`. Returns false if that exceeds its maximum size, or if out of memory. */
USHER_MUST_CHECK bool metrics_text_write(const struct published_status *published, const struct http_counters *http,
                                         const char *version, int64_t now_ms, struct bounded_text *out_text);

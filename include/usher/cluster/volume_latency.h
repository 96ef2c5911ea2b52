/* The result of timing fdatasync in a directory (volume/volume_probe.h). */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum { VOLUME_P99_LIMIT_US = 10000 }; /* etcd's FAQ, for the 99th percentile of WAL fsyncs */

/* Zeroed = not measured. */
struct volume_latency {
    unsigned syncs; /* completed */
    int64_t average_us, p99_us;
    int64_t unfinished_ms; /* > 0: at the deadline, a call had not returned for this long */
    char problem[128];     /* why the measurement failed; the other fields are then zero */
};

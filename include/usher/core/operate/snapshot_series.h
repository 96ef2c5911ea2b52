/* The snapshots in one location, as their names tell: which is the newest? A wrong answer restores the keys of another
 * cluster. */
#ifndef USHER_CORE_SNAPSHOT_SERIES_H
#define USHER_CORE_SNAPSHOT_SERIES_H

#include <stddef.h>

#include "usher/core/cluster/ids.h"

struct snapshot_name {
    uint64_t time; /* when reading began, UTC, as digits: 20261231235959 */
    uint64_t revision;
    struct cluster_id cluster;
};

enum snapshot_newest {
    SNAPSHOT_NEWEST_UNKNOWN = 0, /* there is none */
    SNAPSHOT_NEWEST_FOUND,
    /* Two clusters write to this place, each between two snapshots of the other: only a person knows whose keys are
     * wanted. One cluster after another (the second was restored from the first) is fine. */
    SNAPSHOT_NEWEST_OF_TWO,
    /* The latest has fewer writes behind it than an earlier one: a clock was wrong, or a cluster began with nothing
       after the old one was lost. */
    SNAPSHOT_NEWEST_LACKS_WRITES,
};

/* By time, then by revision: negative, 0 or positive, as qsort() wants it. */
int snapshot_name_compare(const void *a, const void *b);

/* `names` are in that order. *out_at is the newest; *out_other, of OF_TWO, the newest of the other cluster, and of
 * LACKS_WRITES the one with the highest revision. */
enum snapshot_newest snapshot_series_newest(const struct snapshot_name *names, size_t count, size_t *out_at,
                                            size_t *out_other);

#endif

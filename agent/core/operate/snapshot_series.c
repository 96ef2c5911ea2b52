#include "usher/core/operate/snapshot_series.h"

int snapshot_name_compare(const void *a, const void *b)
{
    const struct snapshot_name *first = a, *second = b;

    if (first->time != second->time)
        return first->time < second->time ? -1 : 1;
    return first->revision == second->revision ? 0 : first->revision < second->revision ? -1 : 1;
}

/* Returns the index of the highest revision; the latest if there is a tie. */
static size_t find_highest(const struct snapshot_name *names, size_t count)
{
    size_t highest = 0;

    for (size_t at = 1; at < count; at++)
        if (names[at].revision >= names[highest].revision)
            highest = at;
    return highest;
}

enum snapshot_newest snapshot_series_newest(const struct snapshot_name *names, size_t count, size_t *out_at,
                                            size_t *out_other)
{
    struct cluster_id cluster;
    size_t other = count;

    if (count == 0)
        return SNAPSHOT_NEWEST_UNKNOWN;
    cluster = names[count - 1].cluster;
    *out_at = count - 1;
    for (size_t at = count; at-- > 0;) {
        if (!cluster_id_equals(names[at].cluster, cluster)) {
            if (other == count)
                other = at;
        } else if (other < count) { /* this cluster wrote both before and after the other one */
            *out_other = other;
            return SNAPSHOT_NEWEST_OF_TWO;
        }
    }
    other = find_highest(names, count);
    if (names[other].revision <= names[*out_at].revision)
        return SNAPSHOT_NEWEST_FOUND;
    *out_other = other;
    return SNAPSHOT_NEWEST_LACKS_WRITES;
}

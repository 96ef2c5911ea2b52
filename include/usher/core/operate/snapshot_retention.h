/* --snapshot-keep: which snapshots in a directory may be deleted (docs/design.md, Snapshots). */
#ifndef USHER_CORE_SNAPSHOT_RETENTION_H
#define USHER_CORE_SNAPSHOT_RETENTION_H

#include "usher/core/cluster/set_record.h"
#include "usher/core/operate/snapshot_series.h"

enum { RETENTION_HOLD_S = 7 * 24 * 60 * 60 };

struct snapshot_retention {
    unsigned keep;                 /* 0 = all */
    struct snapshot_name verified; /* the snapshot that was just written and verified; its time is "now" */
    /* names the clusters that a restore replaced; NULL, unread or of another cluster = none */
    const struct set_record *record;
};

/* Sets out_deletes[i] for each of `names`, which are sorted by snapshot_name_compare().
 *
 * The snapshots of `verified`'s cluster and of the clusters that it replaced form one series, of which `keep` stay.
 * These always stay:
 *  - `verified` itself. If it is not among `names`, nothing is deleted;
 *  - snapshots of any other cluster;
 *  - the last snapshot of a replaced cluster, for RETENTION_HOLD_S, unless the restore is known to have included its
 * writes. It counts toward `keep`, so that a volume sized for `keep` snapshots does not fill up. */
void snapshot_retention_decide(const struct snapshot_retention *retention, const struct snapshot_name *names,
                               size_t count, bool *out_deletes);

#endif

/* The snapshots in a backup location, judged from a listing alone: which is the newest, and which may be deleted
 * by retention (agent/backup/rules/README.md, Snapshots). A wrong choice would restore the keys of another
 * cluster. */
#pragma once

#include "usher/backup/rules/lineage.h"

/* The suffixes .db, .db.gz and .db.gz.age. Snapshots of all three form one series. */
enum snapshot_encoding { SNAPSHOT_PLAIN = 0, SNAPSHOT_GZIP, SNAPSHOT_AGE };

struct snapshot_name {
    uint64_t time; /* when reading began, UTC, as digits: 20261231235959 */
    uint64_t revision;
    struct cluster_id cluster;
    enum snapshot_encoding encoding;
    /* What a listing has shown besides the name: */
    int64_t stored_s; /* the store's own date of the file, in Unix time; 0 = unknown. Copying the file makes it later */
    bool is_future;   /* both dates are in the future, so neither tells when it was taken */
    bool is_truncated; /* no snapshot can have its size */
};

/* Compares two struct snapshot_name by time, then by revision, for qsort(). */
int snapshot_name_compare(const void *a, const void *b);

/* The cluster ID in the name of the snapshot at `location`; 0 if it has no generated name. */
struct cluster_id snapshot_cluster_in_name(const char *location);

/* Converts the digits of a name to Unix time. */
int64_t backup_time_s(uint64_t digits);
/* The Unix time by which a file existed: that in its name, unless the store dates it earlier. */
int64_t backup_date_s(uint64_t digits, int64_t stored_s);

/* True if `later` is of the same cluster, was taken after `earlier`, and has a lower revision. Then the cluster has
 * started from older volumes or from none, or a clock was behind. */
bool snapshot_went_back(const struct snapshot_name *earlier, const struct snapshot_name *later);

/* The cluster's snapshot with the highest revision among those that existed at `until_s`; the latest if there is a tie.
 * NULL = none. `names` must be sorted by snapshot_name_compare(). */
const struct snapshot_name *snapshot_series_newest(const struct snapshot_name *names, size_t count,
                                                   struct cluster_id cluster, int64_t until_s);

/* The cluster that is about to add a snapshot to a location. */
struct location_facts {
    struct cluster_id cluster;
    uint64_t revision; /* 0 = unknown */
    bool was_restored; /* it provably comes from a snapshot; false = unknown */
    const struct set_record *record;
};

enum location_verdict {
    LOCATION_UNKNOWN = 0,
    LOCATION_OURS,    /* it has no backups with data, or this cluster already uses it, or continues its series */
    LOCATION_SHARED,  /* it has an unrelated cluster's backups, but this cluster's own data needs a backup too */
    LOCATION_FOREIGN, /* it has another cluster's backups, and this one is empty: write nothing */
};

/* Judges a location before a scheduled snapshot. `names` are sorted by time; those without a cluster are ignored.
 * Unless the result is LOCATION_OURS, *out_at receives the index of the latest snapshot that has data. */
enum location_verdict snapshot_series_judge(const struct location_facts *facts, const struct snapshot_name *names,
                                            size_t count, size_t *out_at);

/* The time that an operator has to notice a wrong restore. It must outlast restarts, so it is measured between the
 * wall clocks of two members; their difference shortens or extends it. */
enum { RETENTION_GRACE_S = 24 * 60 * 60, RETENTION_HOLD_S = 7 * 24 * 60 * 60 };

struct snapshot_retention {
    unsigned keep;                 /* 0 = all, unless `keep_for_s` is set */
    int64_t keep_for_s;            /* every revision of this period stays restorable; 0 = none is promised */
    struct snapshot_name verified; /* the snapshot that was just written and verified; its date is "now" */
    /* `verified` is about to be written, and needs room. The cluster's newest snapshot takes its place, and only the
     * oldest of the expired snapshots is deleted. */
    bool is_before_write;
    /* Of a longer pause between two snapshots, only this much counts toward `keep_for_s`; 0 = all of it. */
    int64_t pause_max_s;
    bool is_bucket; /* S3 rejects a member whose clock differs from its own, so the store's dates show every step */
    /* names the clusters that a restore replaced; NULL, unread or of another cluster = none */
    const struct set_record *record;
    bool is_space_short; /* the next snapshot does not fit unless one is deleted */
    /* The interval of the scheduled snapshots, if continuous backup adds unscheduled ones; else 0. */
    int64_t every_s;
    /* The highest revision in the segments of each of record->replaced; 0 = none. */
    uint64_t last_changes[FORGOTTEN_MAX];
};

/* Sets out_deletes[i] for each of `names`, which are sorted by snapshot_name_compare().
 *
 * The snapshots of `verified`'s cluster and of the clusters that it replaced form one series, of which `keep` stay.
 * These always stay:
 *  - `verified` itself. If it is not among `names`, nothing is deleted;
 *  - snapshots of any other cluster;
 *  - all snapshots of the replaced clusters, for RETENTION_GRACE_S after the last restore, so that another one can be
 *    chosen. They stay in addition to `keep`, unless that would stop the backups (is_space_short);
 *  - with `keep_for_s`, each snapshot of that period, and the last one before it;
 *  - with `every_s`, the snapshots of the time that `keep` scheduled ones cover, unless is_space_short;
 *  - the last snapshot of a replaced cluster, for RETENTION_HOLD_S, unless the restore is known to have included its
 *    writes and those in its cluster's segments. It counts toward `keep`, so that a volume sized for `keep` snapshots
 *    does not fill up. */
void snapshot_retention_decide(const struct snapshot_retention *retention, const struct snapshot_name *names,
                               size_t count, bool *out_deletes);
/* Returns the lowest revision among the snapshots of `cluster` that stay; UINT64_MAX if none does. A segment that ends
 * before it continues none of them. */
uint64_t snapshot_retention_oldest_kept(const struct snapshot_name *names, size_t count, const bool *deletes,
                                        struct cluster_id cluster);

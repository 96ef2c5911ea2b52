/* What an agent knows about its backup location, and about the cluster that its own was restored from. */
#pragma once

#include "usher/cluster/ids.h"

/* Zeroed = the cluster is not known to come from a restore. */
struct cluster_origin {
    struct cluster_id replaced; /* the cluster that the restore stopped, in the same set; 0 = none */
    struct cluster_id source;   /* the cluster whose backup it read, and that may still run; 0 = unknown, or replaced */
    /* With `source`: when the backup was read, in Unix time. */
    int64_t restored_at_s;
};

static inline bool cluster_origin_is_known(const struct cluster_origin *origin)
{
    return cluster_id_is_known(origin->replaced) || cluster_id_is_known(origin->source);
}

/* Fills in what `known` lacks. Returns true if that changed it. */
bool cluster_origin_merge(struct cluster_origin *known, const struct cluster_origin *added);

enum location_state {
    LOCATION_UNVERIFIED = 0, /* it was not listed yet, or the last listing failed */
    LOCATION_VERIFIED,       /* a restore would reach the revision that the agent reported */
    LOCATION_INCOMPLETE,     /* it would not */
};

enum { LOCATION_PROBLEM_BYTES = 400 };

struct location_status {
    enum location_state state;
    int64_t checked_at_ms;                /* monotonic; valid unless UNVERIFIED */
    uint64_t revision;                    /* that its files reached; 0 = it had no snapshot of this cluster */
    int64_t lost_snapshot_at_s;           /* a new snapshot is due while the last one has this time; 0 = none is */
    char problem[LOCATION_PROBLEM_BYTES]; /* why a restore would fail, or the last listing did; "" = neither */
    int64_t oldest_s, newest_s;           /* the restorable period, in Unix time; 0 = unknown */
    struct cluster_id ahead_of;           /* the cluster, if it stayed below `revision`; else 0 */
    bool is_recovery_blocked;             /* --restore-from would ask for a cluster, or take another one */
};

/* Identifies the server of a backup location by the text of --s3-endpoint. Never 0. */
uint64_t location_server_id(const char *snapshot_to, const char *endpoint);
/* True unless both are known, and differ. Agents of efef1dad report none. */
static inline bool location_server_may_equal(uint64_t one, uint64_t other)
{
    return one == 0 || other == 0 || one == other;
}

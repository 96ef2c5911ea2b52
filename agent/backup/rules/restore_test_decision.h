/* Decides whether a restore test has passed (README.md, The restore test). */
#pragma once

#include "usher/cluster/ids.h"
#include "usher/reasons/reason.h"

/* How long the test waits for a continuous backup with this interval (0 = off) to reach the cluster's revision. */
int64_t restore_test_lag_limit_ms(int64_t changes_every_ms);

struct fetched_backup {
    struct cluster_id cluster, live_cluster;
    uint64_t revision;
    uint64_t live_revision;    /* when the test began */
    int64_t age_ms;            /* of the backup's newest file */
    int64_t snapshot_every_ms; /* 0 = there is no schedule */
    bool is_continuous;
};

/* Why this is not the recent data of the live cluster; REASON_UNKNOWN = it is. */
enum reason restore_test_object_to_backup(const struct fetched_backup *backup);

/* Numbers of keys at the backup's revision. */
struct key_comparison {
    uint64_t live;               /* in the live cluster */
    uint64_t restored;           /* in the database of the temporary etcd */
    uint64_t served;             /* as that etcd counts them itself */
    uint64_t matched;            /* the live keys that it has unchanged, up to the first that it has not */
    uint64_t unmatched_revision; /* the mod revision of that key; 0 = there is none */
    bool is_compacted;           /* so `live` lacks the keys that changed between the backup and the compaction */
};

/* REASON_RESTORE_TEST_PASSED, _PARTLY_COMPARED or _DIFFERS. */
enum reason restore_test_judge_keys(const struct key_comparison *keys);

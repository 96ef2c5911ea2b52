#include "restore_test_decision.h"

/* The limits are those of the alerts EtcdContinuousBackupBehind and EtcdSnapshotOld. */
enum { LAG_INTERVALS = 3, HANDOVER_MS = 60 * 1000, AGE_INTERVALS = 2 };

int64_t restore_test_lag_limit_ms(int64_t changes_every_ms)
{
    return changes_every_ms > 0 ? LAG_INTERVALS * changes_every_ms + HANDOVER_MS : 0;
}

enum reason restore_test_object_to_backup(const struct fetched_backup *backup)
{
    int64_t limit_ms = AGE_INTERVALS * backup->snapshot_every_ms;
    /* A date in the future says nothing about the age. */
    bool is_overdue = limit_ms > 0 && (backup->age_ms > limit_ms || backup->age_ms < -limit_ms);

    if (!cluster_id_equals(backup->cluster, backup->live_cluster))
        return REASON_RESTORE_TEST_OTHER_CLUSTER;
    if (backup->revision < backup->live_revision && (backup->is_continuous || is_overdue))
        return REASON_RESTORE_TEST_BEHIND;
    return REASON_UNKNOWN;
}

enum reason restore_test_judge_keys(const struct key_comparison *keys)
{
    if (keys->matched != keys->live || keys->served != keys->restored)
        return REASON_RESTORE_TEST_DIFFERS;
    if (keys->is_compacted)
        return REASON_RESTORE_TEST_PARTLY_COMPARED;
    return keys->restored == keys->live ? REASON_RESTORE_TEST_PASSED : REASON_RESTORE_TEST_DIFFERS;
}

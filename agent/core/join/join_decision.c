/* The join table (docs/design.md, Join): the guards G1 to G5, then the rows for the data directory's contents. */
#include "join_rows.h"

bool join_action_mutates(enum join_action action)
{
    switch (action) {
    case JOIN_MARK_LEFT:
    case JOIN_ARCHIVE:
    case JOIN_DROP:
    case JOIN_DELETE_REMAINS:
    case JOIN_ADD:
    case JOIN_REMOVE:
    case JOIN_FOUND:
    case JOIN_FORGET:
    case JOIN_CONFIRM_STOP:
    case JOIN_WITHDRAW_RESTORE:
    case JOIN_BEGIN_RESTORE:
        return true;
    case JOIN_UNKNOWN:
    case JOIN_WAIT:
    case JOIN_REFUSE:
    case JOIN_KEEP:
    case JOIN_HOLD_REMOVED:
    case JOIN_START:
    case JOIN_START_JOINING:
        return false;
    }
    return false;
}

const char *join_action_name(enum join_action action)
{
    switch (action) {
    case JOIN_WAIT:
        return "wait";
    case JOIN_REFUSE:
        return "refuse";
    case JOIN_KEEP:
        return "keep";
    case JOIN_HOLD_REMOVED:
        return "hold-removed";
    case JOIN_START:
        return "start";
    case JOIN_START_JOINING:
        return "start-joining";
    case JOIN_MARK_LEFT:
        return "mark-left";
    case JOIN_ARCHIVE:
        return "archive";
    case JOIN_DROP:
        return "drop";
    case JOIN_DELETE_REMAINS:
        return "delete-remains";
    case JOIN_ADD:
        return "add";
    case JOIN_REMOVE:
        return "remove";
    case JOIN_FOUND:
        return "found";
    case JOIN_FORGET:
        return "forget";
    case JOIN_CONFIRM_STOP:
        return "confirm-stop";
    case JOIN_WITHDRAW_RESTORE:
        return "withdraw-restore";
    case JOIN_BEGIN_RESTORE:
        return "begin-restore";
    case JOIN_UNKNOWN:
        break;
    }
    return "unknown";
}

/* G1. Decide nothing about the data while an etcd may be writing it. */
static bool guard_etcd_running(const struct join_facts *facts, struct join_decision *out)
{
    if (facts->etcd_runs_here == TRI_NO)
        return false;
    if (facts->etcd_runs_here == TRI_UNKNOWN)
        *out = join_wait(REASON_FACTS_INCOMPLETE, JOIN_AGAIN_SOON_MS);
    else if (facts->has_plan)
        *out = join_act(JOIN_KEEP, REASON_ETCD_LIVES);
    else
        *out = join_wait(REASON_ETCD_LIVES_UNPLANNED, JOIN_AGAIN_SOON_MS);
    return true;
}

/* G2, the part that needs no poll: our member was removed while this pod ran. The other part is at J4, after the left
 * mark. */
static bool guard_pod_was_removed(const struct join_facts *facts, struct join_decision *out)
{
    if (!facts->pod_turned_removed || facts->settings.rejoin == REJOIN_ALWAYS)
        return false;
    *out = join_about(join_act(JOIN_HOLD_REMOVED, REASON_POD_WAS_REMOVED), facts->wal.member, facts->wal.cluster);
    return true;
}

/* G3. A wrong path must not look like a lost volume. */
static bool guard_data_dir(const struct join_facts *facts, struct join_decision *out)
{
    switch (facts->data_dir_state) {
    case DATA_DIR_GOOD:
        return false;
    case DATA_DIR_MISSING:
        *out = join_refuse(REASON_DATA_DIR_MISSING);
        return true;
    case DATA_DIR_NOT_MOUNTED:
        *out = join_refuse(REASON_DATA_DIR_NOT_MOUNTED);
        return true;
    case DATA_DIR_WAL_ELSEWHERE:
        *out = join_refuse(REASON_WAL_ELSEWHERE);
        return true;
    case DATA_DIR_WAL_IS_MOUNT:
        *out = join_refuse(REASON_WAL_IS_MOUNT);
        return true;
    case DATA_DIR_UNKNOWN:
        break;
    }
    *out = join_wait(REASON_FACTS_INCOMPLETE, JOIN_AGAIN_SOON_MS);
    return true;
}

/* Two configured endpoints report different clusters, and nothing shows which one is ours. */
static bool endpoints_disagree(const struct cluster_view *view)
{
    struct cluster_id first = {0};
    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (endpoint->is_remembered || !cluster_id_is_known(endpoint->cluster))
            continue;
        if (cluster_id_differs(first, endpoint->cluster))
            return true;
        first = endpoint->cluster;
    }
    return false;
}

/* G5. The poll has already dropped the endpoints that may be skipped, so any remaining one with another cluster's ID
 * stops the join. Forgetting the recorded cluster to join another is suggested only if no member could bring it
 * back. */
static bool guard_clusters(const struct join_facts *facts, struct join_decision *out)
{
    const struct cluster_view *view = facts->view;
    enum reason reason = REASON_CLUSTERS_DISAGREE;
    bool refuses = false;

    for (size_t i = 0; i < view->endpoint_count && !refuses; i++) {
        refuses = stray_judge(facts, &view->endpoints[i]) == STRAY_REFUSE;
        if (refuses && facts->record != NULL && set_record_forgot(facts->record, view->endpoints[i].cluster))
            reason = REASON_FORGOTTEN_ANSWERS;
    }
    if (!refuses && !cluster_id_is_known(join_known_cluster(facts)) && facts->wal.state != WAL_IDS)
        refuses = endpoints_disagree(view);
    if (!refuses)
        return false;
    /* The remedy is `restore --join`, which needs a container that keeps running. */
    if (reason == REASON_CLUSTERS_DISAGREE && cluster_id_is_known(facts->restored.cluster)) {
        *out = join_about(join_wait(reason, JOIN_AGAIN_MS), facts->wal.member, facts->restored.cluster);
        return true;
    }
    *out = join_refuse(reason);
    if (facts->record != NULL && join_may_forget(facts) &&
        set_record_is_orphaned(facts->record, facts->settings.slot_name, &facts->file_permits))
        *out = join_suggest_permit(*out, PERMIT_FORGET, facts->record->cluster.value, NULL);
    *out = join_about(*out, facts->wal.member, view->cluster);
    return true;
}

/* J5. Such data is neither started nor treated as lost. It has no ID, so a permit names the slot. If the power failed
 * while a removed member's data was being archived, its ID may remain: that data is stale, with or without a
 * database. */
static struct join_decision join_with_unreadable(const struct join_facts *facts)
{
    bool is_torn = facts->wal.state == WAL_TORN;
    struct join_decision decision = join_refuse(is_torn ? REASON_DATA_TORN : REASON_DATA_UNREADABLE);

    if (join_data_is_stale(facts) && (join_cluster_state(facts) != LIVE_REACHABLE ||
                                      member_list_find(&facts->view->list, facts->wal.member) == NULL))
        return join_with_ids(facts);
    if (is_torn && facts->settings.unreadable_data == DATA_POLICY_ACT)
        return join_act(JOIN_ARCHIVE, REASON_ARCHIVE_UNREADABLE);
    /* Suggest no permit without a quorum, which may need this data once the disk is repaired, nor if another user can
     * read the data. */
    return join_cluster_state(facts) != LIVE_REACHABLE || facts->wal.is_denied
               ? decision
               : join_suggest_permit(decision, PERMIT_ARCHIVE, 0, facts->settings.slot_name);
}

/* J6 to J8. */
static struct join_decision join_with_remains(const struct join_facts *facts)
{
    struct our_entry entry = our_entry_find(facts);
    bool is_own_join =
        entry.state == OUR_ENTRY_NOT_STARTED && member_id_equals(entry.member->id, facts->volume.join_record.member);
    /* The nonce may look unused only because its use could not be recorded. A database with keys belonged to a cluster,
     * and can be restored. */
    bool is_own_bootstrap =
        facts->volume.nonce[0] != '\0' && !facts->volume.nonce_was_used && facts->remains_hold_keys == TRI_NO;

    if (is_own_join || is_own_bootstrap)
        return join_act(JOIN_DELETE_REMAINS, REASON_DELETE_OWN_REMAINS);
    if (join_cluster_state(facts) != LIVE_REACHABLE)
        return join_wait(REASON_REMAINS_WAIT, JOIN_AGAIN_MS);
    return join_archive_or_refuse(facts, REASON_ARCHIVE_REMAINS);
}

struct join_decision join_decide_by_rows(const struct join_facts *facts)
{
    struct join_decision decision;

    if (guard_etcd_running(facts, &decision) || guard_pod_was_removed(facts, &decision) ||
        guard_data_dir(facts, &decision))
        return decision;
    if (facts->wal.state == WAL_UNKNOWN || join_cluster_state(facts) == LIVE_UNKNOWN)
        return join_wait(REASON_FACTS_INCOMPLETE, JOIN_AGAIN_SOON_MS);
    if (join_follows_restore(facts, &decision) || join_follows_restore_permit(facts, &decision))
        return decision;
    if (join_object_to_foreign(facts, &decision) || guard_clusters(facts, &decision) ||
        join_object_to_return(facts, &decision))
        return decision;

    switch (facts->wal.state) {
    case WAL_IDS:
        return join_with_ids(facts);
    case WAL_TORN:
    case WAL_UNREADABLE:
        return join_with_unreadable(facts);
    case WAL_REMAINS:
        return join_with_remains(facts);
    case WAL_NONE:
        return join_without_data(facts);
    case WAL_UNKNOWN:
        break;
    }
    return join_wait(REASON_FACTS_INCOMPLETE, JOIN_AGAIN_SOON_MS);
}

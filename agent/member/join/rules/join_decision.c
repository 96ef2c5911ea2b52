/* The join table (README.md, Join): the guards G1 to G5, then the rows for the data directory's contents. */
#include "join_rows.h"

static const struct action {
    const char *name;
    bool mutates;
} actions[] = {
    [JOIN_UNKNOWN] = {"unknown", false},
    [JOIN_WAIT] = {"wait", false},
    [JOIN_REFUSE] = {"refuse", false},
    [JOIN_KEEP] = {"keep", false},
    [JOIN_HOLD_REMOVED] = {"hold-removed", false},
    [JOIN_START] = {"start", false},
    [JOIN_START_JOINING] = {"start-joining", false},
    [JOIN_MARK_LEFT] = {"mark-left", true},
    [JOIN_ARCHIVE] = {"archive", true},
    [JOIN_DROP] = {"drop", true},
    [JOIN_DELETE_REMAINS] = {"delete-remains", true},
    [JOIN_ADD] = {"add", true},
    [JOIN_REMOVE] = {"remove", true},
    [JOIN_BOOTSTRAP] = {"found", true},
    [JOIN_FORGET] = {"forget", true},
    [JOIN_CONFIRM_STOP] = {"confirm-stop", true},
    [JOIN_WITHDRAW_RESTORE] = {"withdraw-restore", true},
    [JOIN_BEGIN_RESTORE] = {"begin-restore", true},
};

static const struct action *find_action(enum join_action action)
{
    return &actions[(size_t)action < sizeof actions / sizeof actions[0] ? action : JOIN_UNKNOWN];
}

bool join_action_mutates(enum join_action action) { return find_action(action)->mutates; }
const char *join_action_name(enum join_action action) { return find_action(action)->name; }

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

/* G2 without a poll: our member was removed while this pod ran. The rest is at J4, after the left mark. */
static bool guard_pod_was_removed(const struct join_facts *facts, struct join_decision *out)
{
    if (!facts->pod_turned_removed || facts->settings.rejoin == REJOIN_ALWAYS)
        return false;
    *out = join_about_data(facts, join_act(JOIN_HOLD_REMOVED, REASON_POD_WAS_REMOVED));
    return true;
}

/* G3. A wrong path must not look like a lost volume. */
static bool guard_data_dir(const struct join_facts *facts, struct join_decision *out)
{
    static const enum reason refusals[] = {
        [DATA_DIR_MISSING] = REASON_DATA_DIR_MISSING,
        [DATA_DIR_NOT_MOUNTED] = REASON_DATA_DIR_NOT_MOUNTED,
        [DATA_DIR_WAL_ELSEWHERE] = REASON_WAL_ELSEWHERE,
        [DATA_DIR_WAL_IS_MOUNT] = REASON_WAL_IS_MOUNT,
    };
    enum data_dir_state state = facts->data_dir_state;

    if (state == DATA_DIR_GOOD)
        return false;
    if (state == DATA_DIR_UNLISTED) /* the error may be temporary */
        *out = join_wait(REASON_DATA_DIR_UNLISTED, JOIN_AGAIN_MS);
    else if (state == DATA_DIR_UNKNOWN || (size_t)state >= sizeof refusals / sizeof refusals[0])
        *out = join_wait(REASON_FACTS_INCOMPLETE, JOIN_AGAIN_SOON_MS);
    else
        *out = join_refuse(refusals[state]);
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

/* G5. The poll has dropped the skippable endpoints, so any other with a different cluster ID stops the join. Forgetting
 * the recorded cluster to join another is suggested only if no member could bring it back. */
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

/* J5. Such data is neither started nor treated as lost. It has no ID, so a permit names the slot. A power failure while
 * archiving a removed member's data may leave its ID: that data is stale, with or without a database. */
static struct join_decision join_with_unreadable(const struct join_facts *facts)
{
    bool is_torn = facts->wal.state == WAL_TORN;
    struct join_decision decision = join_refuse(is_torn ? REASON_DATA_TORN : REASON_DATA_UNREADABLE);

    if (join_data_is_stale(facts) && (join_cluster_state(facts) != LIVE_REACHABLE ||
                                      member_list_find(&facts->view->list, facts->wal.member) == NULL))
        return join_with_ids(facts);
    if (is_torn && facts->settings.unreadable_data == DATA_POLICY_ACT)
        return join_act(JOIN_ARCHIVE, REASON_ARCHIVE_UNREADABLE);
    /* Suggest no permit if another user can read the data, or without a quorum, which may need it after a repair. */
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
    if (join_object_to_owner(facts, &decision))
        return decision;
    if (join_follows_restore(facts, &decision) || join_follows_restore_permit(facts, &decision))
        return decision;
    if (join_object_to_foreign(facts, &decision) || guard_clusters(facts, &decision) ||
        join_object_to_return(facts, &decision) || join_object_to_unproven(facts, &decision))
        return decision;

    switch (facts->wal.state) {
    case WAL_IDS: return join_with_ids(facts);
    case WAL_TORN:
    case WAL_UNREADABLE: return join_with_unreadable(facts);
    case WAL_REMAINS: return join_with_remains(facts);
    case WAL_NONE: return join_without_data(facts);
    case WAL_UNKNOWN: break;
    }
    return join_wait(REASON_FACTS_INCOMPLETE, JOIN_AGAIN_SOON_MS);
}

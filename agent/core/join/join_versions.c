#include "join_rows.h"
#include "usher/core/cluster/member_versions.h"

static enum reason reason_for(enum version_conflict conflict)
{
    switch (conflict) {
    case VERSION_TOO_NEW:
        return REASON_VERSION_TOO_NEW;
    case VERSION_NEEDS_PATCH:
        return REASON_VERSION_NEEDS_PATCH;
    case VERSION_TOO_OLD:
        return REASON_VERSION_TOO_OLD;
    case VERSION_CONFLICT_NONE:
        break;
    }
    return REASON_UNKNOWN;
}

static bool object(const struct join_facts *facts, enum version_conflict conflict, const struct version_range *members,
                   struct join_decision *out)
{
    const struct member *oldest = member_versions_find(facts->view, members->lowest);

    if (conflict == VERSION_CONFLICT_NONE)
        return false;
    *out = join_about(join_refuse(reason_for(conflict)), oldest != NULL ? oldest->id : (struct member_id){0},
                      facts->view->cluster);
    return true;
}

bool join_object_to_versions(const struct join_facts *facts, struct join_decision *out)
{
    struct version_range members;
    enum version_conflict conflict;
    enum versions_reported reported;

    /* Without a quorum, one member's local list may have to do. */
    if (join_cluster_state(facts) != LIVE_REACHABLE && !facts->has_own_list)
        return false;
    if (facts->downgrade_to[0] != '\0') { /* also prevents removing a member that could not be replaced */
        *out =
            join_about(join_wait(REASON_DOWNGRADE_IS_ON, JOIN_AGAIN_MS), (struct member_id){0}, facts->view->cluster);
        return true;
    }
    reported = member_versions(facts->view, &members);
    conflict = version_judge_join(version_parse(facts->etcd_version), &members);
    if (reported == VERSIONS_UNKNOWN) {
        *out = join_wait(REASON_FACTS_INCOMPLETE, JOIN_AGAIN_SOON_MS);
        return true;
    }
    /* We were added when more members responded. Only reported versions count against us now, not missing ones. */
    if (conflict == VERSION_TOO_OLD && reported != VERSIONS_ALL_REPORTED &&
        member_list_find(&facts->view->list, facts->volume.join_record.member) != NULL)
        return false;
    return object(facts, conflict, &members, out);
}

bool join_object_to_v2_keys(const struct join_facts *facts, struct join_decision *out)
{
    if (facts->has_v2_keys != TRI_YES)
        return false;
    *out = join_about(join_refuse(REASON_V2_KEYS), (struct member_id){0}, facts->view->cluster);
    return true;
}

enum reason join_log_problem(const struct join_facts *facts)
{
    struct etcd_version ours = version_parse(facts->etcd_version);

    if (facts->log == WAL_COMPAT_UP_TO_3_5 && etcd_has(ours, ETCD_NEEDS_V3))
        return REASON_LOG_OF_V2;
    return facts->log >= WAL_COMPAT_UP_TO_3_6 && etcd_has(ours, ETCD_NEEDS_V3_MEMBERS) ? REASON_LOG_TOO_OLD
                                                                                       : REASON_UNKNOWN;
}

bool join_object_to_start(const struct join_facts *facts, struct join_decision *out)
{
    struct version_range members;

    if (join_cluster_state(facts) != LIVE_REACHABLE)
        return false;
    if (join_log_problem(facts) != REASON_UNKNOWN) {
        *out = join_about(join_refuse(join_log_problem(facts)), facts->wal.member, facts->view->cluster);
        return true;
    }
    (void)member_versions(facts->view, &members);
    return object(facts, version_judge_start(version_parse(facts->etcd_version), &members), &members, out);
}

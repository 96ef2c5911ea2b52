#include "join_rows.h"
#include "usher/cluster/cluster_view.h"

static bool object(const struct join_facts *facts, enum version_conflict conflict, const struct version_range *members,
                   struct join_decision *out)
{
    static const enum reason reasons[] = {
        [VERSION_TOO_NEW] = REASON_VERSION_TOO_NEW,
        [VERSION_NEEDS_PATCH] = REASON_VERSION_NEEDS_PATCH,
        [VERSION_TOO_OLD] = REASON_VERSION_TOO_OLD,
    };
    const struct member *oldest = member_versions_find(facts->view, members->lowest);

    if (conflict == VERSION_CONFLICT_NONE)
        return false;
    *out = join_about_member(facts, oldest, join_refuse(reasons[conflict]));
    return true;
}

enum version_conflict join_version_conflict(const struct join_facts *facts)
{
    struct version_range members;
    enum versions_reported reported = member_versions(facts->view, &members);
    enum version_conflict conflict = version_judge_join(version_parse(facts->etcd_version), &members);

    /* We were added when more members responded. Only reported versions count against us now, not missing ones. */
    if (conflict == VERSION_TOO_OLD && reported != VERSIONS_ALL_REPORTED &&
        member_list_find(&facts->view->list, facts->volume.join_record.member) != NULL)
        return VERSION_CONFLICT_NONE;
    return conflict;
}

bool join_object_to_versions(const struct join_facts *facts, struct join_decision *out)
{
    struct version_range members;

    /* Without a quorum, one member's local list may have to do. */
    if (join_cluster_state(facts) != LIVE_REACHABLE && !facts->has_own_list)
        return false;
    if (facts->downgrade_to[0] != '\0') { /* also prevents removing a member that could not be replaced */
        *out = join_about_member(facts, NULL, join_wait(REASON_DOWNGRADE_IS_ON, JOIN_AGAIN_MS));
        return true;
    }
    if (member_versions(facts->view, &members) == VERSIONS_UNKNOWN) {
        *out = join_wait(REASON_FACTS_INCOMPLETE, JOIN_AGAIN_SOON_MS);
        return true;
    }
    return object(facts, join_version_conflict(facts), &members, out);
}

enum reason join_log_problem(const struct join_facts *facts)
{
    struct etcd_version ours = version_parse(facts->etcd_version);

    if (facts->log == WAL_COMPAT_UP_TO_3_5 && etcd_has(ours, ETCD_NEEDS_V3))
        return REASON_LOG_OF_V2;
    if (facts->log < WAL_COMPAT_UP_TO_3_6 || etcd_has(ours, ETCD_SKIPS_V2_MEMBERS))
        return REASON_UNKNOWN;
    return etcd_has(ours, ETCD_NEEDS_V3_MEMBERS) ? REASON_LOG_TOO_OLD : REASON_UNKNOWN;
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

#include "usher/member/join/rules/join_decision.h"

#include "join_rows.h"

/* Our etcd is down, and a quorum responds without it. */
static bool others_have_quorum(const struct join_facts *facts)
{
    return join_has_list_of(facts, facts->wal.cluster) &&
           member_list_find(&facts->view->list, facts->wal.member) != NULL;
}

/* A copy of this volume that runs elsewhere is the member; the join table decides which data to discard. */
static bool is_ours_to_judge(const struct join_facts *facts)
{
    return facts->etcd_runs_here == TRI_NO && facts->wal.state == WAL_IDS &&
           (facts->view == NULL || !join_copy_responds(facts));
}

struct join_decision damage_decide(const struct join_facts *facts, enum data_health health)
{
    struct join_decision decision;

    if (!is_ours_to_judge(facts))
        return (struct join_decision){0};
    if (!others_have_quorum(facts))
        return health == DATA_DAMAGED ? join_about_data(facts, join_wait(REASON_DATA_DAMAGED_WAIT, JOIN_AGAIN_MS))
                                      : (struct join_decision){0};
    if (health == DATA_DAMAGED && facts->settings.lost_data == DATA_POLICY_ACT)
        decision = join_archive_or_refuse(facts, REASON_ARCHIVE_DAMAGED);
    else if (health == DATA_INTACT && join_cluster_is_older(facts))
        /* Raft makes such an etcd exit, but its data is the newest that exists. */
        decision = join_refuse(REASON_CLUSTER_IS_OLDER);
    else if (health == DATA_INTACT && join_log_problem(facts) != REASON_UNKNOWN)
        decision = join_refuse(join_log_problem(facts));
    else
        decision = join_suggest_permit(join_refuse(health == DATA_DAMAGED ? REASON_DATA_DAMAGED : REASON_ETCD_NOT_UP),
                                       PERMIT_ARCHIVE, facts->wal.member.value, NULL);
    decision = join_apply_permits(facts, join_about_data(facts, decision));
    if (health == DATA_HEALTH_UNKNOWN && decision.action == JOIN_REFUSE)
        return (struct join_decision){0}; /* the data was unreadable: only an operator's permit can decide */
    return decision;
}

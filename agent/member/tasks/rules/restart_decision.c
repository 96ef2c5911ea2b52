#include "restart_decision.h"

#include "usher/cluster/member_health.h"

enum { FAULT_TOLERANT_VOTERS = 3 }; /* with fewer voters, none can stop without losing the quorum */

static const struct member_list *members_of(const struct restart_facts *facts)
{
    return &facts->leave->cluster.view->list;
}

static bool is_ours(const struct restart_facts *facts, size_t index)
{
    return member_id_equals(members_of(facts)->members[index].id, facts->leave->cluster.ours);
}

/* True if our etcd is about to stop, and waits for us first. A signal reaches etcd at the same time, an admin command
 * does not stop etcd, and an HTTP request could come from any host. */
static bool stops_after_us(const struct restart_facts *facts)
{
    const struct leave_facts *leave = facts->leave;

    if (leave->is_deadline_over || facts->set_wants_no_pods || leave->pod_is_deleted == TRI_NO ||
        !member_id_is_known(leave->cluster.ours))
        return false;
    return leave->asked == LEAVE_ASKED_HOOK || (leave->asked == LEAVE_ASKED_HTTP && leave->pod_is_deleted == TRI_YES);
}

/* With OrderedReady, a pod is created only when all lower ones are ready and none of them is terminating. */
static bool is_ordered(const struct restart_facts *facts)
{
    const struct stateful_set_facts *set = facts->leave->cluster.set;
    return set != NULL && set->answer == API_FOUND && set->is_ordered;
}

/* Orders two terminating pods: by set, and within our set in the order in which the controller recreates them. With
 * Parallel any order works, so follow a rolling update, which starts at the highest ordinal. */
static bool goes_first(const struct restart_facts *facts, const struct other_pod *pod)
{
    if (pod->set_order != 0)
        return pod->set_order < 0;
    return is_ordered(facts) ? pod->ordinal < facts->leave->ordinal : pod->ordinal > facts->leave->ordinal;
}

static bool is_scaled_down(const struct restart_facts *facts, size_t index)
{
    const struct member_owners owners = cluster_member_owners(&facts->leave->cluster);

    return member_owner_is_scaled_down(&owners, &members_of(facts)->members[index], NULL);
}

static bool we_are_scaled_down(const struct restart_facts *facts)
{
    for (size_t i = 0; i < members_of(facts)->count; i++)
        if (is_ours(facts, i))
            return is_scaled_down(facts, i);
    return false;
}

/* With OrderedReady, the controller deletes a scaled-down pod that still runs only after ours is back. If our own
 * member is scaled down and stays in the cluster, so do the others, and the pods take turns as in any restart. */
bool restart_member_is_leaving(const struct restart_facts *facts, size_t index)
{
    const struct other_pod *pod = &facts->others[index];
    bool waits_for_us = is_ordered(facts) && pod->answer == API_FOUND && !pod->is_terminating && !pod->is_unread;

    return is_scaled_down(facts, index) && !waits_for_us && !we_are_scaled_down(facts);
}

/* A terminating pod that goes first is about to stop. Any other may have been released before it saw our termination.
 * After RESTART_MOMENT_MS it either waits for us, or has stopped responding. */
static bool may_stop_before_us(const struct restart_facts *facts, size_t index)
{
    const struct other_pod *pod = &facts->others[index];

    return (pod->is_terminating || pod->is_unread) &&
           (goes_first(facts, pod) || facts->others_end_for_ms < RESTART_MOMENT_MS || facts->health.is_silent[index]);
}

/* True if the quorum cannot rely on this other member while we restart. */
static bool counts_as_down(const struct restart_facts *facts, size_t index)
{
    if (is_ours(facts, index))
        return false;
    return !facts->health.is_healthy[index] ||
           member_is_stopping(facts->leave->cluster.view, &members_of(facts)->members[index]) ||
           restart_member_is_leaving(facts, index) || may_stop_before_us(facts, index);
}

/* This is all that a pod can see of the deletion of its namespace: Kubernetes 1.33 and later delete the pods first, and
 * keep the StatefulSet and the Role until they are gone. */
static bool all_our_pods_terminate(const struct restart_facts *facts)
{
    const struct leave_facts *leave = facts->leave;
    const struct member_list *list = members_of(facts);

    for (size_t i = 0; leave->cluster.record != NULL && i < list->count; i++) {
        const struct other_pod *pod = &facts->others[i];
        bool is_gone = pod->answer == API_NOT_FOUND && !facts->health.is_healthy[i];
        if (!is_ours(facts, i) && set_record_has_id(leave->cluster.record, list->members[i].id) &&
            !pod->is_terminating && !is_gone)
            return false;
    }
    return leave->cluster.record != NULL;
}

/* True if this voter can come back while our pod still exists. A long absence alone does not rule that out. The removal
 * of a scaled-down voter helps as much, and OrderedReady does not delay it. */
static bool can_return(const struct restart_facts *facts, size_t index)
{
    const struct other_pod *pod = &facts->others[index];

    if (facts->health.is_healthy[index] || (pod->answer != API_NOT_FOUND && !pod->is_terminating))
        return true;
    if (pod->set_order == 0 && is_ordered(facts) && pod->ordinal > facts->leave->ordinal &&
        !is_scaled_down(facts, index))
        return false;
    return pod->answer != API_NOT_FOUND || pod->gone_for_ms < RESTART_GONE_MS ||
           (!facts->is_orphaned && !all_our_pods_terminate(facts));
}

/* A learner that is down may be starting, or receiving a snapshot. */
static bool will_be_promoted(const struct restart_facts *facts, size_t index)
{
    return members_of(facts)->members[index].is_learner && !is_ours(facts, index) && can_return(facts, index) &&
           !is_scaled_down(facts, index);
}

static size_t count_coming_learners(const struct restart_facts *facts)
{
    size_t coming = 0;

    for (size_t i = 0; i < members_of(facts)->count; i++)
        coming += will_be_promoted(facts, i) ? 1 : 0;
    return coming;
}

/* A lost volume or an emptyDir takes a voter out of the list before its successor is added. Only for a single site does
 * the StatefulSet tell that from a scale-down. */
bool restart_awaits_replacement(const struct restart_facts *facts)
{
    const struct leave_facts *leave = facts->leave;
    bool is_scaled_down = !leave->has_other_sites && leave->cluster.set != NULL &&
                          leave->cluster.set->answer == API_FOUND &&
                          leave->cluster.set->replicas < FAULT_TOLERANT_VOTERS;

    return facts->has_lost_third_voter && !is_scaled_down && count_coming_learners(facts) == 0;
}

bool restart_counts_as_stalled(bool was_stalled, const struct agent_report *report)
{
    return report->responded ? report->disk.state == DISK_STALLED : was_stalled;
}

bool restart_waits_for(const struct restart_facts *facts, size_t index)
{
    const struct member_list *list = members_of(facts);

    if (list->members[index].is_learner)
        return will_be_promoted(facts, index) && member_list_voter_count(list) < FAULT_TOLERANT_VOTERS;
    return counts_as_down(facts, index) && can_return(facts, index);
}

/* Ranks a candidate for leader; lower is better. A rolling update runs from the highest ordinal down, so higher
 * ordinals than ours are done, and of the rest the lowest restarts last. Members of other sets rank last: they may be
 * far away, and nothing would transfer the leadership back. */
static int64_t restart_rank(const struct leave_facts *leave, const struct member *member)
{
    enum { YET_TO_BE_ROLLED = 1 << 30 };
    bool is_recorded = leave->cluster.record != NULL && leave->cluster.record->state == RECORD_CLUSTER;
    int64_t ordinal = leave->cluster.set == NULL ? -1 : stateful_set_ordinal(leave->cluster.set->name, member->name);

    if (is_recorded && !set_record_has_id(leave->cluster.record, member->id))
        return INT64_MAX;
    if (ordinal < 0 || leave->ordinal < 0)
        return INT64_MAX - 1;
    return ordinal > leave->ordinal ? ordinal : YET_TO_BE_ROLLED + ordinal;
}

static bool can_lead(const struct restart_facts *facts, size_t index)
{
    const struct leave_facts *leave = facts->leave;
    const struct member *member = &members_of(facts)->members[index];

    return !member->is_learner && !is_ours(facts, index) && !counts_as_down(facts, index) &&
           !facts->others[index].is_terminating && cluster_is_caught_up(&leave->cluster, member->id);
}

static bool is_better(const struct leave_facts *leave, const struct member *a, const struct member *b)
{
    size_t rank_a = cluster_preference_rank(&leave->cluster, a), rank_b = cluster_preference_rank(&leave->cluster, b);
    return rank_a != rank_b ? rank_a < rank_b : restart_rank(leave, a) < restart_rank(leave, b);
}

static struct member_id choose_leader(const struct restart_facts *facts)
{
    const struct member_list *list = members_of(facts);
    const struct member *best = NULL;

    for (size_t i = 0; i < list->count; i++)
        if (can_lead(facts, i) && (best == NULL || is_better(facts->leave, &list->members[i], best)))
            best = &list->members[i];
    return best == NULL ? (struct member_id){0} : best->id;
}

static struct restart_decision transfer_leader(const struct restart_facts *facts)
{
    struct member_id next = choose_leader(facts);

    if (!member_id_equals(facts->leave->cluster.leader, facts->leave->cluster.ours) || !member_id_is_known(next) ||
        facts->leave->leader_moves_tried >= LEADER_MOVES_MAX)
        return (struct restart_decision){0};
    return (struct restart_decision){
        .action = RESTART_MOVE_LEADER, .reason = REASON_RESTART_MOVE_LEADER, .target = next};
}

/* kube-proxy applies changes at most once a second. A rolling update deletes our pod as soon as the previous one is
 * ready, so the Service keeps our address for that second. A client that it sends to our closed port backs off for
 * another. */
static int64_t in_service_for_ms(const struct restart_facts *facts)
{
    enum { KUBE_PROXY_SYNC_MS = 1000 }; /* its default minSyncPeriod */
    const struct stateful_set_facts *set = facts->leave->cluster.set;

    return set != NULL && set->answer == API_FOUND && set->is_rolling ? KUBE_PROXY_SYNC_MS - facts->asked_for_ms : 0;
}

/* The quorum can spare us. */
static struct restart_decision prepare_stop(const struct restart_facts *facts)
{
    struct restart_decision transfer = transfer_leader(facts);

    if (transfer.action == RESTART_GO && in_service_for_ms(facts) > 0)
        return (struct restart_decision){.action = RESTART_HOLD, .ends_in_ms = in_service_for_ms(facts)};
    return transfer;
}

/* True if we could stop more safely later: the voters that can return and the coming learners would be a quorum without
 * us, or a voter is leaving. Its removal needs our vote, and afterwards it is not missed when we return. */
static bool waiting_helps(const struct restart_facts *facts)
{
    const struct member_list *list = members_of(facts);
    size_t voters = member_list_voter_count(list), back = 0;
    size_t learners = count_coming_learners(facts) + (restart_awaits_replacement(facts) ? 1 : 0);

    for (size_t i = 0; i < list->count; i++) {
        if (list->members[i].is_learner || is_ours(facts, i))
            continue;
        if (restart_member_is_leaving(facts, i))
            return true;
        back += can_return(facts, i) ? 1 : 0;
    }
    return back >= quorum_size(voters) || back + learners >= quorum_size(voters + learners);
}

static struct restart_decision decide_by_voters(const struct restart_facts *facts)
{
    const struct member_list *list = members_of(facts);
    const struct member *ours = member_list_find(list, facts->leave->cluster.ours);
    struct restart_decision hold = {
        .action = RESTART_HOLD, .reason = REASON_RESTART_QUORUM, .voters = member_list_voter_count(list)};

    if (ours == NULL || ours->is_learner)
        return (struct restart_decision){0};
    /* The quorum exists without us, and the pod whose turn it is may be waiting for our restart. */
    if (facts->leave->has_lost_quorum && !facts->health.is_healthy[ours - list->members])
        return (struct restart_decision){0};
    if (facts->would_not_rejoin && facts->has_api && hold.voters > 1)
        return (struct restart_decision){.action = RESTART_HOLD, .reason = REASON_PEER_CERTIFICATE_UNTRUSTED};
    hold.left = hold.voters - 1;
    for (size_t i = 0; i < list->count; i++) {
        if (list->members[i].is_learner || !counts_as_down(facts, i))
            continue;
        hold.left--;
        if (facts->health.is_healthy[i])
            hold.reason = REASON_RESTART_TURN;
    }
    if (hold.left >= quorum_size(hold.voters))
        return prepare_stop(facts);
    return facts->has_api && waiting_helps(facts) ? hold : (struct restart_decision){0};
}

struct restart_decision restart_decide(const struct restart_facts *facts)
{
    if (!stops_after_us(facts))
        return (struct restart_decision){0};
    if (facts->list_is_remembered || cluster_has_member_list(&facts->leave->cluster))
        return decide_by_voters(facts);
    if (!facts->has_api || facts->without_quorum_ms < 0 ||
        facts->without_quorum_ms >= election_over_ms(facts->leave->election_timeout_ms))
        return (struct restart_decision){0};
    return (struct restart_decision){.action = RESTART_HOLD, .reason = REASON_RESTART_ELECTION};
}

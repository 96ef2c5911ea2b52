/* Removes a dead peer before our own member leaves, if we cannot leave otherwise, or if no member of our set remains to
 * remove it later. */
#include "usher/core/sidecar/leave_decision.h"

/* True if the quorum rule blocks our leave, or if the whole set is stopping and could not remove the peer later. */
static bool must_remove_dead_first(const struct leave_facts *facts, const struct leave_decision *decision)
{
    bool may_pass;

    if (facts->asked == LEAVE_ASKED_ADMIN || facts->cluster.set == NULL || !cluster_has_member_list(&facts->cluster) ||
        leave_objection(facts, &may_pass) != REASON_UNKNOWN)
        return false;
    return decision->reason == REASON_LEAVE_QUORUM ||
           (stateful_set_wants_no_pods(facts->cluster.set) &&
            (decision->action == LEAVE_REMOVE || decision->action == LEAVE_MOVE_LEADER));
}

struct member_id leave_choose_dead(const struct leave_facts *facts, const struct leave_decision *decision,
                                   int64_t *out_ordinal)
{
    const struct member_owners owners = cluster_member_owners(&facts->cluster);

    if (!must_remove_dead_first(facts, decision))
        return (struct member_id){0};
    for (size_t i = 0; i < facts->cluster.view->list.count; i++) {
        const struct member *member = &facts->cluster.view->list.members[i];
        if (!facts->cluster.health.is_healthy[i] && !member_id_equals(member->id, facts->cluster.ours) &&
            member_owner_is_scaled_down(&owners, member, out_ordinal))
            return member->id;
    }
    return (struct member_id){0};
}

struct leave_decision leave_decide_dead(const struct leave_facts *facts, struct member_id dead,
                                        const struct pod_facts *pod, enum peer_connectivity gauge)
{
    const struct leave_decision nothing = {0}, wait = {.action = LEAVE_WAIT,
                                                       .reason = REASON_LEAVE_DEAD_FIRST,
                                                       .again_in_ms = LEAVE_AGAIN_MS};
    bool is_gone = pod->answer == API_NOT_FOUND || (pod->answer == API_FOUND && pod->is_deleted);

    if (!member_id_is_known(dead) || !is_gone || gauge == CONNECTIVITY_CONNECTED || facts->is_deadline_over)
        return nothing;
    if (quorum_judge_removal(facts->cluster.view, &facts->cluster.health, dead) != QUORUM_ALLOWED)
        return nothing;
    if (gauge != CONNECTIVITY_DISCONNECTED || facts->list_age_ms > LEAVE_LIST_FRESH_MS)
        return wait;
    return (struct leave_decision){.action = LEAVE_REMOVE_DEAD, .reason = REASON_LEAVE_DEAD_FIRST, .target = dead};
}

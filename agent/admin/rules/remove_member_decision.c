#include "remove_member_decision.h"

/* --- ownership ---------------------------------------------------------------------------------------------------- */
bool remove_member_is_ours(const struct remove_member_facts *facts, size_t index)
{
    const struct member *member = &facts->view->list.members[index];
    return member_id_equals(member->id, facts->ours) || member_owner_is_our_set(&facts->owners, member);
}

/* A member that joins our set starts as a learner, and its pod records it a moment later. */
static bool may_be_ours(const struct remove_member_facts *facts, const struct member *member)
{
    return member->is_learner || !member_is_started(member) || member_owner_may_be_our_set(&facts->owners, member);
}

/* Run at the source by mistake, --other-side would remove the target. If our set bootstrapped the cluster, it has the
 * older members. And an agent beside the other members indicates that they are meant to stay. */
static bool may_be_newer(const struct remove_member_facts *facts, size_t index)
{
    return facts->has_agent[index] || facts->owners.record->claim.nonce[0] != '\0';
}

enum reason remove_member_objection(const struct remove_member_facts *facts, size_t index)
{
    const struct set_record *record = facts->owners.record;

    if (record->state == RECORD_UNKNOWN || record->state == RECORD_UNREADABLE)
        return REASON_RETIRE_NO_RECORD;
    if (facts->by_site &&
        (record->state != RECORD_CLUSTER || !cluster_id_equals(record->cluster, facts->view->cluster)))
        return REASON_RETIRE_NO_RECORD;
    if (facts->by_site && !remove_member_is_ours(facts, index) && may_be_newer(facts, index))
        return REASON_RETIRE_NEWER_SIDE;
    if (facts->has_agent[index] || (remove_member_is_ours(facts, index) && !facts->is_dead[index]))
        return REASON_RETIRE_HAS_AGENT;
    if (facts->by_site && may_be_ours(facts, &facts->view->list.members[index]))
        return REASON_RETIRE_SIDE_UNKNOWN;
    return REASON_UNKNOWN;
}

/* --- the next step ------------------------------------------------------------------------------------------------ */
enum { ENOUGH_VOTERS = 3 }; /* tolerates one failure */

/* The member list, split into the members to remove and those that remain. */
struct parts {
    bool is_removed[MEMBERS_MAX]; /* by index */
    size_t removed, removed_voters;
    size_t voters, healthy, learners; /* of the remaining members */
};

static struct parts partition(const struct cluster_facts *facts, const struct member_id *targets, size_t target_count)
{
    const struct member_list *list = &facts->view->list;
    struct parts parts = {0};

    for (size_t i = 0; i < list->count; i++) {
        parts.is_removed[i] = member_id_is_among(list->members[i].id, targets, target_count);
        if (parts.is_removed[i]) {
            parts.removed++;
            parts.removed_voters += list->members[i].is_learner ? 0 : 1;
        } else if (list->members[i].is_learner) {
            parts.learners++;
        } else {
            parts.voters++;
            parts.healthy += facts->health.is_healthy[i] ? 1 : 0;
        }
    }
    return parts;
}

/* Removing more voters than remain usually means that the new members have not joined yet. One lost disk could then
 * destroy the cluster. */
static bool are_enough(size_t remaining, size_t removed) { return remaining >= ENOUGH_VOTERS || remaining >= removed; }

/* Objects if too few voters would remain, even with all of them healthy. */
static enum reason check_remaining(const struct parts *parts)
{
    if (are_enough(parts->voters, parts->removed_voters))
        return REASON_UNKNOWN;
    if (are_enough(parts->voters + parts->learners, parts->removed_voters))
        return REASON_RETIRE_LEARNER_FIRST;
    return parts->voters == 0 ? REASON_RETIRE_NOBODY_STAYS : REASON_RETIRE_TOO_FEW_STAY;
}

/* After --leader-preference, favours our own set, because the other members may be removed next. */
static bool leads_better(const struct cluster_facts *facts, const struct member *a, const struct member *b)
{
    const struct member_owners owners = cluster_member_owners(facts);
    size_t rank_a = cluster_preference_rank(facts, a), rank_b = cluster_preference_rank(facts, b);

    return rank_a != rank_b ? rank_a < rank_b
                            : member_owner_is_our_set(&owners, a) && !member_owner_is_our_set(&owners, b);
}

static struct admin_decision move_leader(const struct cluster_facts *facts, const struct parts *parts)
{
    const struct member_list *list = &facts->view->list;
    const struct member *next = NULL;

    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        if (parts->is_removed[i] || member->is_learner || !facts->health.is_healthy[i] ||
            !cluster_is_caught_up(facts, member->id))
            continue;
        if (next == NULL || leads_better(facts, member, next))
            next = member;
    }
    return next == NULL ? admin_decided(ADMIN_WAIT, REASON_HANDOVER_NOBODY_FIT)
                        : admin_transfer_leader(facts->view, REASON_HANDOVER_MOVE, next->id);
}

/* Learners go first, since they do not affect the quorum. Dead voters go next, since each counts against the quorum.
 * Once they are removed, the remaining voters can run the cluster alone. */
static const struct member *choose(const struct cluster_facts *facts, const struct parts *parts)
{
    const struct member_list *list = &facts->view->list;
    const struct member *dead = NULL, *healthy = NULL;

    for (size_t i = 0; i < list->count; i++) {
        const struct member **first = facts->health.is_healthy[i] ? &healthy : &dead;
        if (!parts->is_removed[i])
            continue;
        if (list->members[i].is_learner)
            return &list->members[i];
        if (*first == NULL)
            *first = &list->members[i];
    }
    return dead != NULL ? dead : healthy;
}

/* A voter that is about to exit does not delay the removal of a dead one, which may save the quorum. */
static bool keeps_quorum(const struct cluster_facts *facts, const struct member *removed)
{
    const struct quorum_health health =
        facts->health.is_healthy[removed - facts->view->list.members] ? cluster_lasting_health(facts) : facts->health;

    return quorum_judge_removal(facts->view, &health, removed->id) == QUORUM_ALLOWED;
}

struct admin_decision remove_member_decide(const struct cluster_facts *facts, const struct member_id *targets,
                                           size_t target_count)
{
    struct admin_decision objection = admin_objection(facts->view);
    struct parts parts;
    const struct member *next, *leader;
    enum reason reason;

    if (objection.action != ADMIN_UNKNOWN)
        return objection;
    parts = partition(facts, targets, target_count);
    if (parts.removed == 0)
        return admin_decided(ADMIN_DONE, REASON_RETIRE_DONE);
    reason = check_remaining(&parts);
    if (reason != REASON_UNKNOWN && reason != REASON_RETIRE_LEARNER_FIRST)
        return admin_decided(ADMIN_REFUSE, reason);
    next = choose(facts, &parts);
    if (!next->is_learner) {
        if (reason != REASON_UNKNOWN)
            return admin_decided(ADMIN_WAIT, reason);
        if (parts.healthy < quorum_size(parts.voters)) /* do not start what could not be finished */
            return admin_decided(ADMIN_WAIT, REASON_RETIRE_QUORUM);
        leader = member_list_find(&facts->view->list, facts->leader);
        if (leader == NULL)
            return admin_decided(ADMIN_WAIT, REASON_ORDER_NO_LEADER);
        if (parts.is_removed[leader - facts->view->list.members])
            return move_leader(facts, &parts);
    }
    if (!keeps_quorum(facts, next))
        return admin_decided(ADMIN_WAIT, REASON_RETIRE_QUORUM);
    return admin_decided_for(ADMIN_REMOVE, REASON_RETIRE_REMOVE, next->id);
}

struct remaining_voters remove_member_remaining_voters(const struct cluster_facts *facts, struct member_id target)
{
    const struct parts parts = partition(facts, &target, 1);
    size_t needed = quorum_size(parts.voters);

    return (struct remaining_voters){.voters = parts.voters,
                                     .may_fail = parts.healthy > needed ? parts.healthy - needed : 0};
}

#include "usher/core/operate/defrag_decision.h"

/* A member serves no requests while it copies its data, so skip one that would gain little. */
enum { MOSTLY_IN_USE_PERCENT = 90, MIN_RECLAIM_BYTES = 1000 * 1000 };
enum { WAL_SEGMENT_BYTES = 64 * 1024 * 1024 };

static struct admin_decision decided(enum admin_action action, enum reason reason, struct member_id target)
{
    return (struct admin_decision){.action = action, .reason = reason, .target = target};
}

static bool is_unconfirmed(const struct defrag_facts *facts, struct member_id id)
{
    return member_id_is_known(id) && member_id_equals(facts->progress->open, id);
}

static bool is_done(const struct defrag_progress *progress, struct member_id id)
{
    for (size_t i = 0; i < progress->done_count; i++)
        if (member_id_equals(progress->done[i], id))
            return true;
    return false;
}

/* Learners count too: a member that is sending one a snapshot cannot defragment until that ends, and would be blocked
 * for as long. */
static bool is_in_sync(const struct cluster_facts *seen, size_t i)
{
    const struct endpoint_view *endpoint =
        cluster_view_find_endpoint(seen->view, seen->cluster, seen->view->list.members[i].id);
    const struct endpoint_view *leader = cluster_view_leader(seen->view);

    return seen->health.is_healthy[i] && endpoint != NULL && leader != NULL &&
           endpoint->raft_applied_index + CAUGHT_UP_ENTRIES >= leader->raft_index;
}

/* One member at a time: the previous one must have recovered before the next is paused. */
static struct admin_decision wait_for_all(const struct defrag_facts *facts)
{
    const struct member_list *list = &facts->seen->view->list;
    struct admin_decision waits = {0};

    for (size_t i = 0; i < list->count; i++) {
        struct member_id id = list->members[i].id;
        if (is_in_sync(facts->seen, i))
            continue;
        if (is_unconfirmed(facts, id))
            return decided(ADMIN_WAIT, REASON_SHRINK_OPEN, id);
        waits = decided(ADMIN_WAIT, REASON_SHRINK_NOT_FIT, id);
    }
    return waits;
}

static bool has_alarm(const struct cluster_view *view, bool is_corrupt)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (cluster_id_equals(view->endpoints[i].cluster, view->cluster) &&
            (is_corrupt ? view->endpoints[i].is_corrupt : view->endpoints[i].no_space.count > 0))
            return true;
    return false;
}

uint64_t defrag_compacts_to(const struct defrag_facts *facts)
{
    const struct endpoint_view *leader = cluster_view_leader(facts->seen->view);

    return facts->drops_history && leader != NULL && leader->revision > facts->keep ? leader->revision - facts->keep
                                                                                    : 0;
}

static struct admin_decision settle_history(const struct defrag_facts *facts)
{
    if (!facts->drops_history)
        return decided(ADMIN_SKIP, REASON_SHRINK_HISTORY_STAYS, (struct member_id){0});
    if (defrag_compacts_to(facts) == 0)
        return decided(ADMIN_SKIP, REASON_SHRINK_HISTORY_SHORT, (struct member_id){0});
    return decided(ADMIN_COMPACT, REASON_SHRINK_COMPACT, (struct member_id){0});
}

/* An unconfirmed member comes first, and the leader last. */
static const struct member *choose_next(const struct defrag_facts *facts)
{
    const struct member_list *list = &facts->seen->view->list;
    const struct member *next = member_list_find(list, facts->progress->open);

    for (size_t i = 0; next == NULL && i < list->count; i++)
        if (!is_done(facts->progress, list->members[i].id) &&
            !member_id_equals(list->members[i].id, facts->seen->leader))
            next = &list->members[i];
    if (next == NULL && !is_done(facts->progress, facts->seen->leader))
        next = member_list_find(list, facts->seen->leader);
    return next;
}

/* True if defragmentation would gain little. During a NOSPACE alarm etcd does not update the size in use, and an
 * unknown gain counts as worthwhile. */
static bool has_little_to_reclaim(const struct cluster_view *view, const struct endpoint_view *endpoint)
{
    int64_t size = endpoint->db_size_bytes, in_use = endpoint->db_in_use_bytes;

    return size > 0 && in_use > 0 && !has_alarm(view, false) &&
           (size - in_use < MIN_RECLAIM_BYTES || in_use >= size / 100 * MOSTLY_IN_USE_PERCENT);
}

/* etcd fills the pages of the copy to nine tenths. Without the size in use, the file's size is the upper bound. */
int64_t defrag_needs_bytes(const struct endpoint_view *endpoint)
{
    int64_t copied = endpoint->db_in_use_bytes > 0 ? endpoint->db_in_use_bytes : endpoint->db_size_bytes;

    return copied > 0 && copied < INT64_MAX / 2 ? copied + copied / 9 + WAL_SEGMENT_BYTES : 0;
}

enum tri defrag_has_space(const struct defrag_facts *facts, size_t index)
{
    const struct cluster_facts *seen = facts->seen;
    const struct endpoint_view *endpoint =
        cluster_view_find_endpoint(seen->view, seen->cluster, seen->view->list.members[index].id);

    if (endpoint == NULL || defrag_needs_bytes(endpoint) == 0 || facts->free_bytes == NULL ||
        facts->free_bytes[index] < 0)
        return TRI_UNKNOWN;
    if (facts->free_bytes[index] >= defrag_needs_bytes(endpoint))
        return TRI_YES;
    return endpoint->db_in_use_bytes > 0 || facts->free_bytes[index] < WAL_SEGMENT_BYTES ? TRI_NO : TRI_UNKNOWN;
}

/* All remaining members are checked before each step, so that a run that cannot finish pauses none of them. */
static struct admin_decision check_space(const struct defrag_facts *facts)
{
    const struct cluster_view *view = facts->seen->view;

    for (size_t i = 0; i < view->list.count; i++) {
        const struct member *member = &view->list.members[i];
        const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, facts->seen->cluster, member->id);

        if (endpoint == NULL || member->is_learner || is_done(facts->progress, member->id) ||
            defrag_has_space(facts, i) != TRI_NO)
            continue;
        if (!facts->progress->is_counted && !has_alarm(view, false))
            return decided(ADMIN_RECOUNT, REASON_SHRINK_RECOUNT, (struct member_id){0});
        if (!has_little_to_reclaim(view, endpoint))
            return decided(ADMIN_REFUSE, REASON_SHRINK_NO_SPACE, member->id);
    }
    return (struct admin_decision){0};
}

/* All other members are done or skipped, so the new leader will not have to transfer the leadership again. */
static struct admin_decision transfer_leader(const struct cluster_facts *seen)
{
    struct cluster_facts leaving = *seen;
    struct member_id next;

    leaving.ours = seen->leader;
    next = cluster_choose_leader(&leaving);
    if (!member_id_is_known(next))
        return decided(ADMIN_WAIT, REASON_HANDOVER_NOBODY_FIT, (struct member_id){0});
    return admin_transfer_leader(seen->view, REASON_SHRINK_LEADER_LAST, next);
}

static struct admin_decision judge(const struct defrag_facts *facts, const struct member *member)
{
    const struct cluster_facts *seen = facts->seen;
    const struct endpoint_view *endpoint = cluster_view_find_endpoint(seen->view, seen->cluster, member->id);

    if (member->is_learner)
        return decided(ADMIN_SKIP, REASON_SHRINK_LEARNER, member->id);
    if (endpoint != NULL && has_little_to_reclaim(seen->view, endpoint) && !facts->progress->is_counted)
        return decided(ADMIN_RECOUNT, REASON_SHRINK_RECOUNT, (struct member_id){0});
    if (endpoint != NULL && has_little_to_reclaim(seen->view, endpoint))
        return decided(ADMIN_SKIP, is_unconfirmed(facts, member->id) ? REASON_SHRINK_AFTER_ALL : REASON_SHRINK_LEAN,
                       member->id);
    if (is_unconfirmed(facts, member->id) && facts->progress->tries >= DEFRAG_TRIES_MAX)
        return decided(ADMIN_REFUSE, REASON_SHRINK_FAILED, member->id);
    switch (quorum_judge_removal(seen->view, &seen->health, member->id)) {
    case QUORUM_ALLOWED:
        if (!facts->holds_lock) /* also for the transfer: another run may be about to pause the new leader */
            return decided(ADMIN_LOCK, REASON_SHRINK_LOCK, (struct member_id){0});
        return member_id_equals(seen->leader, member->id) ? transfer_leader(seen)
                                                          : decided(ADMIN_DEFRAGMENT, REASON_SHRINK_NEXT, member->id);
    case QUORUM_LAST_VOTER:
        return decided(ADMIN_DEFRAGMENT, REASON_SHRINK_ALONE, member->id);
    case QUORUM_TOO_FEW_LEFT:
    case QUORUM_NO_SUCH_MEMBER:
    case QUORUM_UNKNOWN:
        break;
    }
    return decided(ADMIN_WAIT, REASON_SHRINK_NOT_FIT, member->id);
}

struct admin_decision defrag_decide(const struct defrag_facts *facts)
{
    const struct cluster_view *view = facts->seen->view;
    struct admin_decision decision = admin_objection(view);
    const struct member *next;

    if (decision.action == ADMIN_WAIT &&
        member_id_is_known(facts->progress->open)) /* if it is the only voter, there is no quorum until it is done */
        return decided(ADMIN_WAIT, REASON_SHRINK_OPEN, facts->progress->open);
    if (decision.action != ADMIN_UNKNOWN)
        return decision;
    if (has_alarm(view, true))
        return decided(ADMIN_REFUSE, REASON_SHRINK_CORRUPT, (struct member_id){0});
    decision = wait_for_all(facts);
    if (decision.action != ADMIN_UNKNOWN)
        return decision;
    if (!facts->progress->history_is_settled)
        return settle_history(facts);
    next = choose_next(facts);
    if (next == NULL)
        return decided(ADMIN_DONE, has_alarm(view, false) ? REASON_SHRINK_DONE_ALARM : REASON_SHRINK_DONE,
                       (struct member_id){0});
    decision = check_space(facts);
    return decision.action != ADMIN_UNKNOWN ? decision : judge(facts, next);
}

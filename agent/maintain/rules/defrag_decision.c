#include "defrag_decision.h"

/* A member serves no requests while it copies its data, so skip one that would gain little. */
enum { MOSTLY_IN_USE_PERCENT = 90, MIN_RECLAIM_BYTES = 1000 * 1000 };
enum { WAL_SEGMENT_BYTES = 64 * 1024 * 1024 };

static bool is_unconfirmed(const struct defrag_facts *facts, struct member_id id)
{
    return member_id_equals(facts->progress->unconfirmed, id);
}

static bool is_done(const struct defrag_progress *progress, struct member_id id)
{
    return member_id_is_among(id, progress->done, progress->done_count);
}

/* Learners count too: a member that is sending one a snapshot would block in defragmentation until that ends. */
static bool is_in_sync(const struct cluster_facts *observed, size_t i)
{
    const struct endpoint_view *endpoint =
        cluster_view_find_endpoint(observed->view, observed->cluster, observed->view->list.members[i].id);
    const struct endpoint_view *leader = cluster_view_leader(observed->view);

    return observed->health.is_healthy[i] && endpoint != NULL && leader != NULL &&
           endpoint->raft_applied_index + CAUGHT_UP_ENTRIES >= leader->raft_index;
}

/* One member at a time: the previous one must have recovered before the next is paused. */
static struct admin_decision wait_for_all(const struct defrag_facts *facts)
{
    const struct member_list *list = &facts->observed->view->list;
    struct admin_decision waits = {0};

    for (size_t i = 0; i < list->count; i++) {
        struct member_id id = list->members[i].id;
        if (is_in_sync(facts->observed, i))
            continue;
        if (is_unconfirmed(facts, id))
            return admin_decided_for(ADMIN_WAIT, REASON_SHRINK_OPEN, id);
        waits = admin_decided_for(ADMIN_WAIT, REASON_SHRINK_NOT_FIT, id);
    }
    return waits;
}

uint64_t defrag_compacts_to(const struct defrag_facts *facts)
{
    const struct endpoint_view *leader = cluster_view_leader(facts->observed->view);

    return facts->drops_history && leader != NULL && leader->revision > facts->keep ? leader->revision - facts->keep
                                                                                    : 0;
}

static struct admin_decision decide_compaction(const struct defrag_facts *facts)
{
    if (!facts->drops_history)
        return admin_decided(ADMIN_SKIP, REASON_SHRINK_HISTORY_STAYS);
    if (defrag_compacts_to(facts) == 0)
        return admin_decided(ADMIN_SKIP, REASON_SHRINK_HISTORY_SHORT);
    return admin_decided(ADMIN_COMPACT, REASON_SHRINK_COMPACT);
}

/* An unconfirmed member comes first, and the leader last. */
static const struct member *choose_next(const struct defrag_facts *facts)
{
    const struct member_list *list = &facts->observed->view->list;
    const struct member *next = member_list_find(list, facts->progress->unconfirmed);

    for (size_t i = 0; next == NULL && i < list->count; i++)
        if (!is_done(facts->progress, list->members[i].id) &&
            !member_id_equals(list->members[i].id, facts->observed->leader))
            next = &list->members[i];
    if (next == NULL && !is_done(facts->progress, facts->observed->leader))
        next = member_list_find(list, facts->observed->leader);
    return next;
}

static bool is_larger(const struct endpoint_view *one, const struct endpoint_view *other)
{
    if (one->db_size_bytes != other->db_size_bytes)
        return one->db_size_bytes > other->db_size_bytes;
    return one->member.value < other->member.value;
}

/* Without a lock, the choice must not depend on a run's own progress or on the leader: concurrent runs then pause the
 * same voter. If the largest file is a defragmented one, the smaller ones have nothing to reclaim. */
static const struct member *choose_largest(const struct defrag_facts *facts)
{
    const struct cluster_view *view = facts->observed->view;
    const struct endpoint_view *largest = NULL;

    for (size_t i = 0; i < view->list.count; i++) {
        const struct member *member = &view->list.members[i];
        const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, facts->observed->cluster, member->id);
        if (endpoint != NULL && !member->is_learner && (largest == NULL || is_larger(endpoint, largest)))
            largest = endpoint;
    }
    if (largest == NULL || is_done(facts->progress, largest->member))
        return NULL;
    return member_list_find(&view->list, largest->member);
}

/* True if defragmentation would gain little. During a NOSPACE alarm etcd does not update the size in use, and an
 * unknown gain counts as worthwhile. */
static bool has_little_to_reclaim(const struct cluster_view *view, const struct endpoint_view *endpoint)
{
    int64_t size = endpoint->db_size_bytes, in_use = endpoint->db_in_use_bytes;

    return size > 0 && in_use > 0 && !admin_has_alarm(view, ALARM_NO_SPACE) &&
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
    const struct cluster_facts *observed = facts->observed;
    const struct endpoint_view *endpoint =
        cluster_view_find_endpoint(observed->view, observed->cluster, observed->view->list.members[index].id);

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
    const struct cluster_view *view = facts->observed->view;

    for (size_t i = 0; i < view->list.count; i++) {
        const struct member *member = &view->list.members[i];
        const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, facts->observed->cluster, member->id);

        if (endpoint == NULL || member->is_learner || is_done(facts->progress, member->id) ||
            defrag_has_space(facts, i) != TRI_NO)
            continue;
        if (!facts->progress->is_counted && !admin_has_alarm(view, ALARM_NO_SPACE))
            return admin_decided(ADMIN_RECOUNT, REASON_SHRINK_RECOUNT);
        if (!has_little_to_reclaim(view, endpoint))
            return admin_decided_for(ADMIN_REFUSE, REASON_SHRINK_NO_SPACE, member->id);
    }
    return (struct admin_decision){0};
}

static struct admin_decision judge(const struct defrag_facts *facts, const struct member *member)
{
    const struct cluster_facts *observed = facts->observed;
    const struct endpoint_view *endpoint = cluster_view_find_endpoint(observed->view, observed->cluster, member->id);

    if (member->is_learner)
        return admin_decided_for(ADMIN_SKIP, REASON_SHRINK_LEARNER, member->id);
    if (endpoint != NULL && has_little_to_reclaim(observed->view, endpoint) && !facts->progress->is_counted)
        return admin_decided(ADMIN_RECOUNT, REASON_SHRINK_RECOUNT);
    if (endpoint != NULL && has_little_to_reclaim(observed->view, endpoint))
        return admin_decided_for(
            ADMIN_SKIP, is_unconfirmed(facts, member->id) ? REASON_SHRINK_AFTER_ALL : REASON_SHRINK_LEAN, member->id);
    if (is_unconfirmed(facts, member->id) && facts->progress->tries >= DEFRAG_TRIES_MAX)
        return admin_decided_for(ADMIN_REFUSE, REASON_SHRINK_FAILED, member->id);
    switch (quorum_judge_removal(observed->view, &observed->health, member->id)) {
    case QUORUM_ALLOWED:
        if (!facts->holds_lock) /* also for the transfer: another run may be about to pause the new leader */
            return admin_decided(ADMIN_LOCK, REASON_SHRINK_LOCK);
        if (member_id_equals(observed->leader, member->id))
            return admin_replace_leader(observed, REASON_SHRINK_LEADER_LAST);
        return admin_decided_for(ADMIN_DEFRAGMENT, REASON_SHRINK_NEXT, member->id);
    case QUORUM_LAST_VOTER: return admin_decided_for(ADMIN_DEFRAGMENT, REASON_SHRINK_ALONE, member->id);
    case QUORUM_TOO_FEW_LEFT:
    case QUORUM_NO_SUCH_MEMBER:
    case QUORUM_UNKNOWN: break;
    }
    return admin_decided_for(ADMIN_WAIT, REASON_SHRINK_NOT_FIT, member->id);
}

struct admin_decision defrag_decide(const struct defrag_facts *facts)
{
    const struct cluster_view *view = facts->observed->view;
    struct admin_decision decision = admin_objection(view);
    const struct member *next;

    /* If it is the only voter, there is no quorum until it is done. */
    if (decision.action == ADMIN_WAIT && member_id_is_known(facts->progress->unconfirmed))
        return admin_decided_for(ADMIN_WAIT, REASON_SHRINK_OPEN, facts->progress->unconfirmed);
    if (decision.action != ADMIN_UNKNOWN)
        return decision;
    if (admin_has_alarm(view, ALARM_CORRUPT))
        return admin_decided(ADMIN_REFUSE, REASON_SHRINK_CORRUPT);
    decision = wait_for_all(facts);
    if (decision.action != ADMIN_UNKNOWN)
        return decision;
    if (!facts->progress->history_is_settled)
        return decide_compaction(facts);
    next = facts->is_lock_waived || admin_has_alarm(view, ALARM_NO_SPACE) ? choose_largest(facts) : choose_next(facts);
    if (next == NULL)
        return admin_decided(ADMIN_DONE,
                             admin_has_alarm(view, ALARM_NO_SPACE) ? REASON_SHRINK_DONE_ALARM : REASON_SHRINK_DONE);
    decision = check_space(facts);
    return decision.action != ADMIN_UNKNOWN ? decision : judge(facts, next);
}

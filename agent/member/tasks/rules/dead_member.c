#include "dead_member.h"

#include "scale_down_decision.h"
#include "usher/member/tasks/rules/member_owner.h"

static struct dead_decision decided(enum dead_action action, enum reason reason)
{
    return (struct dead_decision){action, reason};
}

struct dead_decision dead_forget(struct dead_watch *watch)
{
    *watch = (struct dead_watch){0};
    return decided(DEAD_UNKNOWN, REASON_UNKNOWN);
}

/* Makes the watch track `target`. Any state about another member is dropped. */
static void dead_watch_set_target(struct dead_watch *watch, struct member_id target)
{
    if (!member_id_equals(watch->target, target))
        *watch = (struct dead_watch){.target = target};
}

/* Records a round in which `target` was down, and returns the next step. Removal is due after `after_ms`. */
static struct dead_decision dead_decide(struct dead_watch *watch, struct member_id target,
                                        const struct dead_facts *facts, int64_t after_ms,
                                        const struct dead_reasons *reasons)
{
    if (!member_id_is_known(target) || facts->connectivity == CONNECTIVITY_CONNECTED)
        return dead_forget(watch);
    dead_watch_set_target(watch, target);
    if (!watch->was_seen || facts->now_ms - watch->seen_ms > DEAD_GAP_MS)
        watch->since_ms = facts->now_ms;
    watch->was_seen = true;
    watch->seen_ms = facts->now_ms;
    if (facts->now_ms - watch->since_ms < after_ms)
        return decided(DEAD_WAIT, reasons->wait);
    if (facts->connectivity != CONNECTIVITY_DISCONNECTED)
        return decided(DEAD_READ_PEER_METRICS, reasons->wait);
    if (quorum_judge_removal(facts->view, &facts->health, target) != QUORUM_ALLOWED)
        return decided(DEAD_WAIT, reasons->quorum);
    return decided(DEAD_REMOVE, reasons->remove);
}

/* --- after a scale-down --- */
static struct member_id choose(const struct ghost_facts *facts, bool is_proven, int64_t *out_ordinal)
{
    const struct member_owners owners = {.record = facts->record, .set = &facts->set, .peer_urls = facts->peer_urls};
    const struct cluster_view *view = facts->dead.view;
    const struct member *ours = member_list_find(&view->list, facts->ours);

    if (view->live != LIVE_REACHABLE || facts->record->state != RECORD_CLUSTER ||
        !cluster_id_equals(facts->record->cluster, view->cluster) || ours == NULL || ours->is_learner ||
        !scale_down_spares_us(&facts->own_pod, &facts->set, facts->our_uid))
        return (struct member_id){0};
    for (size_t i = 0; i < view->list.count; i++) {
        const struct member *member = &view->list.members[i];
        if (!facts->is_down[i] || member_id_equals(member->id, facts->ours))
            continue;
        if (is_proven ? member_owner_is_scaled_down(&owners, member, out_ordinal)
                      : member_is_started(member) && member_owner_may_be_scaled_down(&owners, member, out_ordinal))
            return member->id;
    }
    return (struct member_id){0};
}

struct member_id ghost_choose(const struct ghost_facts *facts, int64_t *out_ordinal)
{
    return choose(facts, true, out_ordinal);
}
struct member_id ghost_suspect(const struct ghost_facts *facts, int64_t *out_ordinal)
{
    return choose(facts, false, out_ordinal);
}

/* A learner whose pod was deleted before its etcd ever ran. It serves no clients, and blocks every join. */
static bool never_started(const struct cluster_view *view, struct member_id id)
{
    const struct member *member = member_list_find(&view->list, id);
    return member != NULL && member->is_learner && !member_is_started(member);
}

struct dead_decision ghost_decide(struct dead_watch *watch, struct member_id target, const struct ghost_facts *facts,
                                  int64_t after_ms)
{
    static const struct dead_reasons reasons = {REASON_GHOST_WAIT, REASON_GHOST_QUORUM, REASON_GHOST_REMOVE};

    if (!member_id_is_known(target) || facts->pod == API_FOUND || facts->dead.connectivity == CONNECTIVITY_CONNECTED)
        return dead_forget(watch);
    if (facts->pod != API_NOT_FOUND) { /* unknown: do nothing, but keep the timer for up to DEAD_GAP_MS */
        dead_watch_set_target(watch, target);
        return (struct dead_decision){DEAD_WAIT, REASON_GHOST_WAIT};
    }
    return dead_decide(watch, target, &facts->dead, never_started(facts->dead.view, target) ? 0 : after_ms, &reasons);
}

/* --- automatic removal --- */
static bool is_removable(const struct janitor_facts *facts, size_t index)
{
    const struct member_list *list = &facts->dead.view->list;
    const struct member *member = &list->members[index];

    if (!facts->is_down[index] || member_id_equals(member->id, facts->ours))
        return false;
    return member->is_learner || member_list_voter_count(list) > (facts->min_voters == 0 ? 1 : facts->min_voters);
}

struct member_id janitor_choose(const struct dead_watch *watch, const struct janitor_facts *facts)
{
    const struct cluster_view *view = facts->dead.view;
    const struct member *ours = member_list_find(&view->list, facts->ours);
    struct member_id chosen = {0};

    if (view->live != LIVE_REACHABLE || ours == NULL || ours->is_learner ||
        !member_id_equals(facts->leader, facts->ours))
        return chosen;
    for (size_t i = 0; i < view->list.count; i++) {
        struct member_id id = view->list.members[i].id;
        if (!is_removable(facts, i))
            continue;
        if (member_id_equals(id, watch->target))
            return id;
        if (!member_id_is_known(chosen))
            chosen = id;
    }
    return chosen;
}

struct dead_decision janitor_decide(struct dead_watch *watch, struct member_id target,
                                    const struct janitor_facts *facts, int64_t after_ms)
{
    static const struct dead_reasons reasons = {REASON_JANITOR_WAIT, REASON_JANITOR_QUORUM, REASON_JANITOR_REMOVE};

    return dead_decide(watch, target, &facts->dead, after_ms, &reasons);
}

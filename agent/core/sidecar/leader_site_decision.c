#include "usher/core/sidecar/leader_site_decision.h"

/* A restart, a join, a removal, or a member that nobody hears: whoever moves the leadership then adds to the trouble.
 */
static bool is_calm(const struct lead_facts *facts)
{
    const struct member_list *list = &facts->seen->view->list;

    for (size_t i = 0; i < list->count; i++)
        if (list->members[i].is_learner || !facts->seen->health.is_healthy[i] || facts->told[i].end.is_ending)
            return false;
    return true;
}

/* Of several that want it, the one with the lowest ID is the first to ask, and each other one a minute behind: by then
 * it sees who leads. */
static int64_t turn_of(const struct lead_facts *facts)
{
    const struct leave_facts *seen = facts->seen;
    int64_t turn_ms = LEAD_CALM_MS;

    for (size_t i = 0; i < seen->view->list.count; i++) {
        struct member_id id = seen->view->list.members[i].id;
        if (id.value < seen->ours.value && facts->told[i].wants_to_lead && leave_is_caught_up(seen, id))
            turn_ms += LEAD_CALM_MS;
    }
    return turn_ms;
}

enum lead_verdict lead_decide(const struct lead_facts *facts)
{
    const struct leave_facts *seen = facts->seen;
    const struct cluster_view *view = seen->view;
    const struct member *leader;

    if (view->live != LIVE_REACHABLE || !cluster_id_equals(view->cluster, seen->cluster) ||
        view->access != REASON_UNKNOWN)
        return LEAD_LATER;
    leader = member_list_find(&view->list, seen->leader);
    if (leader == NULL || member_list_find(&view->list, seen->ours) == NULL)
        return LEAD_LATER;
    if (member_id_equals(seen->leader, seen->ours) || facts->told[leader - view->list.members].wants_to_lead)
        return LEAD_STAYS; /* also where two sides want it: whoever leads keeps it */
    if (!is_calm(facts) || !leave_is_caught_up(seen, seen->ours))
        return LEAD_LATER;
    if (!facts->told[leader - view->list.members].was_heard)
        return LEAD_UNTOLD;
    return facts->led_for_ms >= turn_of(facts) ? LEAD_COMES : LEAD_LATER;
}

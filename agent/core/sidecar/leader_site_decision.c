#include "usher/core/sidecar/leader_site_decision.h"

/* A leadership transfer would add to the disruption of a restart, a join, a removal or an unresponsive member. */
static bool is_stable(const struct leader_site_facts *facts)
{
    const struct member_list *list = &facts->seen->view->list;

    for (size_t i = 0; i < list->count; i++)
        if (list->members[i].is_learner || !facts->seen->health.is_healthy[i] || facts->reports[i].end.is_terminating)
            return false;
    return true;
}

/* Returns our delay: the lowest ID asks first, each further candidate a minute later, when it sees the new leader. */
static int64_t required_stable_ms(const struct leader_site_facts *facts)
{
    const struct cluster_facts *seen = facts->seen;
    int64_t delay_ms = LEADER_SITE_STABLE_MS;

    for (size_t i = 0; i < seen->view->list.count; i++) {
        struct member_id id = seen->view->list.members[i].id;
        if (id.value < seen->ours.value && facts->reports[i].wants_to_lead && cluster_is_caught_up(seen, id))
            delay_ms += LEADER_SITE_STABLE_MS;
    }
    return delay_ms;
}

enum leader_site_verdict leader_site_decide(const struct leader_site_facts *facts)
{
    const struct cluster_facts *seen = facts->seen;
    const struct cluster_view *view = seen->view;
    const struct member *leader;

    if (!cluster_has_member_list(seen) || view->access != REASON_UNKNOWN)
        return LEADER_SITE_RETRY;
    leader = member_list_find(&view->list, seen->leader);
    if (leader == NULL || member_list_find(&view->list, seen->ours) == NULL)
        return LEADER_SITE_RETRY;
    if (member_id_equals(seen->leader, seen->ours) || facts->reports[leader - view->list.members].wants_to_lead)
        return LEADER_SITE_KEEP; /* if two sites want the leadership, the current leader keeps it */
    if (!is_stable(facts) || !cluster_is_caught_up(seen, seen->ours))
        return LEADER_SITE_RETRY;
    if (!facts->reports[leader - view->list.members].responded)
        return LEADER_SITE_UNREPORTED;
    return facts->leader_stable_ms >= required_stable_ms(facts) ? LEADER_SITE_TRANSFER : LEADER_SITE_RETRY;
}

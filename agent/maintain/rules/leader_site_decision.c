#include "leader_site_decision.h"

enum { FAR_FASTER = 4 };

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

/* With --leader-disk=fast, such a member would pass the leadership on again. */
static bool has_slower_disk(const struct agent_report *ours, const struct agent_report *leader)
{
    return ours->disk.state == DISK_SLOW && leader->disk.state == DISK_OK;
}

enum leader_site_verdict leader_site_decide(const struct leader_site_facts *facts)
{
    const struct cluster_facts *seen = facts->seen;
    const struct cluster_view *view = seen->view;
    const struct member *leader, *ours;

    if (!cluster_has_member_list(seen) || view->access != REASON_UNKNOWN)
        return LEADER_SITE_RETRY;
    leader = member_list_find(&view->list, seen->leader);
    ours = member_list_find(&view->list, seen->ours);
    if (leader == NULL || ours == NULL)
        return LEADER_SITE_RETRY;
    if (member_id_equals(seen->leader, seen->ours) || facts->reports[leader - view->list.members].wants_to_lead)
        return LEADER_SITE_KEEP; /* if two sites want the leadership, the current leader keeps it */
    if (!is_stable(facts) || !cluster_is_caught_up(seen, seen->ours) ||
        has_slower_disk(&facts->reports[ours - view->list.members], &facts->reports[leader - view->list.members]))
        return LEADER_SITE_RETRY;
    if (!facts->reports[leader - view->list.members].responded)
        return LEADER_SITE_UNREPORTED;
    return facts->leader_stable_ms >= required_stable_ms(facts) ? LEADER_SITE_TRANSFER : LEADER_SITE_RETRY;
}

static bool is_far_faster(const struct disk_report *other, const struct disk_report *ours)
{
    return other->state == DISK_OK && other->fsync_us > 0 && other->fsync_us * FAR_FASTER <= ours->fsync_us;
}

/* A transfer helps only if the fast voters are a quorum on their own. One transfer pauses those of all members, so
 * the leadership does not follow a slowness that moves around. */
struct member_id leader_disk_choose(const struct leader_site_facts *facts, const struct disk_report *ours,
                                    bool stays_at_site)
{
    const struct cluster_facts *seen = facts->seen;
    const struct member_list *list = &seen->view->list;
    struct member_id best = {0};
    int64_t best_us = INT64_MAX;
    size_t fast = 0;

    if (!cluster_has_member_list(seen) || seen->view->access != REASON_UNKNOWN ||
        !member_id_equals(seen->leader, seen->ours) || ours->state != DISK_SLOW || !is_stable(facts))
        return best;
    for (size_t i = 0; i < list->count; i++) {
        const struct agent_report *report = &facts->reports[i];
        if (report->disk.has_passed_leadership)
            return (struct member_id){0};
        if (member_id_equals(list->members[i].id, seen->ours) || !is_far_faster(&report->disk, ours))
            continue;
        fast++;
        if (report->disk.fsync_us < best_us && (report->wants_to_lead || !stays_at_site) &&
            cluster_is_caught_up(seen, list->members[i].id)) {
            best = list->members[i].id;
            best_us = report->disk.fsync_us;
        }
    }
    return fast >= quorum_size(list->count) ? best : (struct member_id){0};
}

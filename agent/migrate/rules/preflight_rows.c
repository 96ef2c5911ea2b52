#include "preflight_rows.h"

bool preflight_use_reason(struct finding *finding, enum reason reason)
{
    finding->reason = reason;
    finding->name = reason_name(reason);
    finding->sentence = reason_sentence(reason);
    finding->fix = reason_has_remedy(reason) ? reason_remedy(reason) : NULL;
    return reason != REASON_UNKNOWN;
}

void preflight_replace_fix(struct finding *finding, const char *fix)
{
    finding->fix = fix;
    finding->paste = NULL;
    finding->command = COMMAND_NONE;
}

const struct member_list *preflight_list(const struct preflight_facts *facts)
{
    return facts->join->view->live == LIVE_REACHABLE ? &facts->join->view->list : NULL;
}

uint32_t preflight_matching_members(const struct preflight_facts *facts, preflight_predicate *matches)
{
    const struct member_list *list = preflight_list(facts);
    uint32_t mask = 0;

    for (size_t i = 0; list != NULL && i < list->count; i++)
        if (!member_id_equals(list->members[i].id, facts->ours) && matches(facts, i))
            mask |= 1U << i;
    return mask;
}

bool preflight_member_responds(const struct preflight_facts *facts, size_t member)
{
    const struct cluster_view *view = facts->join->view;
    return cluster_view_find_endpoint(view, view->cluster, view->list.members[member].id) != NULL;
}

bool preflight_peer_url_responds(const struct preflight_facts *facts, size_t member)
{
    return facts->members[member].peer > PORT_NO_REPLY;
}

/* The predicates that several preflight tables share. */
#include "preflight_rows.h"

const struct member_list *preflight_list(const struct preflight_facts *facts)
{
    return facts->join->view->live == LIVE_REACHABLE ? &facts->join->view->list : NULL;
}

bool preflight_any(const struct preflight_facts *facts, struct finding *finding, preflight_predicate *matches)
{
    const struct member_list *list = preflight_list(facts);

    finding->about = 0;
    for (size_t i = 0; list != NULL && i < list->count; i++)
        if (!member_id_equals(list->members[i].id, facts->ours) && matches(facts, i))
            finding->about |= 1U << i;
    return finding->about != 0;
}

bool preflight_member_responds(const struct preflight_facts *facts, size_t member)
{
    const struct cluster_view *view = facts->join->view;
    return cluster_view_find_endpoint(view, view->cluster, view->list.members[member].id) != NULL;
}

bool preflight_lives_at_peer_url(const struct preflight_facts *facts, size_t member)
{
    return facts->members[member].peer > PORT_SILENT;
}

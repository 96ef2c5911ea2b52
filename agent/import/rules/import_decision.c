#include "import_decision.h"

static enum import_action decide_deleted(const struct import_facts *facts)
{
    if (!facts->has_record)
        return IMPORT_LEAVE;
    return facts->is_in_v3 && !facts->is_changed && !facts->is_adopted ? IMPORT_DELETE : IMPORT_FORGET;
}

enum import_action import_decide(const struct import_facts *facts)
{
    if (!facts->is_in_v2)
        return decide_deleted(facts);
    if (facts->has_record && facts->matches_record) /* keep any later changes by v3 clients */
        return IMPORT_LEAVE;
    if (!facts->is_in_v3 || (facts->has_record && !facts->is_changed && !facts->is_adopted))
        return IMPORT_WRITE;
    switch (facts->is_same) {
    case TRI_YES: return IMPORT_ADOPT;
    case TRI_NO: /* an adopted key that no client has written since follows its v2 key */
        return facts->has_record && !facts->is_changed ? IMPORT_WRITE : IMPORT_REFUSE;
    case TRI_UNKNOWN: break;
    }
    return IMPORT_UNKNOWN;
}

bool import_is_mass_deletion(size_t deletions, size_t imported)
{
    enum { FEW = 10 };
    return deletions > FEW && deletions > imported / 2;
}

static uint64_t newest_index(const struct cluster_view *view)
{
    uint64_t newest = 0;

    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].raft_index > newest && cluster_id_equals(view->endpoints[i].cluster, view->cluster))
            newest = view->endpoints[i].raft_index;
    return newest;
}

struct admin_decision import_decide_start(const struct cluster_view *view, uint64_t *index)
{
    struct admin_decision objection = admin_objection(view);

    if (objection.action != ADMIN_UNKNOWN)
        return objection;
    if (*index == 0)
        *index = newest_index(view);
    for (size_t i = 0; i < view->list.count; i++) {
        const struct endpoint_view *endpoint =
            cluster_view_find_endpoint(view, view->cluster, view->list.members[i].id);
        bool is_unresponsive = endpoint == NULL || endpoint->raft_index == 0;
        if (is_unresponsive || endpoint->raft_index + 1 < *index)
            return (struct admin_decision){.action = ADMIN_WAIT,
                                           .reason = is_unresponsive ? REASON_VERIFY_SILENT : REASON_VERIFY_BEHIND,
                                           .target = view->list.members[i].id};
    }
    return (struct admin_decision){0};
}

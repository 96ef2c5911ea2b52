#include "auth_decision.h"

/* The members and clients of another site, such as the source of a migration, may have no credentials. Without a set
 * record, any other voter may belong to one. */
bool auth_has_only_our_voters(const struct auth_facts *facts)
{
    const struct member_list *list = &facts->view->list;

    for (size_t i = 0; member_list_voter_count(list) > 1 && i < list->count; i++)
        if (!list->members[i].is_learner && !set_record_has_id(facts->record, list->members[i].id))
            return false;
    return facts->view->live == LIVE_REACHABLE;
}

/* A withdrawn request leaves the old cluster, in which the other sites are members. */
static bool awaits_sites(const struct auth_facts *facts)
{
    const struct restore_request *restore = &facts->record->restore;

    return restore->awaits_sites && set_record_replaced(facts->record, restore->replaces);
}

bool auth_wait_is_over(const struct auth_facts *facts)
{
    return awaits_sites(facts) && cluster_id_equals(facts->record->cluster, facts->view->cluster) &&
           (facts->has_seen_other_site || facts->is_enabled == TRI_YES);
}

bool auth_is_monitored(const struct auth_facts *facts)
{
    return facts->has_credentials && facts->is_voter && facts->has_quorum;
}

enum auth_action auth_decide(const struct auth_facts *facts)
{
    if (!auth_is_monitored(facts) || facts->is_enabled != TRI_NO)
        return AUTH_NOTHING;
    if (!facts->may_enable)
        return AUTH_WARN;
    /* Only the record can tell whether other sites are awaited. */
    if (!auth_has_only_our_voters(facts) || facts->record->state == RECORD_UNKNOWN ||
        facts->record->state == RECORD_UNREADABLE)
        return AUTH_POSTPONE;
    return awaits_sites(facts) && !facts->has_seen_other_site ? AUTH_AWAIT_SITES : AUTH_ENABLE;
}

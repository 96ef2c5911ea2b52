/* Simulates a migration for --dry-run: each step is applied to a copy of the observed state, as if it had succeeded. */
#include "usher/operate/migrate.h"

enum { NEW_IDS = 0x7f000000 };

/* Removes the last members of the site that is being left, until `number` remain. */
static void simulate_leave(struct admin_command *admin, const struct migrate_facts *facts, size_t number)
{
    const struct member_list *list = &admin->usher.view.list;

    for (size_t i = list->count; i-- > 0 && migrate_count(facts).source > number;)
        if (migrate_is_source(facts, list->members[i].id))
            admin_simulate_removal(admin, list->members[i].id);
}

/* Marks members of the site that is being left as dead, as if their pods were deleted, until the wait ends. */
static void simulate_dead_members(struct admin_command *admin, struct migrate_facts *facts)
{
    const struct member_list *list = &admin->usher.view.list;

    facts->kept_pods = NULL;
    for (size_t i = list->count; i-- > 0 && migrate_decide(facts).step == MIGRATE_WAIT;)
        if (migrate_is_source(facts, list->members[i].id)) {
            admin->facts.health.is_healthy[i] = false;
            facts->dead[facts->dead_count++] = list->members[i].id;
        }
}

/* Adds a healthy voter that exists only in the plan. */
static bool add_voter(struct admin_command *admin, bool is_in_our_record)
{
    struct cluster_view *view = &admin->usher.view;
    struct set_record *record = &admin->usher.record;
    const struct member_id id = {NEW_IDS + view->list.count};

    if (view->list.count >= MEMBERS_MAX || view->endpoint_count >= ENDPOINTS_MAX || record->slot_count >= SLOTS_MAX)
        return false;
    view->endpoints[view->endpoint_count++] = (struct endpoint_view){.state = ENDPOINT_SERVING,
                                                                     .cluster = view->cluster,
                                                                     .member = id,
                                                                     .leader = admin->facts.leader,
                                                                     .raft_index = UINT64_MAX / 2,
                                                                     .raft_applied_index = UINT64_MAX / 2};
    admin->facts.health.is_healthy[view->list.count] = true;
    view->list.members[view->list.count++] = (struct member){.id = id};
    if (is_in_our_record)
        record->slots[record->slot_count++].id = id;
    return true;
}

/* Adds a voter to the site that stays, by promoting a learner or adding a member. */
static bool simulate_join(struct admin_command *admin, const struct migrate_facts *facts)
{
    struct member_list *list = &admin->usher.view.list;

    for (size_t i = 0; i < list->count; i++)
        if (list->members[i].is_learner && !migrate_is_source(facts, list->members[i].id)) {
            list->members[i].is_learner = false;
            admin->facts.health.is_healthy[i] = true;
            return true;
        }
    return add_voter(admin, !facts->we_are_source);
}

/* Replaces the observation by one healthy voter per replica of both StatefulSets, so that the plan gets past a wait. */
static bool assume_healthy_cluster(struct admin_command *admin, struct migrate_facts *facts)
{
    struct cluster_view *view = &admin->usher.view;
    bool target_leads =
        member_list_find(&view->list, admin->facts.leader) != NULL && !migrate_is_source(facts, admin->facts.leader);

    view->live = LIVE_REACHABLE;
    view->access = REASON_UNKNOWN;
    view->cluster = admin->facts.cluster = (struct cluster_id){NEW_IDS};
    view->list.count = view->endpoint_count = admin->usher.record.slot_count = facts->dead_count = 0;
    admin->usher.record.state = RECORD_CLUSTER;
    admin->facts.leader.value =
        NEW_IDS + (uint64_t)(target_leads && facts->target.replicas > 0 ? facts->source.replicas : 0);
    for (int64_t i = 0; i < facts->source.replicas + facts->target.replicas; i++)
        if (!add_voter(admin, (i < facts->source.replicas) == facts->we_are_source))
            return false;
    return view->list.count > 0;
}

static bool simulate_all_joins(struct admin_command *admin, const struct migrate_facts *facts)
{
    while (migrate_count(facts).target_voters < (size_t)facts->target.replicas)
        if (!simulate_join(admin, facts))
            return false;
    return true;
}

bool migrate_simulate(struct admin_command *admin, struct migrate_facts *facts, const struct migrate_decision *decision)
{
    switch (decision->step) {
    case MIGRATE_PREPARE: return facts->is_prepared = true;
    case MIGRATE_SCALE_TARGET: facts->target.replicas = decision->number; return simulate_all_joins(admin, facts);
    case MIGRATE_WAIT:
        return decision->reason == REASON_MOVE_JOINING ? simulate_all_joins(admin, facts)
                                                       : assume_healthy_cluster(admin, facts);
    case MIGRATE_TRANSFER_LEADER: admin_simulate_leader(admin, decision->member); return true;
    case MIGRATE_CLIENTS: return facts->clients_have_moved = true;
    case MIGRATE_REMOVE_MEMBER: admin_simulate_removal(admin, decision->member); return true;
    case MIGRATE_SCALE_SOURCE:
        facts->source.replicas = decision->number;
        if (facts->source.has_agent)
            simulate_leave(admin, facts, (size_t)decision->number);
        else
            simulate_dead_members(admin, facts);
        return true;
    case MIGRATE_DONE:
    case MIGRATE_REFUSE:
    case MIGRATE_UNKNOWN: break;
    }
    return false;
}

#include "removal_steps.h"

#include "usher/cluster/member_health.h"

int64_t removal_timeout_ms(int64_t election_timeout_ms, unsigned unanswered, int64_t max_ms)
{
    int64_t timeout_ms = election_timeout_or_default_ms(election_timeout_ms);

    for (unsigned i = 0; i < unanswered && timeout_ms < max_ms; i++)
        timeout_ms *= 2;
    return timeout_ms < max_ms ? timeout_ms : max_ms;
}

/* raft drops a configuration change while another one or a leadership transfer is in progress. So higher ordinals go
 * first, and a leader that is scaled down first transfers the leadership. */

/* With OrderedReady, the pod of a lower ordinal terminates only after ours. */
bool removal_awaits_leader(const struct leave_facts *facts)
{
    const struct cluster_facts *cluster = &facts->cluster;
    const struct member_owners owners = cluster_member_owners(cluster);
    const struct member *leader = member_list_find(&cluster->view->list, cluster->leader);

    return leader != NULL && !member_id_equals(leader->id, cluster->ours) && cluster->set != NULL &&
           !cluster->set->is_ordered && member_owner_is_scaled_down(&owners, leader, NULL);
}

static int64_t count_members_ahead(const struct leave_facts *leave)
{
    const struct cluster_facts *cluster = &leave->cluster;
    const struct member_owners owners = cluster_member_owners(cluster);
    int64_t ahead = 0;

    for (size_t i = 0; i < cluster->view->list.count; i++) {
        const struct member *member = &cluster->view->list.members[i];
        int64_t ordinal = -1;
        if (member_id_equals(member->id, cluster->ours) || !member_owner_is_scaled_down(&owners, member, &ordinal))
            continue;
        if (ordinal > leave->ordinal || (member_id_equals(member->id, cluster->leader) && removal_awaits_leader(leave)))
            ahead++;
    }
    return ahead;
}

/* etcd would accept all these removals, because it counts a drained or stalled member as active. */
bool removal_must_not_overtake(const struct cluster_facts *cluster, struct member_id voter, int64_t its_ordinal)
{
    const struct member_owners owners = cluster_member_owners(cluster);
    const struct quorum_health health = cluster_lasting_health(cluster);
    size_t ahead = 0, remaining = 0, healthy = 0;

    for (size_t i = 0; i < cluster->view->list.count; i++) {
        const struct member *member = &cluster->view->list.members[i];
        int64_t ordinal = -1;
        if (member_id_equals(member->id, voter) || member->is_learner)
            continue;
        if (health.is_healthy[i] && member_owner_is_scaled_down(&owners, member, &ordinal) && ordinal > its_ordinal) {
            ahead++;
        } else {
            remaining++;
            healthy += health.is_healthy[i] ? 1 : 0;
        }
    }
    /* With OrderedReady, the pods of a scale-down terminate one at a time. */
    return ahead > 0 && !cluster->set->is_ordered && remaining > 0 && healthy < quorum_size(remaining);
}

static bool costs_a_vote(const struct cluster_facts *cluster)
{
    const struct member *ours = member_list_find(&cluster->view->list, cluster->ours);
    const struct quorum_health health = cluster_lasting_health(cluster);

    return ours != NULL && !ours->is_learner && health.is_healthy[ours - cluster->view->list.members];
}

/* A member ahead may be dead, or its agent stuck. Each gets one election timeout, so that those behind it still go one
 * after the other. */
bool removal_awaits_turn(const struct leave_facts *facts, int64_t waited_ms)
{
    if (!cluster_has_member_list(&facts->cluster) || facts->asked == LEAVE_ASKED_ADMIN || facts->is_deadline_over)
        return false;
    if (costs_a_vote(&facts->cluster) &&
        removal_must_not_overtake(&facts->cluster, facts->cluster.ours, facts->ordinal))
        return true;
    return waited_ms < count_members_ahead(facts) * election_timeout_or_default_ms(facts->election_timeout_ms);
}

/* Only in a terminating pod does nothing restart etcd, or report its exit as a crash. A leader is spared, because the
 * others may still need it to learn that the removal is committed. */
bool removal_kills_etcd(const struct leave_facts *facts)
{
    return facts->asked == LEAVE_ASKED_HOOK && facts->pod_is_deleted == TRI_YES &&
           member_id_is_known(facts->cluster.leader) && !member_id_equals(facts->cluster.leader, facts->cluster.ours);
}

/* False for the member of another set, which may be leaving too. */
static bool is_wanted(const struct cluster_facts *cluster, struct member_id id)
{
    for (size_t i = 0; i < cluster->record->slot_count; i++) {
        const struct record_slot *slot = &cluster->record->slots[i];
        if (member_id_equals(slot->id, id))
            return stateful_set_excludes(cluster->set, stateful_set_ordinal(cluster->set->name, slot->name)) == TRI_NO;
    }
    return false;
}

/* It must have answered us: an etcd that is stopping still has traffic, and so counts as healthy. */
static bool serves(const struct cluster_facts *cluster, size_t index)
{
    return cluster->health.is_healthy[index] &&
           member_signs_in_view(cluster->view, cluster->view->list.members[index].id).response == RESPONSE_SERVES;
}

static bool awaits_streams(const struct cluster_facts *cluster)
{
    const struct endpoint_view *own = cluster_view_find_endpoint(cluster->view, cluster->cluster, cluster->ours);

    return own != NULL && etcd_has(version_parse(own->version), ETCD_AWAITS_STREAMS);
}

/* The pods of members that lose an ephemeral volume may all be terminating, so only a scale-down has an order. */
static bool is_first_of_scale_down(const struct leave_facts *facts)
{
    const struct cluster_facts *cluster = &facts->cluster;

    return cluster->record != NULL && cluster->record->state == RECORD_CLUSTER && cluster->set != NULL &&
           stateful_set_excludes(cluster->set, facts->ordinal) == TRI_YES && count_members_ahead(facts) == 0;
}

bool removal_drains_etcd(const struct leave_facts *facts)
{
    enum { STAYING_MIN = 3 }; /* with fewer, one failure would block the removal until the drained etcd exits */
    const struct cluster_facts *cluster = &facts->cluster;
    size_t staying = 0;

    if (!removal_kills_etcd(facts) || facts->is_deadline_over || !cluster_has_member_list(cluster) ||
        !is_first_of_scale_down(facts) || !awaits_streams(cluster))
        return false;
    /* etcd closes its listeners one after the other. On an open one, it would hide the drain from the other agents. */
    if (!facts->has_one_client_listener)
        return false;
    for (size_t i = 0; i < cluster->view->list.count; i++) {
        const struct member *member = &cluster->view->list.members[i];
        if (member->is_learner)
            continue;
        if (!serves(cluster, i))
            return false;
        staying += is_wanted(cluster, member->id) ? 1 : 0;
    }
    return staying >= STAYING_MIN && staying >= quorum_size(member_list_voter_count(&cluster->view->list));
}

/* J1 to J4: the data directory holds a WAL that names its cluster and member. */
#include "join_rows.h"

/* True if ours is the only member in our data. An etcd that starts on it leads at once, and commits writes alone. */
static bool join_would_lead_alone(const struct join_facts *facts)
{
    return facts->wal.state == WAL_IDS && facts->database.member_count == 1 &&
           member_id_equals(facts->database.known[0], facts->wal.member);
}

static bool was_known(const struct database_facts *database, struct member_id id)
{
    for (size_t i = 0; i < database->known_count; i++)
        if (member_id_equals(database->known[i], id))
            return true;
    return false;
}

/* Detects a volume restored from a backup of the time when its member was alone. Its etcd would accept writes
 * immediately, in a cluster that excludes the members with newer data. */
static bool record_knows_more(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;
    const struct record_slot *slot;
    size_t at = 0;

    if (!join_would_lead_alone(facts) || record == NULL || record->state != RECORD_CLUSTER ||
        !cluster_id_equals(record->cluster, facts->wal.cluster))
        return false;
    while ((slot = set_record_next_holder(record, facts->settings.slot_name, &facts->file_permits, &at)) != NULL)
        if (member_id_is_known(slot->id) && !was_known(&facts->database, slot->id))
            return true;
    return false;
}

bool join_rollback_is_about(const struct rollback *rollback, struct cluster_id cluster, struct member_id member)
{
    return cluster_id_equals(rollback->cluster, cluster) && member_id_equals(rollback->member, member);
}

static bool has_rollback_mark(const struct join_facts *facts)
{
    return join_rollback_is_about(&facts->volume.rollback, facts->wal.cluster, facts->wal.member);
}

static bool mark_forbids_start(const struct join_facts *facts)
{
    return has_rollback_mark(facts) && facts->volume.rollback.forbids_start;
}

/* J1, J2: no linearizable list is available. A start waits only on earlier evidence against this data or its peers,
 * because otherwise a full outage would never end. */
static struct join_decision start_without_list(const struct join_facts *facts)
{
    if (join_data_is_stale(facts))
        return join_about_data(facts, join_wait(REASON_DEAD_DATA_WAITS, JOIN_AGAIN_MS));
    if (join_copy_responds(facts))
        return join_about_data(facts, join_refuse(REASON_COPY_LIVES));
    /* No permit ends this wait: stopped copies look like an outage, and would replicate to us when they return. */
    if (mark_forbids_start(facts) || facts->rollback.forbids_start)
        return join_about_data(facts, join_wait(REASON_CLUSTER_IS_OLDER, JOIN_AGAIN_MS));
    if (record_knows_more(facts) && !facts->is_start_permitted)
        return join_about_data(facts, join_wait(REASON_OLDER_THAN_RECORD, JOIN_AGAIN_MS));
    return join_about_data(facts, join_act(JOIN_START, REASON_START_UNSEEN));
}

bool join_cluster_is_older(const struct join_facts *facts)
{
    return cluster_view_is_older(facts->view, facts->database.applied_index);
}

bool join_data_is_stale(const struct join_facts *facts)
{
    return cluster_id_equals(facts->volume.left.cluster, facts->wal.cluster) &&
           member_id_equals(facts->volume.left.member, facts->wal.member);
}

/* etcd may list its members to an agent that it denies the status. */
static struct join_decision wait_for_raft_index(const struct join_facts *facts)
{
    return facts->view->access != REASON_UNKNOWN ? join_wait(facts->view->access, JOIN_AGAIN_MS)
                                                 : join_wait(REASON_FACTS_INCOMPLETE, JOIN_AGAIN_SOON_MS);
}

/* J4, and the part of G2 that needs the member list. */
static struct join_decision handle_removed(const struct join_facts *facts)
{
    if (join_cluster_is_older(facts) || has_rollback_mark(facts))
        return join_about_data(facts, join_wait(REASON_CLUSTER_IS_OLDER, JOIN_AGAIN_MS));
    if (!join_data_is_stale(facts) && cluster_view_may_be_older(facts->view, facts->database.applied_index))
        return join_about_data(facts, wait_for_raft_index(facts));
    if (!join_data_is_stale(facts))
        return join_about_data(facts, join_act(JOIN_MARK_LEFT, REASON_MARK_LEFT));
    if (facts->settings.rejoin == REJOIN_NEVER)
        return join_about_data(facts, join_act(JOIN_HOLD_REMOVED, REASON_REJOIN_NEVER));
    if (facts->settings.stale_data != DATA_POLICY_ACT)
        return join_about_data(facts, join_suggest_permit(join_refuse(REASON_STALE_REFUSED), PERMIT_ARCHIVE,
                                                          facts->wal.member.value, NULL));
    return join_archive_or_refuse(facts, REASON_ARCHIVE_STALE);
}

/* Another member responds at our member's listed client URL, so ours does not run there. */
static bool another_responds_there(const struct join_facts *facts, const struct member *ours)
{
    for (size_t i = 0; i < facts->view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &facts->view->endpoints[i];
        if (member_id_is_known(endpoint->member) && !member_id_equals(endpoint->member, ours->id) &&
            cluster_id_equals(endpoint->cluster, facts->wal.cluster) &&
            url_list_contains(&ours->client_urls, endpoint->address))
            return true;
    }
    return false;
}

/* The member has one of our peer URLs and was seen on no other host. Our etcd is down: no local response is ours. */
static bool holds_our_url(const struct join_facts *facts, const struct member *member)
{
    const struct endpoint_view *answer = cluster_view_find_endpoint(facts->view, facts->wal.cluster, member->id);

    return url_list_overlaps(&member->peer_urls, &facts->settings.peer_urls) &&
           (answer == NULL || join_is_on_our_host(facts, answer->address));
}

/* J3. A permit start= only settles which slot this volume belongs to. No permit overrides a running copy, or an entry
 * at another address: two etcds with one ID corrupt each other. */
static struct join_decision start_listed(const struct join_facts *facts, const struct member *ours)
{
    const struct member_list *list = &facts->view->list;
    struct join_decision objection;
    bool is_elsewhere = facts->settings.peer_urls.count > 0 && !join_is_here(facts, ours);

    if (join_copy_responds(facts))
        return join_about_data(facts, join_refuse(REASON_COPY_LIVES));
    if (is_elsewhere && facts->volume.is_of_other_slot == TRI_YES && !another_responds_there(facts, ours))
        return join_about_data(facts, join_refuse(REASON_ENTRY_ELSEWHERE));
    if (facts->our_id_has_traffic)
        return join_about_data(facts, join_refuse(REASON_COPY_CONNECTED));
    /* Volumes restored from a backup have formed a quorum. If the terms of both logs match, Raft would append after our
     * last entry, and this member would serve different keys than the rest. Their writes soon hide that, so no other
     * wait comes first. */
    if (join_cluster_is_older(facts) || mark_forbids_start(facts))
        return join_about_data(facts, join_wait(REASON_CLUSTER_IS_OLDER, JOIN_AGAIN_MS));
    /* The peer connection gauge can leak. After this wait, the leader's traffic counter decides. */
    if (facts->our_connectivity == CONNECTIVITY_CONNECTED && facts->polled_for_ms < JOIN_POLL_WINDOW_MS)
        return join_about_data(facts, join_wait(REASON_COPY_CONNECTED_WAIT, JOIN_AGAIN_SOON_MS));
    for (size_t i = 0; i < list->count; i++)
        if (!member_id_equals(list->members[i].id, ours->id) && holds_our_url(facts, &list->members[i]))
            return join_about(join_refuse(REASON_URL_HELD_BY_OTHER), list->members[i].id, facts->wal.cluster);
    /* A voter updates its own entry once its new address accepts connections (url_decision.h). etcd's member update
     * drops the learner flag (fixed only in 3.5.31 and 3.6.12), so a learner is removed and rejoins. That its
     * listed URL resolves to us is not enough, because the voters may be unable to resolve it. */
    if (ours->is_learner && facts->settings.peer_urls.count > 0 &&
        !url_list_overlaps(&ours->peer_urls, &facts->settings.peer_urls))
        return join_about_data(facts, join_act(JOIN_REMOVE, REASON_LEARNER_URLS_CHANGED));
    /* The others have a quorum without us, and this data knows none of them. */
    if (join_would_lead_alone(facts) && member_list_voter_count(list) > 2)
        return join_about_data(facts, join_act(JOIN_REMOVE, REASON_OLDER_THAN_CLUSTER));
    return join_object_to_start(facts, &objection) ? objection
                                                   : join_about_data(facts, join_act(JOIN_START, REASON_START_LISTED));
}

struct join_decision join_with_ids(const struct join_facts *facts)
{
    const struct member *ours;

    /* Another cluster's member list says nothing about our IDs (the guards only let it pass as a stray endpoint). */
    if (!join_has_list_of(facts, facts->wal.cluster))
        return start_without_list(facts);
    ours = member_list_find(&facts->view->list, facts->wal.member);
    return ours == NULL ? handle_removed(facts) : start_listed(facts, ours);
}

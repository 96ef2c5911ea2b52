/* J9 to J15: the data directory is empty. Our member list entry was added for this volume or for a previous one. */
#include <string.h>

#include "join_rows.h"
#include "usher/cluster/quorum.h"
#include "usher/cluster/record_restore.h"

static struct our_entry entry_of(const struct join_facts *facts, const struct member *member, bool is_in_record)
{
    return (struct our_entry){
        .state = member_is_started(member) ? OUR_ENTRY_STARTED : OUR_ENTRY_NOT_STARTED,
        .member = member,
        .is_in_record = is_in_record,
        .is_in_join_record = member_id_equals(facts->volume.join_record.member, member->id) &&
                             !cluster_id_differs(facts->volume.join_record.cluster, facts->view->cluster) &&
                             join_is_here(facts, member),
    };
}

/* Returns an unstarted entry of this volume with our old peer URL. It blocks other learners, and only we remove it. */
static const struct member *outdated_entry(const struct join_facts *facts)
{
    const struct member *given = member_list_find(&facts->view->list, facts->volume.join_record.member);
    bool is_ours = given != NULL && !cluster_id_differs(facts->volume.join_record.cluster, facts->view->cluster);

    return is_ours && !member_is_started(given) && !join_is_here(facts, given) ? given : NULL;
}

static bool responds_elsewhere(const struct join_facts *facts, const struct member *member)
{
    return cluster_view_find_endpoint(facts->view, facts->view->cluster, member->id) != NULL;
}

/* The record assigns that member to another slot, which may only be restarting. */
static bool is_of_another_slot(const struct join_facts *facts, const struct member *member)
{
    const struct set_record *record = facts->record;
    bool is_ours = record != NULL && member_id_equals(set_record_slot(record, facts->settings.slot_name), member->id);

    return record != NULL && record->state == RECORD_CLUSTER && !is_ours && set_record_has_id(record, member->id);
}

/* Counts the members with our peer URL. A different spelling counts only if that member does not respond and is not
 * recorded for another slot: a stale name may still resolve to our address. */
static size_t find_at_our_url(const struct join_facts *facts, const struct member **out_first)
{
    const struct member_list *list = &facts->view->list;
    size_t count = 0;

    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        bool is_same = url_list_overlaps(&member->peer_urls, &facts->settings.peer_urls);
        if (!is_same &&
            (!join_is_here(facts, member) || responds_elsewhere(facts, member) || is_of_another_slot(facts, member)))
            continue;
        if (count++ == 0)
            *out_first = member;
    }
    return count;
}

/* Machines may all be named `default`. The record's slot of that name then holds the last writer, which says nothing
 * about us while that member is down. In Kubernetes, the pod names of a set are unique. */
static bool name_is_shared(const struct join_facts *facts, const struct member *member, const struct member *by_url)
{
    const struct member_list *list = &facts->view->list;

    for (size_t i = 0; !facts->has_api && i < list->count; i++)
        if (&list->members[i] != member && &list->members[i] != by_url && member_is_started(&list->members[i]) &&
            strcmp(list->members[i].name, facts->settings.slot_name) == 0)
            return !responds_elsewhere(facts, member);
    return false;
}

/* A site that returns to the cluster that it once left finds its old members there. Its record no longer has their IDs,
 * but it has the request to join that cluster. */
static bool was_left_behind(const struct join_facts *facts, const struct member *member)
{
    const struct set_record *record = facts->record;
    const char *slot = facts->settings.slot_name;

    return record != NULL && record->state == RECORD_CLUSTER &&
           cluster_id_equals(record->cluster, facts->view->cluster) &&
           cluster_id_equals(restore_request_joined_cluster(&record->restore), record->cluster) &&
           !member_id_is_known(set_record_slot(record, slot)) && !set_record_has_id(record, member->id) &&
           strcmp(member->name, facts->settings.name) == 0;
}

struct our_entry our_entry_find(const struct join_facts *facts)
{
    const struct member *by_url = NULL, *by_record = NULL, *outdated;
    const struct member_list *list;

    if (join_cluster_state(facts) != LIVE_REACHABLE)
        return (struct our_entry){.state = OUR_ENTRY_UNKNOWN};
    list = &facts->view->list;
    if (facts->record != NULL && facts->record->state != RECORD_UNREADABLE &&
        !cluster_id_differs(facts->record->cluster, facts->view->cluster))
        by_record = member_list_find(list, set_record_slot(facts->record, facts->settings.slot_name));
    if (facts->wal.state == WAL_IDS) {
        const struct member *ours = member_list_find(list, facts->wal.member);
        return ours == NULL ? (struct our_entry){.state = OUR_ENTRY_ABSENT} : entry_of(facts, ours, ours == by_record);
    }
    outdated = outdated_entry(facts);
    if (outdated != NULL)
        return entry_of(facts, outdated, outdated == by_record);
    if (find_at_our_url(facts, &by_url) > 1)
        return (struct our_entry){.state = OUR_ENTRY_AMBIGUOUS};
    if (by_record != NULL && by_url != by_record && name_is_shared(facts, by_record, by_url))
        by_record = NULL;
    if (by_url != NULL && by_record != NULL && by_url != by_record && responds_elsewhere(facts, by_record))
        by_record = NULL; /* another machine has our name */
    if (by_url != NULL && by_record != NULL && by_url != by_record)
        return (struct our_entry){.state = OUR_ENTRY_AMBIGUOUS};
    if (by_url != NULL)
        return entry_of(facts, by_url, by_url == by_record || was_left_behind(facts, by_url));
    if (by_record != NULL)
        return entry_of(facts, by_record, true);
    return (struct our_entry){.state = OUR_ENTRY_ABSENT};
}

/* J10, and the second half of J11 and J13. */
static struct join_decision add(const struct join_facts *facts)
{
    struct join_decision objection;

    if (join_object_to_add(facts, &objection))
        return objection;
    return join_about_member(facts, NULL,
                             join_act(JOIN_ADD, join_adds_a_voter(facts) ? REASON_ADD_VOTER : REASON_ADD_LEARNER));
}

/* The member is down or never ran. A quorum served the linearizable read without it, so its removal is safe. */
static struct join_decision remove_entry(const struct join_facts *facts, const struct member *member,
                                         enum reason reason)
{
    struct join_decision objection;

    /* Otherwise the cluster would lose a voter and get no replacement. */
    if (reason == REASON_REPLACE_LOST && join_object_to_etcd(facts, &objection))
        return objection;
    return join_about_member(facts, member, join_act(JOIN_REMOVE, reason));
}

/* J9, J11. */
static struct join_decision with_unstarted(const struct join_facts *facts, const struct our_entry *entry)
{
    const struct member *member = entry->member;
    struct join_decision objection;

    if (responds_elsewhere(facts, member))
        return join_about_member(facts, member, join_refuse(REASON_LIVE_TWIN));
    /* The entry would block other joins for as long as the name is wrong. */
    if (entry->is_in_join_record && join_own_url_is_held(facts, &objection))
        return remove_entry(facts, member, REASON_OWN_URL_HELD);
    if (entry->is_in_join_record)
        return join_about_member(facts, member, join_act(JOIN_START_JOINING, REASON_START_JOINING));
    return remove_entry(facts, member, REASON_REPLACE_UNSTARTED);
}

/* Suggest a permit that removes the member only if it is known to be down, never if its state is unknown. */
static struct join_decision refuse_to_replace(const struct join_facts *facts, const struct our_entry *entry,
                                              enum reason reason)
{
    struct join_decision decision = join_refuse(reason);

    if (facts->our_connectivity == CONNECTIVITY_DISCONNECTED && !is_of_another_slot(facts, entry->member))
        decision = join_suggest_permit(decision, PERMIT_REPLACE, entry->member->id.value, NULL);
    return join_about_member(facts, entry->member, decision);
}

/* Two machines may share a name through a copied setting, and the other may only be restarting. In Kubernetes names are
 * unique. An agent that has the member's address is its successor, and need not wait either. */
static int64_t time_to_restart_ms(const struct join_facts *facts, const struct our_entry *entry)
{
    bool is_elsewhere = !facts->has_api && !join_is_here(facts, entry->member);
    return is_elsewhere && entry->is_in_record && facts->settings.lost_data == DATA_POLICY_ACT ? JOIN_MACHINE_GONE_MS
                                                                                               : 0;
}

/* J12 to J14. The member is proven dead if no endpoint responds with its ID, a quorum of voters shows it as
 * disconnected, and the record assigns it to our slot. A lack of responses alone is never proof. */
static struct join_decision with_started(const struct join_facts *facts, const struct our_entry *entry)
{
    const struct member *member = entry->member;
    bool is_proven = facts->our_connectivity == CONNECTIVITY_DISCONNECTED && entry->is_in_record;
    int64_t restart_ms = time_to_restart_ms(facts, entry);

    if (responds_elsewhere(facts, member))
        return join_about_member(facts, member, join_refuse(REASON_LIVE_TWIN));
    if (facts->polled_for_ms < restart_ms)
        return join_about_member(facts, member, join_wait(REASON_LOST_ELSEWHERE_WAIT, JOIN_AGAIN_MS));
    if (is_proven && facts->settings.lost_data == DATA_POLICY_ACT)
        return remove_entry(facts, member, REASON_REPLACE_LOST);
    if (!is_proven && facts->polled_for_ms < restart_ms + JOIN_POLL_WINDOW_MS)
        return join_about_member(facts, member, join_wait(REASON_LOST_UNPROVEN_WAIT, JOIN_AGAIN_SOON_MS));
    return refuse_to_replace(facts, entry,
                             facts->settings.lost_data == DATA_POLICY_ACT ? REASON_LOST_UNPROVEN : REASON_LOST_REFUSED);
}

/* J9 when the quorum needs our start: a second voter was added manually to a single member, as in etcd's guide. That
 * member's log has every committed entry, so it proves that ours never ran. In a larger cluster no one member can. */
static const struct member *awaited_entry(const struct join_facts *facts)
{
    const struct member_list *list = &facts->view->list;
    const struct member *other = member_list_find(list, facts->view->list_from), *ours = NULL;

    if (!facts->has_own_list || facts->volume.is_readable != TRI_YES || list->count != 2 ||
        find_at_our_url(facts, &ours) != 1 || other == NULL || ours == other || ours->is_learner || other->is_learner)
        return NULL;
    return !member_is_started(ours) && member_is_started(other) && !responds_elsewhere(facts, ours) ? ours : NULL;
}

static struct join_decision start_awaited(const struct join_facts *facts, const struct member *awaited)
{
    struct join_decision objection;

    if (join_object_to_versions(facts, &objection) || join_own_url_is_held(facts, &objection))
        return objection;
    /* A cloned machine has the same URL, and two etcds with one ID corrupt the other member's data. That member dials
     * its second voter continuously, so wait for its connection. */
    if (facts->is_dialed == TRI_NO && facts->polled_for_ms < JOIN_DIAL_WAIT_MS)
        return join_about_member(facts, awaited, join_wait(REASON_NOBODY_CALLS, JOIN_AGAIN_SOON_MS));
    return join_about_member(facts, awaited, join_act(JOIN_START_JOINING, REASON_START_AWAITED));
}

/* Uses a responding member's list or, without one, the record if it names all members. This result makes an operator
 * give up data, so it is false if any listed learner may be a voter that could restore the quorum. */
static bool too_many_are_lost(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;
    const struct cluster_view *view = facts->view;
    struct member_id voters[SLOTS_MAX + MEMBERS_MAX];
    size_t count = 0, lost;

    for (size_t i = 0; facts->has_own_list && i < view->list.count; i++) {
        if (cluster_view_may_vote(view, view->cluster, &view->list.members[i]))
            return false;
        if (!view->list.members[i].is_learner)
            voters[count++] = view->list.members[i].id;
    }
    for (size_t i = 0; !facts->has_own_list && record != NULL && set_record_names_all(record) && i < record->slot_count;
         i++)
        if (member_id_is_known(record->slots[i].id) && !record->slots[i].has_left)
            voters[count++] = record->slots[i].id;
    return quorum_is_lost(facts->record, facts->settings.slot_name, voters, count, &lost);
}

/* J15. An endpoint that rejects us (TLS, authentication, a web server) or could not be queried (DNS is down) says
 * nothing about the quorum. Report that cause instead. */
static struct join_decision without_quorum(const struct join_facts *facts)
{
    bool some_refuse = false, some_respond = false;
    enum reason reason;

    for (size_t i = 0; i < facts->view->endpoint_count; i++) {
        enum endpoint_state state = facts->view->endpoints[i].state;
        some_refuse |= state == ENDPOINT_REFUSES;
        some_respond |= state != ENDPOINT_REFUSES && state != ENDPOINT_UNREACHABLE && state != ENDPOINT_UNKNOWN;
    }
    if (some_respond)
        reason = too_many_are_lost(facts) ? REASON_QUORUM_LOST : REASON_NO_QUORUM_WAIT;
    else if (facts->view->access != REASON_UNKNOWN)
        reason = facts->view->access;
    else
        reason = some_refuse ? REASON_SOMETHING_ANSWERS : REASON_ENDPOINTS_UNKNOWN;
    return join_about_member(facts, NULL, join_wait(reason, JOIN_AGAIN_MS));
}

/* If our etcd version may not join, keep a previous member, but remove our new entry, which blocks other joins. */
static bool object_to_versions(const struct join_facts *facts, const struct our_entry *entry, struct join_decision *out)
{
    if (!join_object_to_versions(facts, out))
        return false;
    if (out->action == JOIN_REFUSE && entry->state == OUR_ENTRY_NOT_STARTED && entry->is_in_join_record &&
        !responds_elsewhere(facts, entry->member))
        *out = remove_entry(facts, entry->member, REASON_VERSION_TAKEN_BACK);
    return true;
}

/* A restore empties the record's slots; its request still lists them. */
static bool is_part_of_restore(const struct join_facts *facts)
{
    return set_record_restore_phase(facts->record) != RESTORE_PHASE_NONE &&
           restore_request_find(&facts->record->restore, facts->settings.slot_name) != NULL;
}

/* Detects a record that two sets share through a copied setting or manifest: its slots and cluster are the other set's.
 * --endpoints may name members that have left, so a recorded slot may still rejoin at its own member's address. */
static bool record_is_of_another_set(const struct join_facts *facts, const struct our_entry *entry)
{
    const struct cluster_view *view = facts->view;
    bool is_ours =
        entry->member == NULL || facts->has_api ? join_record_knows_our_set(facts) : join_is_here(facts, entry->member);
    size_t given = 0;

    if (is_ours || entry->is_in_join_record || cluster_id_is_known(facts->settings.expected_cluster) ||
        cluster_id_equals(facts->volume.cluster, view->cluster) || is_part_of_restore(facts))
        return false;
    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (endpoint->is_remembered)
            continue;
        given++;
        if (cluster_id_equals(endpoint->cluster, view->cluster) ||
            member_list_find_by_client_url(&view->list, endpoint->address) != NULL)
            return false;
    }
    return given > 0;
}

struct join_decision join_without_data(const struct join_facts *facts)
{
    const struct member *awaited;
    struct join_decision objection;
    struct our_entry entry;

    switch (join_cluster_state(facts)) {
    case LIVE_UNREACHABLE: return bootstrap_decide(facts); /* J16 */
    case LIVE_NO_QUORUM:
        awaited = awaited_entry(facts);
        return awaited != NULL ? start_awaited(facts, awaited) : without_quorum(facts);
    case LIVE_REACHABLE: break;
    case LIVE_UNKNOWN: return join_wait(REASON_FACTS_INCOMPLETE, JOIN_AGAIN_SOON_MS);
    }
    entry = our_entry_find(facts);
    if (record_is_of_another_set(facts, &entry))
        return join_about_member(facts, entry.member, join_wait(REASON_RECORD_OF_ANOTHER, JOIN_AGAIN_MS));
    if (object_to_versions(facts, &entry, &objection))
        return objection;
    switch (entry.state) {
    case OUR_ENTRY_ABSENT: return add(facts);
    case OUR_ENTRY_NOT_STARTED: return with_unstarted(facts, &entry);
    case OUR_ENTRY_STARTED: return with_started(facts, &entry);
    case OUR_ENTRY_AMBIGUOUS: return join_about_member(facts, NULL, join_refuse(REASON_TWO_ENTRIES));
    case OUR_ENTRY_UNKNOWN: break;
    }
    return join_wait(REASON_FACTS_INCOMPLETE, JOIN_AGAIN_SOON_MS);
}

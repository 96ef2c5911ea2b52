/* Helpers for the rows of the join table: constructors for decisions, and predicates that several rows share. */
#include <string.h>

#include "join_rows.h"
#include "usher/member/tasks/rules/member_owner.h"

struct join_decision join_act(enum join_action action, enum reason reason)
{
    return (struct join_decision){.action = action, .reason = reason};
}

struct join_decision join_wait(enum reason reason, int64_t again_in_ms)
{
    return (struct join_decision){.action = JOIN_WAIT, .reason = reason, .again_in_ms = again_in_ms};
}

struct join_decision join_refuse(enum reason reason) { return join_act(JOIN_REFUSE, reason); }

struct join_decision join_suggest_permit(struct join_decision decision, enum permit_kind kind, uint64_t id,
                                         const char *name)
{
    decision.would_help.kind = kind;
    decision.would_help.id = id;
    if (name != NULL) {
        size_t length = strnlen(name, sizeof decision.would_help.name - 1);
        memcpy(decision.would_help.name, name, length);
        decision.would_help.name[length] = '\0';
    }
    return decision;
}

struct join_decision join_about(struct join_decision decision, struct member_id target, struct cluster_id cluster)
{
    decision.target = target;
    decision.cluster = cluster;
    return decision;
}

struct join_decision join_about_data(const struct join_facts *facts, struct join_decision decision)
{
    return join_about(decision, facts->wal.member, facts->wal.cluster);
}

struct join_decision join_about_member(const struct join_facts *facts, const struct member *member,
                                       struct join_decision decision)
{
    return join_about(decision, member == NULL ? (struct member_id){0} : member->id, facts->view->cluster);
}

bool join_has_list_of(const struct join_facts *facts, struct cluster_id cluster)
{
    return join_cluster_state(facts) == LIVE_REACHABLE && cluster_id_equals(facts->view->cluster, cluster);
}

struct cluster_id join_known_cluster(const struct join_facts *facts)
{
    if (cluster_id_is_known(facts->settings.expected_cluster))
        return facts->settings.expected_cluster;
    if (facts->record != NULL && facts->record->state == RECORD_CLUSTER)
        return facts->record->cluster;
    return (struct cluster_id){0};
}

/* Returns true if one of our peer URLs has the same host as `url`. */
bool join_is_on_our_host(const struct join_facts *facts, const char *url)
{
    for (size_t i = 0; i < facts->settings.peer_urls.count; i++)
        if (url_has_host_of(facts->settings.peer_urls.url[i], url))
            return true;
    return false;
}

bool join_record_knows_our_set(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;
    const struct stateful_set_facts set = stateful_set_named(facts->settings.slot_name);
    bool names_others = false;

    if (!facts->has_api)
        return record != NULL && member_id_is_known(set_record_slot(record, facts->settings.slot_name));
    for (size_t i = 0; record != NULL && record->state == RECORD_CLUSTER && i < record->slot_count; i++) {
        if (!member_id_is_known(record->slots[i].id))
            continue;
        if (stateful_set_ordinal(set.name, record->slots[i].name) >= 0)
            return true;
        names_others = true;
    }
    return !names_others;
}

/* The host differs from that of our peer URL at most in the pod's ordinal. */
static bool is_named_like_us(const struct join_facts *facts, const char *url)
{
    const struct stateful_set_facts set = stateful_set_named(facts->settings.slot_name);
    char ours[URL_BYTES], theirs[URL_BYTES];
    size_t pod_length;

    (void)url_span_copy(url_split(facts->settings.peer_urls.url[0]).host, ours, sizeof ours);
    (void)url_span_copy(url_split(url).host, theirs, sizeof theirs);
    pod_length = strcspn(theirs, ".");
    if (strcmp(ours + strcspn(ours, "."), theirs + pod_length) != 0)
        return false;
    theirs[pod_length] = '\0';
    return stateful_set_ordinal(set.name, theirs) >= 0;
}

/* Counts the record's client URLs that lead to other slots of this set, by their names or by --endpoints. */
static size_t count_set_addresses(const struct join_facts *facts)
{
    size_t count = 0;

    for (size_t i = 0; i < facts->record->endpoint_count; i++) {
        const char *url = facts->record->endpoints[i];
        bool is_of_set = is_named_like_us(facts, url);
        for (size_t k = 0; facts->view != NULL && k < facts->view->endpoint_count; k++)
            is_of_set |= !facts->view->endpoints[k].is_remembered && url_equals(facts->view->endpoints[k].address, url);
        count += is_of_set && !join_is_on_our_host(facts, url) ? 1 : 0;
    }
    return count;
}

bool join_set_has_no_data(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;
    size_t at = 0, without_data = 0;

    if (record == NULL || record->state != RECORD_CLUSTER || facts->wal.state != WAL_NONE ||
        set_record_next_holder(record, facts->settings.slot_name, &facts->file_permits, &at) != NULL)
        return false;
    for (size_t i = 0; i < record->slot_count; i++)
        if (!record->slots[i].has_left && member_id_is_known(record->slots[i].id) &&
            strcmp(record->slots[i].name, facts->settings.slot_name) != 0)
            without_data++;
    /* A member without a slot may be one of ours that could not write the record. */
    return !record->has_others || count_set_addresses(facts) <= without_data;
}

bool join_may_forget(const struct join_facts *facts)
{
    return join_set_has_no_data(facts) && !facts->record->has_others;
}

bool join_is_here(const struct join_facts *facts, const struct member *member)
{
    bool is_here = url_list_overlaps(&member->peer_urls, &facts->settings.peer_urls);

    for (size_t i = 0; !is_here && i < facts->here.count; i++)
        is_here = member_id_equals(facts->here.ids[i], member->id);
    return is_here;
}

bool join_copy_responds(const struct join_facts *facts)
{
    return cluster_view_find_endpoint(facts->view, facts->wal.cluster, facts->wal.member) != NULL;
}

enum live_cluster join_cluster_state(const struct join_facts *facts)
{
    return facts->view == NULL ? LIVE_UNKNOWN : facts->view->live;
}

int64_t join_expected_db_bytes(const struct cluster_view *view)
{
    int64_t largest_bytes = -1;

    for (size_t i = 0; view != NULL && i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (endpoint->db_size_bytes >= 0 && member_id_equals(endpoint->member, endpoint->leader))
            return endpoint->db_size_bytes;
        if (endpoint->db_size_bytes > largest_bytes)
            largest_bytes = endpoint->db_size_bytes;
    }
    return largest_bytes;
}

struct join_decision join_archive_or_refuse(const struct join_facts *facts, enum reason reason)
{
    /* Data without an ID is named by the slot. */
    const char *slot = facts->wal.state == WAL_IDS ? NULL : facts->settings.slot_name;
    int64_t needed_bytes = join_expected_db_bytes(facts->view);
    struct join_decision decision = join_act(JOIN_ARCHIVE, reason);

    if (facts->free_bytes >= 0 && needed_bytes >= 0 && facts->free_bytes < needed_bytes)
        decision =
            join_suggest_permit(join_refuse(REASON_NO_SPACE_TO_ARCHIVE), PERMIT_DROP, facts->wal.member.value, slot);
    return join_about_data(facts, decision);
}

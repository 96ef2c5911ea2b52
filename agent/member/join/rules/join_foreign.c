/* G4, G6, and the stray endpoints of G5: which cluster do the data and the responses belong to? A linearizable list
 * from the data's own cluster overrides the set record. No suggested permit archives data that a quorum may need. */
#include <string.h>

#include "join_rows.h"
#include "usher/cluster/record_owner.h"

/* The member's state according to a quorum of the data's own cluster. */
enum listing {
    LISTING_UNKNOWN = 0, /* no such list was read, or the data has no IDs */
    LISTING_REMOVED,
    LISTING_ELSEWHERE, /* listed, at other addresses than ours */
    LISTING_HERE,
};

static enum listing listing_of(const struct join_facts *facts)
{
    const struct member *ours;

    if (facts->wal.state != WAL_IDS || !join_has_list_of(facts, facts->wal.cluster))
        return LISTING_UNKNOWN;
    ours = member_list_find(&facts->view->list, facts->wal.member);
    if (ours == NULL)
        return LISTING_REMOVED;
    return join_is_here(facts, ours) ? LISTING_HERE : LISTING_ELSEWHERE;
}

/* Returns why we may not start this data, or REASON_UNKNOWN. A member that its own quorum lists at our address is not
 * foreign, whatever was written into the record since. */
static enum reason foreign_reason(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;

    if (facts->wal.state == WAL_IDS) {
        if (cluster_id_differs(facts->wal.cluster, facts->settings.expected_cluster))
            return REASON_FOREIGN_CLUSTER;
        if (record != NULL && listing_of(facts) != LISTING_HERE) {
            if (record->state == RECORD_CLUSTER && cluster_id_differs(facts->wal.cluster, record->cluster))
                return REASON_FOREIGN_CLUSTER;
            if (record->state != RECORD_UNREADABLE && set_record_forgot(record, facts->wal.cluster))
                return REASON_FORGOTTEN_CLUSTER;
        }
    }
    return facts->volume.is_of_other_slot == TRI_YES ? REASON_FOREIGN_SLOT : REASON_UNKNOWN;
}

/* Suggests a permit only if it is known to be safe. */
static struct join_decision refuse_foreign(const struct join_facts *facts, enum reason reason)
{
    struct join_decision decision = join_refuse(reason);
    uint64_t id = facts->wal.member.value;

    if (facts->wal.state == WAL_NONE) /* data without an ID is named by the slot */
        return join_suggest_permit(decision, PERMIT_ARCHIVE, 0, facts->settings.slot_name);
    /* A quorum has removed its member, and the cluster that the pod should join is known. */
    if (listing_of(facts) == LISTING_REMOVED && cluster_id_is_known(join_known_cluster(facts)))
        return join_suggest_permit(decision, PERMIT_ARCHIVE, id, NULL);
    /* Only the slot's name changed, and there is no sign of the member elsewhere. */
    if (reason == REASON_FOREIGN_SLOT && listing_of(facts) == LISTING_HERE && !join_copy_responds(facts) &&
        facts->our_connectivity != CONNECTIVITY_CONNECTED)
        return join_suggest_permit(decision, PERMIT_START, id, NULL);
    return decision;
}

bool join_object_to_foreign(const struct join_facts *facts, struct join_decision *out)
{
    enum reason reason = facts->is_start_permitted ? REASON_UNKNOWN : foreign_reason(facts);

    if (reason == REASON_UNKNOWN)
        return false;
    *out = join_about_data(facts, refuse_foreign(facts, reason));
    return true;
}

/* A recorded member of another pod has a quorum. */
static bool another_slot_serves(const struct join_facts *facts)
{
    for (size_t i = 0; i < facts->view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &facts->view->endpoints[i];
        if (endpoint->state == ENDPOINT_SERVING && cluster_id_equals(endpoint->cluster, facts->record->cluster) &&
            set_record_has_id(facts->record, endpoint->member))
            return true;
    }
    return false;
}

bool join_object_to_owner(const struct join_facts *facts, struct join_decision *out)
{
    const struct set_record *record = facts->record;

    if (record == NULL || record_owner_may_act(record))
        return false;
    /* None of our pods is ready. So a member that serves either becomes ready shortly, or runs in the original. */
    if (!record_is_withheld(record) && !another_slot_serves(facts))
        return false;
    /* The record was overwritten with that of another cluster, and says nothing about this data. */
    if (cluster_id_differs(facts->wal.cluster, record->ownership.cluster) && listing_of(facts) == LISTING_HERE)
        return false;
    *out = record->ownership.verdict == OWNERSHIP_FOREIGN ? join_refuse(REASON_FOREIGN_RECORD)
                                                          : join_wait(REASON_OWNER_UNPROVEN, JOIN_AGAIN_MS);
    return true;
}

/* The data's own cluster knows more about it than any other. */
struct cluster_id join_wanted_cluster(const struct join_facts *facts)
{
    return facts->wal.state == WAL_IDS ? facts->wal.cluster : join_known_cluster(facts);
}

/* The data is certainly ours if the operator, the record or this volume names its cluster, or its own quorum lists it.
 * It must then recover from an outage, whichever other clusters respond. */
static bool data_is_surely_ours(const struct join_facts *facts)
{
    struct cluster_id known = join_known_cluster(facts);

    if (facts->wal.state != WAL_IDS)
        return false;
    if (facts->is_start_permitted || listing_of(facts) == LISTING_HERE || cluster_id_equals(facts->wal.cluster, known))
        return true;
    return !cluster_id_is_known(known) && facts->volume.is_of_other_slot == TRI_NO &&
           strcmp(facts->volume.owner_slot, facts->settings.slot_name) == 0 &&
           !cluster_id_differs(facts->wal.cluster, facts->volume.cluster);
}

enum stray_verdict stray_judge(const struct join_facts *facts, const struct endpoint_view *endpoint)
{
    struct cluster_id ours = data_is_surely_ours(facts) ? facts->wal.cluster : join_known_cluster(facts);

    if (!cluster_id_is_known(ours) && facts->wal.state == WAL_IDS)
        ours = facts->wal.cluster;
    if (!cluster_id_is_known(endpoint->cluster))
        return STRAY_NONE;
    /* A site that returns after a restore must not keep the members of the restored cluster from starting. */
    if (facts->record != NULL && facts->record->state == RECORD_CLUSTER && facts->record->restore.id[0] != '\0' &&
        set_record_replaced(facts->record, endpoint->cluster))
        return STRAY_DROP;
    /* Even if our cluster is unknown, it is not a forgotten one. */
    if (facts->record != NULL && facts->record->state != RECORD_UNREADABLE &&
        set_record_forgot(facts->record, endpoint->cluster) && !cluster_id_equals(endpoint->cluster, ours))
        return endpoint->is_remembered ? STRAY_DROP : STRAY_REFUSE;
    if (!cluster_id_differs(endpoint->cluster, ours))
        return STRAY_NONE;
    return endpoint->is_remembered || data_is_surely_ours(facts) ? STRAY_DROP : STRAY_REFUSE;
}

/* D4: this set's members have left a cluster that continues elsewhere. A pod that later starts with an empty volume may
 * be meant for a new cluster or for that one. Joining could add an unwanted member to a production cluster. */

static bool is_told_to_forget(const struct join_facts *facts)
{
    uint64_t cluster = facts->record->cluster.value;

    return permit_find(&facts->record->permits, PERMIT_FORGET, cluster, NULL) != NULL ||
           permit_find(&facts->file_permits, PERMIT_FORGET, cluster, NULL) != NULL;
}

/* --bootstrap=never and --expect-cluster-id mean "join". A volume from that cluster has returned with its set, unless
 * the operator has asked for a new cluster here. */
static bool is_meant_to_join(const struct join_facts *facts)
{
    return facts->settings.bootstrap == BOOTSTRAP_NEVER || cluster_id_is_known(facts->settings.expected_cluster) ||
           (facts->volume.has_trace && !is_told_to_forget(facts));
}

/* The cluster runs, lists no recorded member, and was found only through remembered URLs, not configured endpoints. An
 * agent that removes its own lost member is unaffected: it first stores the cluster ID on its volume (apply.c). */
static bool all_have_left(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;
    size_t members = 0;

    if (!join_has_list_of(facts, record->cluster) || !join_record_knows_our_set(facts))
        return false;
    for (size_t i = 0; i < record->slot_count; i++) {
        if (member_list_find(&facts->view->list, record->slots[i].id) != NULL)
            return false;
        members += member_id_is_known(record->slots[i].id) ? 1 : 0;
    }
    for (size_t i = 0; i < facts->view->endpoint_count; i++)
        if (!facts->view->endpoints[i].is_remembered &&
            cluster_id_equals(facts->view->endpoints[i].cluster, record->cluster))
            return false;
    return members > 0;
}

bool join_object_to_return(const struct join_facts *facts, struct join_decision *out)
{
    const struct set_record *record = facts->record;

    if (record != NULL && record->state == RECORD_UNREADABLE && facts->record_unread_ms < JOIN_POLL_WINDOW_MS &&
        facts->wal.state == WAL_NONE && !is_meant_to_join(facts) && join_cluster_state(facts) == LIVE_REACHABLE &&
        our_entry_find(facts).state == OUR_ENTRY_ABSENT) {
        *out = join_wait(REASON_RECORD_UNREAD, JOIN_AGAIN_SOON_MS);
        return true;
    }
    if (record == NULL || record->state != RECORD_CLUSTER || !(record->has_migrated_away || all_have_left(facts)))
        return false;
    if (facts->wal.state != WAL_NONE || is_meant_to_join(facts))
        return false;
    if (join_cluster_state(facts) == LIVE_REACHABLE && our_entry_find(facts).state != OUR_ENTRY_ABSENT)
        return false;
    *out = join_suggest_permit(join_refuse(REASON_MOVED_AWAY), PERMIT_FORGET, record->cluster.value, NULL);
    *out = join_about(*out, (struct member_id){0}, record->cluster);
    return true;
}

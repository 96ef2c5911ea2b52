#include "usher/member/restore/rules/rescue_decision.h"

#include <string.h>

#include "usher/cluster/quorum.h"

bool volume_report_replaced(const struct volume_report *volume, struct cluster_id old)
{
    for (size_t i = 0; i < volume->replaced_count; i++)
        if (cluster_id_equals(volume->replaced[i], old))
            return true;
    return false;
}

bool volume_report_serves(const struct volume_report *volume)
{
    return volume->has_quorum && !volume->bootstraps && !volume->is_restoring && cluster_id_is_known(volume->cluster) &&
           !volume_report_replaced(volume, volume->cluster);
}

bool volume_report_succeeds(const struct volume_report *volume, struct cluster_id old)
{
    return volume_report_replaced(volume, old) && volume_report_serves(volume);
}

bool volume_report_is_relative(const struct volume_report *volume, const struct set_record *record)
{
    bool is_related = volume_report_replaced(volume, record->cluster) || set_record_replaced(record, volume->cluster);

    for (size_t i = 0; i < volume->replaced_count; i++)
        is_related |= set_record_replaced(record, volume->replaced[i]);
    return is_related && cluster_id_differs(volume->cluster, record->cluster) &&
           !volume_report_replaced(volume, volume->cluster);
}

static bool is_of(const struct volume_report *volume, struct cluster_id wanted)
{
    return member_id_is_known(volume->member) &&
           (!cluster_id_is_known(wanted) || cluster_id_equals(volume->cluster, wanted));
}

static const struct volume_report *find_newest(const struct volume_report *volumes, size_t count,
                                               struct cluster_id wanted)
{
    const struct volume_report *newest = NULL;

    for (size_t i = 0; i < count; i++)
        if (is_of(&volumes[i], wanted) &&
            volumes[i].data.applied_index > (newest != NULL ? newest->data.applied_index : 0))
            newest = &volumes[i];
    return newest;
}

static void add_member(struct member_list *list, struct member_id id, bool is_learner, const char *peer_url)
{
    struct member *member = &list->members[list->count];

    if (!member_id_is_known(id) || list->count == MEMBERS_MAX || member_list_find(list, id) != NULL)
        return;
    *member = (struct member){.id = id, .is_learner = is_learner};
    member->peer_urls.count = peer_url[0] != '\0' ? 1 : 0;
    memcpy(member->peer_urls.url[0], peer_url, peer_url[0] != '\0' ? URL_BYTES : 1);
    list->count++;
}

/* The newest reported volume may predate the addition or removal of a member. */
static void build_list(const struct volume_report *volumes, size_t count, const struct volume_report *newest,
                       const struct set_record *record, struct rescue_facts *out)
{
    for (size_t i = 0; newest != NULL && i < newest->data.member_count; i++)
        add_member(&out->list, newest->data.members[i].id, newest->data.members[i].is_learner,
                   newest->data.members[i].peer_url);
    out->listed_count = out->list.count;
    for (size_t i = 0; i < record->slot_count && record->state == RECORD_CLUSTER; i++)
        if (!record->slots[i].has_left)
            add_member(&out->list, record->slots[i].id, true, "");
    for (size_t i = 0; i < count; i++)
        if (is_of(&volumes[i], newest != NULL ? newest->cluster : record->cluster))
            add_member(&out->list, volumes[i].member, true, "");
}

static void apply_volume(const struct volume_report *volume, struct rescue_facts *out, size_t index)
{
    struct member *member = &out->list.members[index];
    enum volume_status status = volume->data.applied_index > 0 ? VOLUME_PRESENT
                                : volume->is_empty             ? VOLUME_LOST
                                                               : VOLUME_UNREAD;

    if (out->statuses[index] != VOLUME_PRESENT)
        out->statuses[index] = status;
    if (volume->data.applied_index > out->applied[index]) { /* of two copies, use the newer */
        out->applied[index] = volume->data.applied_index;
        out->revisions[index] = volume->data.revision;
        out->quorum_at_s[index] = volume->quorum_at_s;
    }
    out->saw_rollback[index] |= volume->waits_for == REASON_CLUSTER_IS_OLDER;
    memcpy(member->name, volume->slot, sizeof volume->slot);
    /* A learner is listed by its ID alone, which does not identify its site. */
    if (member->peer_urls.count == 0 && volume->url[0] != '\0') {
        member->client_urls.count = 1;
        memcpy(member->client_urls.url[0], volume->url, URL_BYTES);
    }
}

/* Determines the state of one member's volume, and names the member after its slot. */
static void classify_member(const struct volume_report *volumes, size_t count, struct cluster_id cluster,
                            const struct set_record *record, struct rescue_facts *out, size_t index)
{
    struct member *member = &out->list.members[index];
    const struct record_slot *slot = record->state == RECORD_CLUSTER ? set_record_find(record, member->id) : NULL;

    for (size_t i = 0; i < count; i++)
        if (is_of(&volumes[i], cluster) && member_id_equals(volumes[i].member, member->id))
            apply_volume(&volumes[i], out, index);
    if (slot == NULL)
        return;
    memcpy(member->name, slot->name, sizeof member->name);
    if (out->statuses[index] == VOLUME_UNRESPONSIVE && slot->is_empty)
        out->statuses[index] = VOLUME_LOST;
}

/* The cluster of a restore that did not finish was never recorded, and so never ready: its volumes are no source. */
static struct cluster_id wanted_cluster(const struct set_record *record)
{
    if (record->state == RECORD_CLUSTER)
        return record->cluster;
    return set_record_awaits_restore(record) && record->restore.id[0] != '\0' ? record->restore.replaces
                                                                              : (struct cluster_id){0};
}

void rescue_gather(const struct volume_report *volumes, size_t count, const struct set_record *record,
                   struct rescue_facts *out)
{
    struct cluster_id wanted = wanted_cluster(record);
    const struct volume_report *newest = find_newest(volumes, count, wanted);

    *out = (struct rescue_facts){
        .live = out->live, .may_serve = out->may_serve, .awaits_restore = set_record_awaits_restore(record)};
    for (size_t i = 0; i < count; i++) {
        out->has_quorum |= is_of(&volumes[i], wanted) && volumes[i].has_quorum;
        out->has_two_clusters |=
            newest != NULL && is_of(&volumes[i], wanted) && !cluster_id_equals(volumes[i].cluster, newest->cluster);
    }
    build_list(volumes, count, newest, record, out);
    for (size_t i = 0; i < out->list.count; i++)
        classify_member(volumes, count, newest != NULL ? newest->cluster : wanted, record, out, i);
}

/* A login needs a quorum, so it fails in every outage. The read without a token still shows whether there is one. */
static bool hides_its_state(const struct endpoint_view *endpoint)
{
    return endpoint->access != REASON_UNKNOWN && endpoint->access != REASON_ACCESS_LOGIN;
}

/* An etcd that rejects us does not name its member. The agent at the same address does. */
static bool may_serve(const struct volume_report *volume, const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (member_id_equals(endpoint->member, volume->member) && member_id_is_known(endpoint->leader))
            return true;
        if (url_equals(endpoint->address, volume->url) && (endpoint->has_quorum || hides_its_state(endpoint)))
            return true;
    }
    return volume->data.is_unreached;
}

void rescue_gather_etcds(const struct volume_report *volumes, size_t count, const struct cluster_view *view,
                         struct rescue_facts *out)
{
    struct serving_members *seen = &out->may_serve;

    for (size_t i = 0; i < count && seen->count < MEMBERS_MAX; i++) {
        const struct volume_report *volume = &volumes[i];
        /* At the start of an outage, etcd still reports its last leader. The recent quorum forbids a rescue then. */
        if (volume->has_quorum || member_list_find(&out->list, volume->member) == NULL)
            continue;
        if (may_serve(volume, view) && !member_id_is_among(volume->member, seen->ids, seen->count))
            seen->ids[seen->count++] = volume->member;
    }
}

static struct member_id find_serving(const struct rescue_facts *facts)
{
    for (size_t i = 0; i < facts->list.count; i++)
        if (member_id_is_among(facts->list.members[i].id, facts->may_serve.ids, facts->may_serve.count) &&
            !facts->is_gone[i])
            return facts->list.members[i].id;
    return (struct member_id){0};
}

static struct member_id find_by_status(const struct rescue_facts *facts, enum volume_status status)
{
    for (size_t i = 0; i < facts->list.count; i++)
        if (facts->statuses[i] == status && !facts->is_gone[i])
            return facts->list.members[i].id;
    return (struct member_id){0};
}

/* Raft indexes do not order two histories. Returns a member with the original one, if a volume may have the other. */
static struct member_id find_other_history(const struct rescue_facts *facts)
{
    struct member_id original = {0};
    bool has_other = false;

    for (size_t i = 0; i < facts->list.count; i++) {
        if (facts->is_gone[i])
            continue;
        if (facts->saw_rollback[i])
            original = facts->list.members[i].id;
        else
            has_other |= facts->statuses[i] == VOLUME_PRESENT;
    }
    return has_other ? original : (struct member_id){0};
}

/* Ties go to the lowest ID, so that every pod gets the same result. */
static struct member_id find_highest(const struct rescue_facts *facts)
{
    struct member_id newest = {0};
    uint64_t most = 1;

    for (size_t i = 0; i < facts->list.count; i++) {
        struct member_id id = facts->list.members[i].id;
        if (facts->is_gone[i] || facts->applied[i] < most ||
            (facts->applied[i] == most && member_id_is_known(newest) && id.value > newest.value))
            continue;
        most = facts->applied[i];
        newest = id;
    }
    return newest;
}

/* A listed learner may have been promoted since its agent last read the list, so the quorum must exist either way. */
bool rescue_has_quorum_of_volumes(const struct rescue_facts *facts)
{
    size_t voters = member_list_voter_count(&facts->list), voters_present = 0, listed_present = 0;

    for (size_t i = 0; i < facts->listed_count; i++) {
        bool is_present = facts->statuses[i] == VOLUME_PRESENT && !facts->is_gone[i];
        listed_present += is_present ? 1 : 0;
        voters_present += is_present && !facts->list.members[i].is_learner ? 1 : 0;
    }
    return voters > 0 && voters_present >= quorum_size(voters) && listed_present >= quorum_size(facts->listed_count);
}

struct admin_decision rescue_decide(const struct rescue_facts *facts)
{
    struct member_id unread = find_by_status(facts, VOLUME_UNREAD),
                     unresponsive = find_by_status(facts, VOLUME_UNRESPONSIVE), newest = find_highest(facts);

    if (facts->live == LIVE_REACHABLE || facts->has_quorum)
        return admin_decided(ADMIN_REFUSE, REASON_RESCUE_NOT_NEEDED);
    if (facts->awaits_restore)
        return admin_decided(ADMIN_REFUSE, REASON_RESTORE_AWAITED);
    if (facts->has_two_clusters)
        return admin_decided(ADMIN_REFUSE, REASON_VERIFY_TWO_CLUSTERS);
    if (rescue_has_quorum_of_volumes(facts) && !facts->is_election_over)
        return admin_decided(ADMIN_WAIT, REASON_RESCUE_NOT_NEEDED);
    if (rescue_has_quorum_of_volumes(facts) && member_id_is_known(find_serving(facts)))
        return admin_decided_for(ADMIN_REFUSE, REASON_RESCUE_NOT_NEEDED, find_serving(facts));
    if (member_id_is_known(find_other_history(facts)))
        return admin_decided_for(ADMIN_REFUSE, REASON_CLUSTER_IS_OLDER, find_other_history(facts));
    if (member_id_is_known(unread))
        return admin_decided_for(ADMIN_REFUSE, REASON_RESCUE_UNREAD, unread);
    if (member_id_is_known(unresponsive))
        return admin_decided_for(ADMIN_REFUSE, REASON_RESCUE_MAY_RETURN, unresponsive);
    if (!member_id_is_known(newest))
        return admin_decided(ADMIN_REFUSE, REASON_RESCUE_NOTHING_LEFT);
    return admin_decided_for(ADMIN_READ, REASON_RESCUE_NEWEST, newest);
}

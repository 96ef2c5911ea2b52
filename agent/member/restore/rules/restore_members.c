#include "usher/member/restore/rules/restore_members.h"

#include <string.h>

#include "usher/member/restore/rules/restore_sources.h"

size_t restore_members_find(const struct restore_members *members, const char *slot)
{
    size_t at = 0;

    while (at < members->list.count && !(members->of[at].is_ours && strcmp(members->list.members[at].name, slot) == 0))
        at++;
    return at;
}

const char *restore_members_name(const struct restore_members *members, size_t index, char id[ID_TEXT_BYTES])
{
    const struct member *member = &members->list.members[index];

    id_to_hex(member->id.value, id);
    return members->of[index].is_ours      ? member->name
           : member->client_urls.count > 0 ? member->client_urls.url[0]
           : member->peer_urls.count > 0   ? member->peer_urls.url[0]
                                           : id;
}

bool member_lacks_space(const struct member_facts *member, int64_t needed_bytes)
{
    return member->abilities.has_free_bytes && member->abilities.free_bytes < needed_bytes;
}

/* Returns the new entry, which is the last, or NULL. */
static struct member *add(struct restore_members *members, const struct member *known_or_null, struct member_id id)
{
    struct member *member;

    members->is_incomplete |= members->list.count == MEMBERS_MAX;
    if (members->is_incomplete)
        return NULL;
    member = &members->list.members[members->list.count];
    *member = known_or_null != NULL ? *known_or_null : (struct member){0};
    members->of[members->list.count++] = (struct member_facts){0};
    member->id = member_id_is_known(id) ? id : (struct member_id){members->list.count};
    return member;
}

static void apply_report(const struct volume_report *volume, struct member_facts *out)
{
    out->presence = !volume->takes_requests ? PRESENCE_NO_REQUESTS
                    : volume->is_stopped    ? PRESENCE_STOPPED
                                            : PRESENCE_AGENT;
    out->is_empty = volume->is_empty;
    out->is_started = volume->is_started;
    out->has_withdrawn = volume->has_withdrawn;
    out->abilities = volume->abilities;
    out->revision = volume->data.revision;
    out->applied_index = volume->data.applied_index;
}

/* An agent with an empty volume has no member ID, and is recognized by its slot. */
static bool describes(const struct volume_report *volume, struct cluster_id cluster, const struct member *member,
                      bool is_ours)
{
    if (!member_id_is_known(volume->member))
        return is_ours && volume->has_agent && strcmp(volume->slot, member->name) == 0;
    return member_id_equals(volume->member, member->id) && cluster_id_equals(volume->cluster, cluster);
}

static void set_client_url(struct member *member, const char *url)
{
    member->client_urls.count = 1;
    memcpy(member->client_urls.url[0], url, strnlen(url, URL_BYTES - 1));
}

static void fill_last(struct restore_members *members, struct cluster_id cluster, const struct cluster_view *view,
                      const struct agent_answers *answers)
{
    struct member *member = &members->list.members[members->list.count - 1];
    struct member_facts *facts = &members->of[members->list.count - 1];
    const struct endpoint_view *etcd = cluster_view_find_endpoint(view, cluster, member->id);
    bool has_answer_by_id = false, has_answer_of_our_pod = false;

    for (size_t i = 0; i < answers->count && !has_answer_by_id; i++) {
        const struct volume_report *volume = &answers->volumes[i];
        if (!describes(volume, cluster, member, facts->is_ours) ||
            (has_answer_of_our_pod && !member_id_is_known(volume->member))) /* other sites have the same pod names */
            continue;
        apply_report(volume, facts);
        has_answer_by_id = member_id_is_known(volume->member);
        has_answer_of_our_pod = answers->is_our_pod[i];
    }
    if (etcd == NULL)
        return;
    /* Another site may have an empty pod of the same name, so a responding etcd takes precedence. */
    if (!has_answer_by_id)
        *facts = (struct member_facts){.is_ours = facts->is_ours, .presence = PRESENCE_ETCD_ONLY};
    facts->is_started = true;
    facts->is_serving = etcd->state == ENDPOINT_SERVING;
    if (!version_is_known(facts->abilities.etcd_version))
        facts->abilities.etcd_version = version_parse(etcd->version);
}

static bool add_slot(struct restore_members *members, const char *slot, const struct member *known_or_null,
                     struct member_id id)
{
    struct member *member = add(members, known_or_null, id);

    if (member == NULL)
        return false;
    memcpy(member->name, slot, NAME_BYTES);
    members->of[members->list.count - 1].is_ours = true;
    return true;
}

static bool is_accounted_for(const struct restore_members *members, struct cluster_id cluster,
                             const struct volume_report *volume)
{
    for (size_t i = 0; i < members->list.count; i++)
        if (describes(volume, cluster, &members->list.members[i], members->of[i].is_ours))
            return true;
    return volume->has_agent && !member_id_is_known(volume->member);
}

/* Both sites of a migration may share a DNS zone, and differ only in their ordinals. */
static bool names_a_slot(const struct set_record *record, const char *url)
{
    const struct url_parts parts = url_split(url);
    size_t length = strcspn(parts.host.start, ".:/");

    for (size_t i = 0; i < record->slot_count; i++)
        if (strlen(record->slots[i].name) == length && strncmp(record->slots[i].name, parts.host.start, length) == 0)
            return true;
    return false;
}

/* No remaining volume has a member list, so any recorded URL not accounted for may be another site's member. */
static void add_by_url(const struct set_record *record, const struct cluster_view *view,
                       const struct agent_answers *answers, struct restore_members *out)
{
    for (size_t i = 0; i < answers->count; i++) {
        const struct volume_report *volume = &answers->volumes[i];
        struct member_id id =
            cluster_id_equals(volume->cluster, record->cluster) ? volume->member : (struct member_id){0};
        struct member *member;
        bool is_recorded = false;
        for (size_t k = 0; k < record->endpoint_count; k++)
            is_recorded |= url_equals(record->endpoints[k], answers->urls[i]);
        for (size_t k = 0; k < view->endpoint_count; k++)
            if (url_equals(view->endpoints[k].address, answers->urls[i]) &&
                cluster_id_equals(view->endpoints[k].cluster, record->cluster))
                id = view->endpoints[k].member;
        if (record->has_migrated_away && answers->is_our_pod[i] && names_a_slot(record, answers->urls[i]))
            continue;
        if (!is_recorded || is_accounted_for(out, record->cluster, volume) ||
            member_list_find(&out->list, id) != NULL || (member = add(out, NULL, id)) == NULL)
            continue;
        set_client_url(member, answers->urls[i]);
        fill_last(out, record->cluster, view, answers);
    }
}

static void add_abandoned_slot(const struct set_record *record, const struct cluster_view *view,
                               const struct agent_answers *answers, const char *slot, struct restore_members *out)
{
    const struct restore_member *earlier = restore_request_find(&record->restore, slot);
    struct cluster_id cluster = restore_target_cluster(record);
    struct member_facts *added;
    struct member_id id = {0};

    for (size_t i = 0; i < answers->count; i++)
        if (cluster_id_equals(answers->volumes[i].cluster, cluster) && strcmp(answers->volumes[i].slot, slot) == 0)
            id = answers->volumes[i].member;
    if (!add_slot(out, slot, NULL, id))
        return;
    fill_last(out, cluster, view, answers);
    added = &out->of[out->list.count - 1];
    added->is_gone = earlier != NULL && earlier->is_lost && added->presence < PRESENCE_AGENT;
}

/* Abandoning the cluster emptied the record's slots. The earlier request lists them; their agents report the IDs. */
static void add_abandoned(const struct set_record *record, const struct cluster_view *view,
                          const struct agent_answers *answers, struct restore_members *out)
{
    const struct restore_request *request = &record->restore;

    for (size_t i = 0; i < request->member_count; i++)
        add_abandoned_slot(record, view, answers, request->members[i].slot, out);
    /* A request that superseded another may have been made in a pod that was created in between. */
    if (request->slot[0] != '\0' && restore_request_find(request, request->slot) == NULL)
        add_abandoned_slot(record, view, answers, request->slot, out);
}

/* A member that joined just before the quorum was lost is unrecorded: its slot is missing or names its predecessor. */
static bool is_unrecorded(const struct set_record *record, const struct agent_answers *answers, size_t index)
{
    const struct volume_report *volume = &answers->volumes[index];

    return answers->is_our_pod[index] && member_id_is_known(volume->member) &&
           cluster_id_equals(volume->cluster, record->cluster) && !set_record_has_id(record, volume->member);
}

static struct member_id member_in_slot(const struct set_record *record, const struct record_slot *slot,
                                       const struct agent_answers *answers)
{
    for (size_t i = 0; i < answers->count; i++)
        if (is_unrecorded(record, answers, i) && strcmp(answers->volumes[i].slot, slot->name) == 0)
            return answers->volumes[i].member;
    return slot->id;
}

/* The members of a migration's source have all left. Its pods still take part in a restore there. */
static bool takes_part(const struct set_record *record, const struct record_slot *slot,
                       const struct wanted_pods *wanted)
{
    for (size_t i = 0; i < wanted->count && record->has_migrated_away; i++)
        if (strcmp(wanted->names[i], slot->name) == 0)
            return true;
    return !slot->has_left;
}

static void add_our_slots(const struct set_record *record, const struct cluster_view *view,
                          const struct member_list *list, const struct agent_answers *answers,
                          const struct wanted_pods *wanted, struct restore_members *out)
{
    for (size_t i = 0; i < record->slot_count; i++) {
        const struct record_slot *slot = &record->slots[i];
        struct member_id id = member_in_slot(record, slot, answers);
        if (!takes_part(record, slot, wanted) || !add_slot(out, slot->name, member_list_find(list, id), id))
            continue;
        out->of[out->list.count - 1].is_empty = slot->is_empty;
        fill_last(out, record->cluster, view, answers);
    }
    for (size_t i = 0; i < answers->count; i++) {
        const struct volume_report *volume = &answers->volumes[i];
        const struct member *listed = member_list_find(list, volume->member);
        if (is_unrecorded(record, answers, i) && listed != NULL &&
            restore_members_find(out, volume->slot) == out->list.count &&
            add_slot(out, volume->slot, listed, volume->member))
            fill_last(out, record->cluster, view, answers);
    }
}

/* An unrecorded pod may still have joined, while the record was unwritable or before it was emptied. */
static void add_wanted(const struct set_record *record, const struct cluster_view *view,
                       const struct agent_answers *answers, const struct wanted_pods *wanted,
                       struct restore_members *out)
{
    out->may_lack_pods = wanted->is_unknown;
    for (size_t i = 0; i < wanted->count; i++) {
        bool is_recorded = false;
        for (size_t k = 0; k < record->slot_count; k++)
            is_recorded |= strcmp(record->slots[k].name, wanted->names[i]) == 0;
        if (!is_recorded && add_slot(out, wanted->names[i], NULL, (struct member_id){0}))
            fill_last(out, record->cluster, view, answers);
    }
}

/* A successor without a quorum counts too, because its volumes hold newer data than ours. */
static void add_relative(const struct set_record *record, const struct volume_report *volume,
                         struct restore_members *out)
{
    bool serves = volume_report_serves(volume);
    bool is_successor = volume_report_replaced(volume, record->cluster) && !volume->is_empty &&
                        (volume->bootstraps || !volume->is_restoring);
    size_t at = 0;

    if (!volume_report_is_relative(volume, record) || !(serves || is_successor))
        return;
    while (at < out->relative_count && !cluster_id_equals(out->relatives[at].cluster, volume->cluster))
        at++;
    if (at == RELATIVES_MAX || (at < out->relative_count && !serves))
        return;
    out->relatives[at] = (struct relative){.cluster = volume->cluster, .serves = serves};
    memcpy(out->relatives[at].url, volume->url, URL_BYTES);
    out->relative_count += at == out->relative_count ? 1 : 0;
}

void restore_members_gather(const struct set_record *record, const struct cluster_view *view,
                            const struct rescue_facts *volumes, const struct agent_answers *answers,
                            const struct wanted_pods *wanted, struct restore_members *out)
{
    bool is_live = view->live == LIVE_REACHABLE && cluster_id_equals(view->cluster, record->cluster);
    const struct member_list *list = is_live ? &view->list : &volumes->list;
    /* A migration's source is checked before and after its pods start. --gone must take the same names both times. */
    size_t listed = is_live ? list->count : record->has_migrated_away ? 0 : volumes->listed_count;

    out->list.count = out->relative_count = 0;
    out->min_revision = 0;
    out->is_incomplete = out->has_successor = out->is_replaced_elsewhere = out->may_lack_pods = false;
    for (size_t i = 0; i < answers->count; i++) {
        const struct volume_report *volume = &answers->volumes[i];
        out->min_revision = volume->min_revision > out->min_revision ? volume->min_revision : out->min_revision;
        out->has_successor |= volume_report_replaced(volume, record->cluster);
        out->is_replaced_elsewhere |=
            out->has_successor || (volume->bootstraps && !set_record_has_id(record, volume->member));
        add_relative(record, volume, out);
    }
    if (record->state != RECORD_CLUSTER) {
        add_abandoned(record, view, answers, out);
        return;
    }
    add_our_slots(record, view, list, answers, wanted, out);
    for (size_t i = 0; i < listed; i++) {
        struct member_id id = list->members[i].id;
        struct member *member = set_record_has_id(record, id) || member_list_find(&out->list, id) != NULL
                                    ? NULL
                                    : add(out, &list->members[i], id);
        if (member == NULL)
            continue;
        if (restore_members_find(out, member->name) < out->list.count) /* --gone=etcd-0 means our own pod */
            member->name[0] = '\0';
        fill_last(out, record->cluster, view, answers);
    }
    if (listed == 0)
        add_wanted(record, view, answers, wanted, out);
    if (listed == 0 && (record->has_others || record->has_migrated_away))
        add_by_url(record, view, answers, out);
}

#include "usher/cluster/set_record.h"

#include <string.h>

/* Returns false, and copies nothing, if the text does not fit. */
static bool copy_text(char *out, size_t out_bytes, const char *text)
{
    size_t length = strnlen(text, out_bytes);

    if (length >= out_bytes)
        return false;
    memcpy(out, text, length + 1);
    return true;
}

void set_record_update_state(struct set_record *record)
{
    if (cluster_id_is_known(record->cluster))
        record->state = RECORD_CLUSTER;
    else if (record->claim.slot[0] != '\0' || record->claim.nonce[0] != '\0')
        record->state = RECORD_CLAIMED;
    else
        record->state = RECORD_EMPTY;
}

static struct record_slot *find_slot(struct set_record *record, const char *slot_name)
{
    for (size_t i = 0; i < record->slot_count; i++)
        if (strcmp(record->slots[i].name, slot_name) == 0)
            return &record->slots[i];
    return NULL;
}

struct member_id set_record_slot(const struct set_record *record, const char *slot_name)
{
    struct member_id id = {0};
    size_t slots = 0;

    for (size_t i = 0; i < record->slot_count; i++)
        if (strcmp(record->slots[i].name, slot_name) == 0)
            id = record->slots[i].id;
    for (size_t i = 0; i < record->slot_count; i++)
        slots += member_id_equals(record->slots[i].id, id) ? 1 : 0;
    return slots == 1 ? id : (struct member_id){0};
}

const struct record_slot *set_record_find(const struct set_record *record, struct member_id id)
{
    for (size_t i = 0; i < record->slot_count; i++)
        if (member_id_equals(record->slots[i].id, id))
            return &record->slots[i];
    return NULL;
}

bool set_record_has_id(const struct set_record *record, struct member_id id)
{
    return set_record_find(record, id) != NULL;
}

static bool has_cluster(const struct cluster_id *list, size_t count, struct cluster_id cluster)
{
    for (size_t i = 0; i < count; i++)
        if (cluster_id_equals(list[i], cluster))
            return true;
    return false;
}

/* The cluster becomes the newest entry. A full list drops its oldest. */
static void add_cluster(struct cluster_id list[FORGOTTEN_MAX], size_t *count, struct cluster_id cluster)
{
    size_t kept = 0;

    if (!cluster_id_is_known(cluster))
        return;
    for (size_t i = 0; i < *count; i++)
        if (!cluster_id_equals(list[i], cluster))
            list[kept++] = list[i];
    *count = kept;
    if (*count >= FORGOTTEN_MAX)
        memmove(&list[0], &list[1], (--*count) * sizeof list[0]);
    list[(*count)++] = cluster;
}

bool set_record_forgot(const struct set_record *record, struct cluster_id cluster)
{
    return has_cluster(record->forgotten, record->forgotten_count, cluster) &&
           !cluster_id_equals(record->cluster, cluster);
}

bool set_record_replaced(const struct set_record *record, struct cluster_id cluster)
{
    return has_cluster(record->replaced, record->replaced_count, cluster) &&
           !cluster_id_equals(record->cluster, cluster);
}

bool set_record_awaits_restore(const struct set_record *record)
{
    return (record->state == RECORD_EMPTY || record->state == RECORD_CLAIMED) && record->forgotten_count > 0 &&
           set_record_replaced(record, record->forgotten[record->forgotten_count - 1]);
}

/* According to the record. */
static bool may_hold_data(const struct record_slot *slot) { return !slot->has_left && !slot->is_empty; }

static bool is_permitted(const struct set_record *record, const struct permit_list *file_permits, enum permit_kind kind,
                         uint64_t id)
{
    return permit_find(file_permits, kind, id, NULL) != NULL || permit_find(&record->permits, kind, id, NULL) != NULL;
}

const struct record_slot *set_record_next_holder(const struct set_record *record, const char *our_slot,
                                                 const struct permit_list *file_permits, size_t *at)
{
    bool forgets = is_permitted(record, file_permits, PERMIT_FORGET, record->cluster.value);

    while (*at < record->slot_count) {
        const struct record_slot *slot = &record->slots[(*at)++];
        if (may_hold_data(slot) && strcmp(slot->name, our_slot) != 0 &&
            !(forgets && is_permitted(record, file_permits, PERMIT_REPLACE, slot->id.value)))
            return slot;
    }
    return NULL;
}

bool set_record_names_all(const struct set_record *record) { return !record->has_others && record->endpoint_count > 0; }

bool set_record_is_orphaned(const struct set_record *record, const char *our_slot,
                            const struct permit_list *file_permits)
{
    size_t members = 0, at = 0;

    for (size_t i = 0; i < record->slot_count; i++)
        members += !record->slots[i].has_left && member_id_is_known(record->slots[i].id) ? 1 : 0;
    return members > 0 && set_record_names_all(record) &&
           set_record_next_holder(record, our_slot, file_permits, &at) == NULL;
}

bool set_record_claim(struct set_record *record, const char *slot_name, const char *nonce, const char *time_text)
{
    if (record->state != RECORD_EMPTY || slot_name[0] == '\0' || nonce[0] == '\0')
        return false;
    if (!copy_text(record->claim.slot, sizeof record->claim.slot, slot_name) ||
        !copy_text(record->claim.nonce, sizeof record->claim.nonce, nonce) ||
        !copy_text(record->claim.time, sizeof record->claim.time, time_text))
        return false;
    set_record_update_state(record);
    return true;
}

static void remove_slot_at(struct set_record *record, size_t at)
{
    memmove(&record->slots[at], &record->slots[at + 1], (record->slot_count - at - 1) * sizeof record->slots[0]);
    record->slot_count--;
}

/* Allocates an entry for a new slot. Returns NULL if all 64 are in use by members, or the name does not fit. */
static struct record_slot *new_slot(struct set_record *record, const char *slot_name)
{
    struct record_slot *slot = NULL;

    if (record->slot_count < SLOTS_MAX)
        slot = &record->slots[record->slot_count];
    for (size_t i = 0; slot == NULL && i < record->slot_count; i++)
        if (record->slots[i].has_left)
            slot = &record->slots[i];
    if (slot == NULL || !copy_text(slot->name, sizeof slot->name, slot_name))
        return NULL;
    if (slot == &record->slots[record->slot_count])
        record->slot_count++;
    slot->id.value = 0;
    slot->has_left = slot->is_empty = false;
    return slot;
}

static bool adopt_slot(struct set_record *record, const char *slot_name, struct member_id id)
{
    struct record_slot *slot;
    bool is_changed = false;

    if (!member_id_is_known(id) || slot_name[0] == '\0')
        return false;
    for (size_t i = record->slot_count; i-- > 0;)
        if (member_id_equals(record->slots[i].id, id) && strcmp(record->slots[i].name, slot_name) != 0) {
            remove_slot_at(record, i);
            is_changed = true;
        }
    slot = find_slot(record, slot_name);
    if (slot == NULL)
        slot = new_slot(record, slot_name);
    if (slot == NULL || (member_id_equals(slot->id, id) && may_hold_data(slot)))
        return is_changed;
    slot->id = id;
    slot->has_left = slot->is_empty = false;
    return true;
}

/* IDs are never reused, so an unlisted member has left for good. A member that was added just after the list was read
 * corrects its own slot, as ours does. */
static bool note_departures(struct set_record *record, const char *our_slot, const struct member_list *list)
{
    bool is_changed = false;

    for (size_t i = 0; i < record->slot_count; i++) {
        bool has_left = member_list_find(list, record->slots[i].id) == NULL;
        if (strcmp(record->slots[i].name, our_slot) == 0 || !member_id_is_known(record->slots[i].id))
            continue;
        is_changed |= has_left != record->slots[i].has_left;
        record->slots[i].has_left = has_left;
    }
    return is_changed;
}

static bool adopt_endpoints(struct set_record *record, const struct member_list *list)
{
    size_t count = 0;
    bool is_changed = false;

    for (size_t i = 0; i < list->count; i++) {
        for (size_t k = 0; k < list->members[i].client_urls.count && count < REMEMBERED_MAX; k++, count++) {
            const char *url = list->members[i].client_urls.url[k];
            if (count < record->endpoint_count && strcmp(record->endpoints[count], url) == 0)
                continue;
            memcpy(record->endpoints[count], url, URL_BYTES);
            is_changed = true;
        }
    }
    if (count == 0) /* no member has started: keep the remembered URLs */
        return false;
    is_changed |= count != record->endpoint_count;
    record->endpoint_count = count;
    return is_changed;
}

/* Members outside the set may hold the data even if the set, being only about to join, never did. */
static bool note_others(struct set_record *record, const struct member_list *list)
{
    bool had_others = record->has_others;

    record->has_others = false;
    for (size_t i = 0; i < list->count; i++)
        record->has_others |= set_record_find(record, list->members[i].id) == NULL;
    return record->has_others != had_others;
}

static void remove_permit_at(struct permit_list *list, size_t at)
{
    memmove(&list->permits[at], &list->permits[at + 1], (list->count - at - 1) * sizeof list->permits[0]);
    list->count--;
}

/* Drops the permits of this kind for `cluster`, or for any cluster if that is 0. */
static bool drop_permits(struct set_record *record, enum permit_kind kind, struct cluster_id cluster)
{
    size_t before = record->permits.count;

    for (size_t i = before; i-- > 0;)
        if (record->permits.permits[i].kind == kind &&
            (!cluster_id_is_known(cluster) || record->permits.permits[i].id == cluster.value))
            remove_permit_at(&record->permits, i);
    return record->permits.count != before;
}

/* A copied record becomes that of a further site when its slots and its restore request are deleted. Its claims on
 * users are the original's. A member that has run before shows that the set is older than its record. */
static void note_new_site(struct set_record *record, struct member_id id, const struct member_list *list_or_null)
{
    const struct member *ours = list_or_null != NULL ? member_list_find(list_or_null, id) : NULL;
    bool is_new = record->state == RECORD_EMPTY && record->forgotten_count == 0,
         is_copy = record->state == RECORD_CLUSTER && record->restore.state == REQUEST_NONE;

    if (record->slot_count > 0 || !(is_new || is_copy))
        return;
    memset(&record->users, 0, sizeof record->users);
    record->users.has_joined =
        list_or_null != NULL && (ours == NULL || ours->is_learner || ours->client_urls.count == 0);
}

bool set_record_adopt(struct set_record *record, struct cluster_id cluster, const char *slot_name, struct member_id id,
                      const struct member_list *list_or_null)
{
    bool has_list = list_or_null != NULL && list_or_null->count > 0, is_changed = false;

    if (!cluster_id_is_known(cluster) || cluster_id_differs(record->cluster, cluster) ||
        set_record_forgot(record, cluster))
        return false;
    if (record->state != RECORD_EMPTY && record->state != RECORD_CLAIMED && record->state != RECORD_CLUSTER)
        return false;
    note_new_site(record, id, has_list ? list_or_null : NULL);
    if (!cluster_id_is_known(record->cluster)) {
        record->cluster = cluster;
        is_changed = true;
    }
    if (record->ownership.verdict == OWNERSHIP_PRESUMED)
        record->ownership.verdict = OWNERSHIP_OURS;
    is_changed |= record->has_migrated_away || record->ownership.is_outdated;
    record->has_migrated_away = record->ownership.is_outdated = false;
    is_changed |= drop_permits(record, PERMIT_FORGET, cluster);
    if (has_list) { /* the list proves a quorum; without one, the restore may still be needed */
        is_changed |= drop_permits(record, PERMIT_RESTORE, cluster);
        is_changed |= note_departures(record, slot_name, list_or_null);
    }
    is_changed |= adopt_slot(record, slot_name, id);
    if (has_list) {
        is_changed |= note_others(record, list_or_null);
        is_changed |= adopt_endpoints(record, list_or_null);
    }
    set_record_update_state(record);
    return is_changed;
}

bool set_record_forget(struct set_record *record)
{
    struct cluster_id cluster = record->cluster;

    if (record->ownership.verdict == OWNERSHIP_FOREIGN || record->ownership.verdict == OWNERSHIP_UNPROVEN) {
        cluster = record->ownership.cluster;
        record->ownership.verdict = OWNERSHIP_OURS;
        memcpy(record->ownership.owner, record->ownership.place, sizeof record->ownership.place);
    } else if (record->state != RECORD_CLUSTER && record->state != RECORD_CLAIMED) {
        return false;
    }
    add_cluster(record->forgotten, &record->forgotten_count, cluster);
    record->cluster.value = 0;
    record->claim.slot[0] = record->claim.nonce[0] = record->claim.time[0] = '\0';
    record->slot_count = record->endpoint_count = 0;
    record->has_migrated_away = record->has_others = false;
    (void)drop_permits(record, PERMIT_FORGET, (struct cluster_id){0});
    set_record_update_state(record);
    return true;
}

bool set_record_replace(struct set_record *record)
{
    struct cluster_id cluster = record->cluster;

    if (!cluster_id_is_known(cluster) || !set_record_forget(record))
        return false;
    add_cluster(record->replaced, &record->replaced_count, cluster);
    (void)drop_permits(record, PERMIT_RESTORE, (struct cluster_id){0});
    return true;
}

bool set_record_note_migrated(struct set_record *record)
{
    if (record->state != RECORD_CLUSTER || record->has_migrated_away)
        return false;
    record->has_migrated_away = true;
    record_users_release(&record->users);
    for (size_t i = 0; i < record->slot_count; i++)
        record->slots[i].has_left = true;
    return true;
}

bool set_record_note_empty(struct set_record *record, const char *slot_name)
{
    struct record_slot *slot = find_slot(record, slot_name);

    if (record->state != RECORD_CLUSTER || slot_name[0] == '\0' || (slot != NULL && slot->is_empty))
        return false;
    if (slot == NULL)
        slot = new_slot(record, slot_name);
    if (slot == NULL)
        return false;
    slot->is_empty = true;
    return true;
}

/* A record that names another cluster, or none yet, must not advertise this cluster's snapshot. */
bool set_record_note_snapshot(struct set_record *record, const struct taken_snapshot *snapshot)
{
    if (record->state != RECORD_CLUSTER || !cluster_id_equals(record->cluster, snapshot->cluster))
        return false;
    record->snapshot = *snapshot;
    return true;
}

bool set_record_drop_permit(struct set_record *record, const struct permit *permit)
{
    for (size_t i = 0; i < record->permits.count; i++)
        if (record->permits.permits[i].kind == permit->kind &&
            strcmp(record->permits.permits[i].name, permit->name) == 0) {
            remove_permit_at(&record->permits, i);
            return true;
        }
    return false;
}

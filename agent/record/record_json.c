#include "usher/record/record_json.h"

#include <stdlib.h>
#include <string.h>

#include "usher/util/json_fields.h"

static bool bad(struct usher_error *err, const char *key)
{
    return usher_error_set(err, "the set record's field \"%s\" has an invalid value", key);
}

static bool read_text(const json_t *object, const char *key, char *out, size_t out_bytes, struct usher_error *err)
{
    return json_is_null(json_object_get(object, key)) || json_read_text(object, key, out, out_bytes) || bad(err, key);
}

static bool read_id(const json_t *value, uint64_t *out)
{
    return json_is_string(value) && id_from_hex(json_string_value(value), out);
}

static bool read_slots(json_t *slots, struct set_record *out, struct usher_error *err)
{
    const char *name;
    json_t *value;

    if (slots != NULL && !json_is_object(slots))
        return bad(err, "slots");
    json_object_foreach (slots, name, value) {
        struct record_slot *slot = &out->slots[out->slot_count];
        if (out->slot_count >= SLOTS_MAX || strlen(name) >= NAME_BYTES || !read_id(value, &slot->id.value))
            return bad(err, "slots");
        memcpy(slot->name, name, strlen(name) + 1);
        out->slot_count++;
    }
    return true;
}

static bool read_arrays(const json_t *root, struct set_record *out, struct usher_error *err)
{
    const json_t *endpoints = json_object_get(root, "endpoints"), *forgotten = json_object_get(root, "forgotten"),
                 *value;
    size_t i;

    if ((endpoints != NULL && !json_is_array(endpoints)) || json_array_size(endpoints) > REMEMBERED_MAX)
        return bad(err, "endpoints");
    if ((forgotten != NULL && !json_is_array(forgotten)) || json_array_size(forgotten) > FORGOTTEN_MAX)
        return bad(err, "forgotten");
    json_array_foreach (endpoints, i, value) {
        if (!json_is_string(value) || json_string_length(value) >= URL_BYTES)
            return bad(err, "endpoints");
        memcpy(out->endpoints[out->endpoint_count++], json_string_value(value), json_string_length(value) + 1);
    }
    json_array_foreach (forgotten, i, value) {
        if (!read_id(value, &out->forgotten[out->forgotten_count].value))
            return bad(err, "forgotten");
        out->forgotten_count++;
    }
    return true;
}

/* In a ConfigMap every value is a string, so these keys hold serialized JSON. Returns NULL if absent or empty. */
static json_t *part_of(const json_t *root, const char *key)
{
    json_t *value = json_object_get(root, key);

    if (!json_is_string(value))
        return json_incref(value);
    return json_string_length(value) == 0 ? NULL : json_loads(json_string_value(value), JSON_DECODE_ANY, NULL);
}

static bool is_absent(const json_t *root, const char *key)
{
    const json_t *value = json_object_get(root, key);

    return value == NULL || json_is_null(value) || (json_is_string(value) && json_string_length(value) == 0);
}

/* Adds a slot that started with an empty volume before its member ID was recorded. */
static void add_empty_slot(struct set_record *record, const char *name)
{
    struct record_slot *slot = &record->slots[record->slot_count];

    if (record->slot_count >= SLOTS_MAX || name[0] == '\0' || strlen(name) >= NAME_BYTES)
        return;
    *slot = (struct record_slot){.is_empty = true};
    memcpy(slot->name, name, strlen(name) + 1);
    record->slot_count++;
}

static void mark_slot(const char *name, bool is_left, struct set_record *record)
{
    bool is_listed = false;

    for (size_t i = 0; i < record->slot_count; i++) {
        struct record_slot *slot = &record->slots[i];
        if (strcmp(slot->name, name) != 0)
            continue;
        is_listed = true;
        if (is_left)
            slot->has_left = true;
        else
            slot->is_empty = true;
    }
    if (!is_listed && !is_left)
        add_empty_slot(record, name);
}

bool record_json_mark_slots(const json_t *names, bool is_left, struct set_record *record)
{
    bool is_read = true;

    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        if (name != NULL)
            mark_slot(name, is_left, record);
        else
            is_read = false;
    }
    return is_read;
}

static bool read_marks(const json_t *root, const char *key, struct set_record *out, bool is_left,
                       struct usher_error *err)
{
    json_t *names = part_of(root, key);
    bool is_read = (is_absent(root, key) || json_is_array(names)) && record_json_mark_slots(names, is_left, out);

    json_decref(names);
    return is_read || bad(err, key);
}

/* A mark belongs to a member. An older agent, which ignores marks, may since have given the slot to another one. */
static void clear_stale_mark(struct record_slot *slot, const json_t *members)
{
    const char *text = json_get_text(members, slot->name);
    struct member_id marked = {0};

    if (text == NULL || (text[0] != '\0' && !id_from_hex(text, &marked.value)) || marked.value != slot->id.value)
        slot->has_left = slot->is_empty = false;
}

/* `marked` has the member ID of each marked slot. Without it the marks are from 0.1, and apply by slot name. */
static bool read_marked(const json_t *root, struct set_record *out, struct usher_error *err)
{
    json_t *members = part_of(root, "marked");
    size_t kept = 0;

    if (!is_absent(root, "marked") && !json_is_object(members)) {
        json_decref(members);
        return bad(err, "marked");
    }
    for (size_t i = 0; members != NULL && i < out->slot_count; i++) {
        struct record_slot *slot = &out->slots[i];
        clear_stale_mark(slot, members);
        if (!member_id_is_known(slot->id) && !slot->is_empty)
            continue; /* nothing is left to record for this slot */
        out->has_migrated_away &= slot->has_left;
        out->slots[kept++] = *slot;
    }
    out->slot_count = members != NULL ? kept : out->slot_count;
    json_decref(members);
    return true;
}

static bool read_replaced(const json_t *root, struct set_record *out, struct usher_error *err)
{
    json_t *list = part_of(root, "replaced");
    bool is_read = is_absent(root, "replaced") || (json_is_array(list) && json_array_size(list) <= FORGOTTEN_MAX);

    for (size_t i = 0; is_read && i < json_array_size(list); i++)
        is_read = read_id(json_array_get(list, i), &out->replaced[out->replaced_count++].value);
    json_decref(list);
    return is_read || bad(err, "replaced");
}

static bool read_bool(const json_t *root, const char *key, bool *out, struct usher_error *err)
{
    json_t *flag = part_of(root, key);
    bool is_read = is_absent(root, key) || json_is_boolean(flag);

    *out = json_is_true(flag);
    json_decref(flag);
    return is_read || bad(err, key);
}

static void read_snapshot(const json_t *root, struct set_record *out)
{
    json_t *snapshot = part_of(root, "snapshot");

    (void)taken_snapshot_read(snapshot, &out->snapshot);
    json_decref(snapshot);
}

static bool read_claims(const json_t *names, enum user_claim claim, struct record_users *out)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        if (name == NULL || !record_users_set(out, name, claim))
            return false;
    }
    return names == NULL || json_is_array(names);
}

/* No membership decision depends on this key, so an invalid one must not make the record unreadable. */
static void read_users(const json_t *root, struct record_users *out)
{
    json_t *users = part_of(root, "users");

    out->generation = json_integer_value(json_object_get(users, "generation"));
    if (!json_read_id(users, "cluster-id", &out->cluster.value) ||
        !json_read_bool(users, "sole-manager", &out->is_sole_manager) ||
        !json_read_bool(users, "joined", &out->has_joined) ||
        !read_claims(json_object_get(users, "former"), CLAIM_FORMER, out) ||
        !read_claims(json_object_get(users, "managed"), CLAIM_HELD, out))
        memset(out, 0, sizeof *out);
    json_decref(users);
}

/* An unreadable request must not count as no request, or the members that it stopped would start again. */
static bool read_restore(const json_t *root, struct set_record *out, struct usher_error *err)
{
    json_t *request = part_of(root, "restore");
    bool is_read = is_absent(root, "restore") || restore_request_read(request, &out->restore);

    json_decref(request);
    return is_read || bad(err, "restore");
}

/* A placeholder claim while a restore is pending. It makes agents that predate restores wait, instead of bootstrapping
 * an empty cluster. Current agents ignore it. */
static const char restore_claim[] = "restore-awaited";

/* The oldest records lack the key `others`. More client URLs than members then suggest a member outside the set. */
static bool read_others(const json_t *root, struct set_record *out, struct usher_error *err)
{
    size_t members = 0;

    if (!is_absent(root, "others"))
        return read_bool(root, "others", &out->has_others, err);
    for (size_t i = 0; i < out->slot_count; i++)
        members += member_id_is_known(out->slots[i].id) && !out->slots[i].has_left ? 1 : 0;
    out->has_others = out->endpoint_count > members;
    return true;
}

static bool read_root(json_t *root, struct set_record *out, struct usher_error *err)
{
    json_t *claim = json_object_get(root, "claim");
    const json_t *permit = json_object_get(root, "permit");

    if (claim != NULL && !json_is_object(claim))
        return bad(err, "claim");
    if (!json_read_id(root, "cluster-id", &out->cluster.value))
        return bad(err, "cluster-id");
    if (permit != NULL && !json_is_string(permit))
        return bad(err, "permit");
    if (permit != NULL)
        permit_list_parse(&out->permits, json_string_value(permit), PERMIT_FROM_RECORD);
    if (!read_text(claim, "slot", out->claim.slot, sizeof out->claim.slot, err) ||
        !read_text(claim, "nonce", out->claim.nonce, sizeof out->claim.nonce, err) ||
        !read_text(claim, "time", out->claim.time, sizeof out->claim.time, err))
        return false;
    if (claim != NULL && out->claim.slot[0] == '\0') /* ignoring a malformed claim would allow a second bootstrap */
        return bad(err, "claim");
    if (strcmp(out->claim.nonce, restore_claim) == 0)
        memset(&out->claim, 0, sizeof out->claim);
    read_snapshot(root, out);
    read_users(root, &out->users);
    return read_slots(json_object_get(root, "slots"), out, err) && read_arrays(root, out, err) &&
           read_bool(root, "moved-away", &out->has_migrated_away, err) && read_marks(root, "left", out, true, err) &&
           read_marks(root, "empty", out, false, err) && read_marked(root, out, err) && read_others(root, out, err) &&
           read_replaced(root, out, err) && read_restore(root, out, err);
}

bool record_json_read(const char *text, size_t length_bytes, struct set_record *out, struct usher_error *err)
{
    struct set_record *record = calloc(1, sizeof *record);
    json_error_t problem;
    json_t *root = json_loadb(text, length_bytes, JSON_REJECT_DUPLICATES, &problem);
    bool is_read = false;

    if (record == NULL)
        usher_error_set(err, "out of memory");
    else if (!json_is_object(root))
        usher_error_set(err, "the set record is not a JSON object: %s",
                        root == NULL ? problem.text : "found another JSON type");
    else
        is_read = read_root(root, record, err);
    if (is_read) {
        set_record_update_state(record);
        *out = *record;
    }
    json_decref(root);
    free(record);
    return is_read;
}

static json_t *permits_json(const struct permit_list *permits)
{
    char text[PERMITS_MAX * (PERMIT_NAME_BYTES + 32)] = "";

    for (size_t i = 0; i < permits->count; i++)
        text_append(text, sizeof text, ",", "%s=%s", permit_kind_name(permits->permits[i].kind),
                    permits->permits[i].name);
    return json_string(text);
}

/* Takes ownership of `value`. Returns false if that is NULL, or memory is short. */
static bool put(json_t *object, const char *key, json_t *value) { return json_object_set_new(object, key, value) == 0; }

static bool put_lists(json_t *root, const struct set_record *record)
{
    json_t *slots = json_object(), *endpoints = json_array(), *forgotten = json_array(), *replaced = json_array();
    bool is_put = true;

    for (size_t i = 0; i < record->slot_count; i++)
        is_put &= !member_id_is_known(record->slots[i].id) ||
                  put(slots, record->slots[i].name, json_hex_id(record->slots[i].id.value));
    for (size_t i = 0; i < record->endpoint_count; i++)
        is_put &= json_array_append_new(endpoints, json_string(record->endpoints[i])) == 0;
    for (size_t i = 0; i < record->forgotten_count; i++)
        is_put &= json_array_append_new(forgotten, json_hex_id(record->forgotten[i].value)) == 0;
    for (size_t i = 0; i < record->replaced_count; i++)
        is_put &= json_array_append_new(replaced, json_hex_id(record->replaced[i].value)) == 0;
    if (record->replaced_count > 0 || json_object_get(root, "replaced") != NULL)
        is_put &= json_object_set(root, "replaced", replaced) == 0;
    json_decref(replaced);
    is_put &= put(root, "slots", slots);
    is_put &= put(root, "endpoints", endpoints);
    is_put &= put(root, "forgotten", forgotten);
    return is_put;
}

/* Always written, even if empty, because a ConfigMap would keep the old value of an omitted key. */
static bool put_marks(json_t *root, const struct set_record *record)
{
    json_t *left = json_array(), *empty = json_array(), *marked = json_object();
    bool is_put = true;

    for (size_t i = 0; i < record->slot_count; i++) {
        const struct record_slot *slot = &record->slots[i];
        is_put &= !slot->has_left || json_array_append_new(left, json_string(slot->name)) == 0;
        is_put &= !slot->is_empty || json_array_append_new(empty, json_string(slot->name)) == 0;
        is_put &= !(slot->has_left || slot->is_empty) ||
                  put(marked, slot->name, member_id_is_known(slot->id) ? json_hex_id(slot->id.value) : json_string(""));
    }
    is_put &= put(root, "marked", marked);
    is_put &= put(root, "left", left);
    is_put &= put(root, "empty", empty);
    is_put &= put(root, "moved-away", json_string(record->has_migrated_away ? "true" : "false"));
    return put(root, "others", json_string(record->has_others ? "true" : "false")) && is_put;
}

static bool put_users(json_t *root, const struct record_users *users)
{
    char name[NAME_BYTES];
    enum user_claim claim;
    json_t *entry;
    bool is_put;

    if (!cluster_id_is_known(users->cluster) && !users->has_joined && users->generation == 0 &&
        users->claims[0] == '\0') {
        json_object_del(root, "users");
        return true;
    }
    entry = json_pack("{s:b, s:b, s:[], s:[]}", "sole-manager", (int)users->is_sole_manager, "joined",
                      (int)users->has_joined, "managed", "former");
    is_put = !cluster_id_is_known(users->cluster) || put(entry, "cluster-id", json_hex_id(users->cluster.value));
    if (users->generation > 0)
        is_put &= put(entry, "generation", json_integer(users->generation));
    for (size_t at = 0; (claim = record_users_next(users, &at, name)) != CLAIM_UNKNOWN;)
        is_put &= json_array_append_new(json_object_get(entry, claim == CLAIM_HELD ? "managed" : "former"),
                                        json_string(name)) == 0;
    return put(root, "users", entry) && is_put;
}

/* Overwrites the known keys, and preserves the others. Returns false if a value cannot be encoded (invalid UTF-8, out
 * of memory), because silently omitting a claim would allow a second bootstrap. */
static bool put_all(json_t *root, const struct set_record *record)
{
    bool is_put = put_lists(root, record) && put_marks(root, record) && put_users(root, &record->users);

    json_object_del(root, "claim");
    json_object_del(root, "cluster-id");
    json_object_del(root, "permit");
    if (record->claim.slot[0] != '\0')
        is_put &= put(root, "claim",
                      json_pack("{s:s, s:s, s:s}", "slot", record->claim.slot, "nonce", record->claim.nonce, "time",
                                record->claim.time));
    else if (set_record_awaits_restore(record))
        is_put &= put(root, "claim", json_pack("{s:s, s:s}", "slot", restore_claim, "nonce", restore_claim));
    if (cluster_id_is_known(record->cluster))
        is_put &= put(root, "cluster-id", json_hex_id(record->cluster.value));
    if (record->snapshot.at_s != 0)
        is_put &= put(root, "snapshot", taken_snapshot_new(&record->snapshot));
    if (record->restore.state != REQUEST_NONE || record->restore.min_revision > 0)
        is_put &= put(root, "restore", restore_request_new(&record->restore));
    if (record->permits.count > 0)
        is_put &= put(root, "permit", permits_json(&record->permits));
    return is_put;
}

bool record_json_write(const struct set_record *record, const char *old_text, size_t old_length_bytes,
                       struct bounded_text *out_text, struct usher_error *err)
{
    json_t *root = old_length_bytes > 0 ? json_loadb(old_text, old_length_bytes, 0, NULL) : NULL;
    char *dump = NULL;
    bool is_added;

    if (!json_is_object(root)) {
        json_decref(root);
        root = json_object();
    }
    if (root == NULL)
        return usher_error_set(err, "out of memory");
    if (put_all(root, record))
        dump = json_dumps(root, JSON_INDENT(2));
    json_decref(root);
    is_added = dump != NULL && bounded_text_add_c(out_text, dump) && bounded_text_add_c(out_text, "\n");
    free(dump);
    return is_added ||
           usher_error_set(err, "cannot encode the set record: it is too large, or a name is not valid UTF-8");
}

/* --- the restore request --- */
/* Agents of cf6b3d6 cannot read another state, and would stop for "pending". So a trial is "none" with an ID. */
static const char *const states[] = {
    [REQUEST_TRYING] = "none",     [REQUEST_NONE] = "none",         [REQUEST_PENDING] = "pending",
    [REQUEST_STARTED] = "started", [REQUEST_VERIFIED] = "verified", [REQUEST_WITHDRAWN] = "withdrawn",
};

static bool read_state(const json_t *object, enum restore_request_state *out)
{
    const char *name = json_get_text(object, "state");

    for (size_t i = 0; name != NULL && i < sizeof states / sizeof states[0]; i++)
        if (strcmp(name, states[i]) == 0) {
            const char *id = json_get_text(object, "id");
            *out = i == REQUEST_NONE && id != NULL && id[0] != '\0' ? REQUEST_TRYING : (enum restore_request_state)i;
            return true;
        }
    return false;
}

static bool read_members(json_t *members, struct restore_request *out)
{
    const char *slot;
    json_t *value;

    json_object_foreach (members, slot, value) {
        struct restore_member *member = restore_request_add(out, slot);
        if (member == NULL || !json_is_object(value) || !json_read_count(value, "revision", &member->revision))
            return false;
        member->is_lost = json_is_true(json_object_get(value, "lost"));
        member->has_stopped = json_is_true(json_object_get(value, "stopped"));
    }
    return members == NULL || json_is_object(members);
}

bool restore_request_read(const json_t *object, struct restore_request *out)
{
    memset(out, 0, sizeof *out);
    out->at_s = json_integer_value(json_object_get(object, "time"));
    out->snapshot_bytes = json_integer_value(json_object_get(object, "bytes"));
    out->is_for_outage = json_is_true(json_object_get(object, "outage"));
    out->awaits_sites = json_is_true(json_object_get(object, "awaits-sites"));
    out->accepts_newer_data = json_is_true(json_object_get(object, "accepts-newer-data"));
    /* The ID becomes part of a file name. */
    return read_state(object, &out->state) && json_read_text(object, "id", out->id, sizeof out->id) &&
           out->id[strspn(out->id, "0123456789abcdef")] == '\0' &&
           json_read_text(object, "slot", out->slot, sizeof out->slot) &&
           json_read_id(object, "replaces", &out->replaces.value) &&
           json_read_text(object, "location", out->location, sizeof out->location) &&
           json_read_text(object, "sha256", out->sha256, sizeof out->sha256) &&
           json_read_text(object, "why", out->why, sizeof out->why) &&
           json_read_count(object, "revision", &out->revision) &&
           json_read_count(object, "min-revision", &out->min_revision) &&
           read_members(json_object_get(object, "members"), out) &&
           json_read_urls(object, "old-endpoints", REMEMBERED_MAX, out->old_endpoints, &out->old_endpoint_count);
}

static bool put_request_lists(json_t *object, const struct restore_request *request)
{
    json_t *members = json_object_get(object, "members"), *urls = json_object_get(object, "old-endpoints");
    bool is_put = true;

    for (size_t i = 0; i < request->member_count; i++) {
        const struct restore_member *member = &request->members[i];
        json_t *value = json_pack("{s:b, s:b, s:I}", "lost", (int)member->is_lost, "stopped", (int)member->has_stopped,
                                  "revision", (json_int_t)member->revision);
        is_put &= json_object_set_new(members, member->slot, value) == 0;
    }
    for (size_t i = 0; i < request->old_endpoint_count; i++)
        is_put &= json_array_append_new(urls, json_string(request->old_endpoints[i])) == 0;
    return is_put;
}

json_t *restore_request_new(const struct restore_request *request)
{
    json_t *object = json_pack(
        "{s:s, s:s, s:I, s:s, s:o, s:s, s:s, s:I, s:I, s:I, s:b, s:b, s:s, s:{}, s:[]}", "state",
        states[request->state], "id", request->id, "time", (json_int_t)request->at_s, "slot", request->slot, "replaces",
        json_hex_id(request->replaces.value), "location", request->location, "sha256", request->sha256, "revision",
        (json_int_t)request->revision, "min-revision", (json_int_t)request->min_revision, "bytes",
        (json_int_t)request->snapshot_bytes, "outage", (int)request->is_for_outage, "accepts-newer-data",
        (int)request->accepts_newer_data, "why", request->why, "members", "old-endpoints");

    if (!cluster_id_is_known(request->replaces)) /* only min-revision is recorded, and "0" is not a valid ID */
        (void)json_object_del(object, "replaces");
    if (object != NULL && put_request_lists(object, request) &&
        (!request->awaits_sites || json_object_set_new(object, "awaits-sites", json_true()) == 0))
        return object;
    json_decref(object);
    return NULL;
}

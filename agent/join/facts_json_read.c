#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "facts_json_restore.h"
#include "facts_names.h"
#include "usher/join/facts_json.h"
#include "usher/record/record_json.h"
#include "usher/util/json_fields.h"

/* The first bad value is kept; later ones do not overwrite it. */
struct reading {
    bool is_bad;
    struct usher_error *err;
};

static void bad(struct reading *reading, const char *key, const char *wanted)
{
    if (!reading->is_bad)
        usher_error_set(reading->err, "invalid facts file: \"%s\" must be %s", key, wanted);
    reading->is_bad = true;
}

static json_t *read_object(struct reading *reading, const json_t *object, const char *key)
{
    json_t *value = json_object_get(object, key);

    if (value != NULL && !json_is_object(value))
        bad(reading, key, "an object");
    return json_is_object(value) ? value : NULL;
}

/* NULL also for an absent list. */
static const json_t *read_list(struct reading *reading, const json_t *object, const char *key, size_t max,
                               const char *of)
{
    const json_t *value = json_object_get(object, key);
    char wanted[64];

    snprintf(wanted, sizeof wanted, "a list of at most %zu %s", max, of);
    if (value != NULL && (!json_is_array(value) || json_array_size(value) > max)) {
        bad(reading, key, wanted);
        return NULL;
    }
    return value;
}

static void bad_name(struct reading *reading, const char *key, const struct name_table *table)
{
    char wanted[512] = "one of:";

    for (size_t i = 0; i < table->count; i++)
        snprintf(wanted + strlen(wanted), sizeof wanted - strlen(wanted), "%s %s", i > 0 ? "," : "", table->names[i]);
    bad(reading, key, wanted);
}

static int read_enum_value(struct reading *reading, const json_t *value, const char *key,
                           const struct name_table *table)
{
    for (size_t i = 0; json_is_string(value) && i < table->count; i++)
        if (strcmp(json_string_value(value), table->names[i]) == 0)
            return (int)i;
    bad_name(reading, key, table);
    return 0;
}

static int read_enum(struct reading *reading, const json_t *object, const char *key, const struct name_table *table)
{
    const json_t *value = json_object_get(object, key);

    return value == NULL ? 0 : read_enum_value(reading, value, key, table);
}

static uint64_t read_hex_value(struct reading *reading, const json_t *value, const char *key)
{
    uint64_t id = 0;

    if (value == NULL || (json_is_string(value) && json_string_value(value)[0] == '\0'))
        return 0;
    if (!json_is_string(value) || !id_from_hex(json_string_value(value), &id))
        bad(reading, key, "a hexadecimal ID");
    return id;
}

static uint64_t read_hex(struct reading *reading, const json_t *object, const char *key)
{
    return read_hex_value(reading, json_object_get(object, key), key);
}

static void read_text(struct reading *reading, const json_t *object, const char *key, char *out, size_t out_bytes)
{
    if (!json_read_text(object, key, out, out_bytes))
        bad(reading, key, "a string within the length limit");
}

static bool read_bool(struct reading *reading, const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);

    if (value != NULL && !json_is_boolean(value))
        bad(reading, key, "true or false");
    return json_is_true(value);
}

static int64_t read_number(struct reading *reading, const json_t *object, const char *key, int64_t missing)
{
    const json_t *value = json_object_get(object, key);

    if (value == NULL)
        return missing;
    if (!json_is_integer(value))
        bad(reading, key, "an integer");
    return json_integer_value(value);
}

static void read_urls(struct reading *reading, const json_t *object, const char *key, struct url_list *out)
{
    const json_t *array = read_list(reading, object, key, MEMBER_URLS_MAX, "URLs"), *value;
    size_t i;

    json_array_foreach(array, i, value)
    {
        if (!json_is_string(value) || json_string_length(value) >= URL_BYTES) {
            bad(reading, key, "a list of URLs");
            return;
        }
        memcpy(out->url[i], json_string_value(value), json_string_length(value) + 1);
        out->count = i + 1;
    }
}

static void read_permits(struct reading *reading, const json_t *object, const char *key, enum permit_source source,
                         struct permit_list *out)
{
    const json_t *array = read_list(reading, object, key, PERMITS_MAX, "permits"), *value;
    size_t i;

    json_array_foreach(array, i, value)
    {
        if (!json_is_string(value)) {
            bad(reading, key, "a list of permits");
            return;
        }
        permit_list_parse(out, json_string_value(value), source);
    }
}

/* null means that the member was not queried. Older files lack the key, and have the versions with the endpoints
 * (take_versions). */
static void read_version(struct reading *reading, const json_t *object, struct member *out)
{
    out->was_asked_version = !json_is_null(json_object_get(object, "version"));
    if (out->was_asked_version)
        read_text(reading, object, "version", out->version, sizeof out->version);
}

static void read_members(struct reading *reading, const json_t *object, struct member_list *out)
{
    const json_t *array = read_list(reading, object, "members", MEMBERS_MAX, "members"), *value;
    size_t i;

    json_array_foreach(array, i, value)
    {
        if (!json_is_object(value))
            bad(reading, "members", "a list of objects");
        struct member *member = &out->members[i];
        member->id.value = read_hex(reading, value, "id");
        member->is_learner = read_bool(reading, value, "learner");
        read_text(reading, value, "name", member->name, sizeof member->name);
        read_urls(reading, value, "peer-urls", &member->peer_urls);
        read_urls(reading, value, "client-urls", &member->client_urls);
        read_version(reading, value, member);
        out->count = i + 1;
    }
}

static void read_endpoints(struct reading *reading, const json_t *object, struct cluster_view *out)
{
    const json_t *array = read_list(reading, object, "endpoints", ENDPOINTS_MAX, "endpoints"), *value;
    size_t i;

    json_array_foreach(array, i, value)
    {
        if (!json_is_object(value))
            bad(reading, "endpoints", "a list of objects");
        struct endpoint_view *endpoint = &out->endpoints[i];
        read_text(reading, value, "address", endpoint->address, sizeof endpoint->address);
        read_text(reading, value, "version", endpoint->version, sizeof endpoint->version);
        read_text(reading, value, "problem", endpoint->problem, sizeof endpoint->problem);
        endpoint->is_remembered = read_bool(reading, value, "remembered");
        endpoint->is_learner = read_bool(reading, value, "learner");
        endpoint->state = (enum endpoint_state)read_enum(reading, value, "state", &names_endpoint);
        endpoint->reach = (enum reach)read_enum(reading, value, "reach", &names_reach);
        endpoint->cluster.value = read_hex(reading, value, "cluster");
        endpoint->member.value = read_hex(reading, value, "member");
        endpoint->leader.value = read_hex(reading, value, "leader");
        endpoint->db_size_bytes = read_number(reading, value, "db-size-bytes", -1);
        out->endpoint_count = i + 1;
    }
}

static void take_versions(struct cluster_view *view)
{
    for (size_t i = 0; i < view->list.count; i++) {
        struct member *member = &view->list.members[i];
        const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, view->cluster, member->id);
        if (endpoint != NULL && member->was_asked_version && member->version[0] == '\0')
            memcpy(member->version, endpoint->version, sizeof member->version);
    }
}

static void read_view(struct reading *reading, const json_t *object, struct cluster_view *out)
{
    out->live = (enum live_cluster)read_enum(reading, object, "live", &names_live);
    out->cluster.value = read_hex(reading, object, "cluster");
    out->list_from.value = read_hex(reading, object, "list-from");
    out->access = (enum reason)read_number(reading, object, "access", 0); /* by its number */
    read_text(reading, object, "version", out->version, sizeof out->version);
    read_members(reading, object, &out->list);
    read_endpoints(reading, object, out);
    take_versions(out);
}

static void read_record(struct reading *reading, json_t *object, struct set_record *out)
{
    json_t *slots = read_object(reading, object, "slots"), *value;
    const json_t *forgotten = read_list(reading, object, "forgotten", FORGOTTEN_MAX, "cluster IDs");
    const json_t *replaced = read_list(reading, object, "replaced", FORGOTTEN_MAX, "cluster IDs");
    const char *name;
    size_t i;

    out->state = (enum record_state)read_enum(reading, object, "state", &names_record);
    out->cluster.value = read_hex(reading, object, "cluster");
    read_text(reading, object, "claim-slot", out->claim.slot, sizeof out->claim.slot);
    read_text(reading, object, "claim-nonce", out->claim.nonce, sizeof out->claim.nonce);
    read_permits(reading, object, "permits", PERMIT_FROM_RECORD, &out->permits);
    out->has_migrated_away = read_bool(reading, object, "moved-away");
    out->has_others = read_bool(reading, object, "others");
    if (json_object_size(slots) > SLOTS_MAX) {
        bad(reading, "record", "within the limit on the number of slots");
        return;
    }
    json_object_foreach(slots, name, value)
    {
        if (strlen(name) >= NAME_BYTES) { /* truncation could merge two slots */
            bad(reading, "slots", "an object whose keys are within the length limit");
            return;
        }
        snprintf(out->slots[out->slot_count].name, NAME_BYTES, "%s", name);
        out->slots[out->slot_count++].id.value = read_hex_value(reading, value, name);
    }
    (void)record_json_mark_slots(read_list(reading, object, "left", SLOTS_MAX, "slots"), true, out);
    (void)record_json_mark_slots(read_list(reading, object, "empty", SLOTS_MAX, "slots"), false, out);
    out->endpoint_count = (size_t)read_number(reading, object, "endpoints", 0); /* only the count is saved */
    if (out->endpoint_count > REMEMBERED_MAX)
        bad(reading, "endpoints", "a number within the limit on endpoints");
    json_array_foreach(replaced, i, value) out->replaced[out->replaced_count++].value =
        read_hex_value(reading, value, "replaced");
    json_array_foreach(forgotten, i, value) out->forgotten[out->forgotten_count++].value =
        read_hex_value(reading, value, "forgotten");
}

static void read_volume(struct reading *reading, const json_t *object, struct volume_facts *out)
{
    out->is_readable = (enum tri)read_enum(reading, object, "readable", &names_tri);
    out->is_of_other_slot = (enum tri)read_enum(reading, object, "another-slots", &names_tri);
    read_text(reading, object, "owner-slot", out->owner_slot, sizeof out->owner_slot);
    out->left.cluster.value = read_hex(reading, object, "left-cluster");
    out->left.member.value = read_hex(reading, object, "left-member");
    out->join_record.cluster.value = read_hex(reading, object, "join-record-cluster");
    out->join_record.member.value = read_hex(reading, object, "join-record-member");
    read_text(reading, object, "nonce", out->nonce, sizeof out->nonce);
    out->cluster.value = read_hex(reading, object, "cluster");
    out->nonce_was_used = read_bool(reading, object, "nonce-used");
    out->has_trace = read_bool(reading, object, "trace");
}

static void read_settings(struct reading *reading, const json_t *object, struct join_settings *out)
{
    read_text(reading, object, "slot", out->slot_name, sizeof out->slot_name);
    read_text(reading, object, "name", out->name, sizeof out->name);
    read_urls(reading, object, "peer-urls", &out->peer_urls);
    out->bootstrap = (enum bootstrap_mode)read_enum(reading, object, "bootstrap", &names_bootstrap);
    read_text(reading, object, "bootstrap-once-name", out->bootstrap_once_name, sizeof out->bootstrap_once_name);
    out->expected_cluster.value = read_hex(reading, object, "expected-cluster");
    out->rejoin = (enum rejoin_policy)read_enum(reading, object, "rejoin", &names_rejoin);
    out->stale_data = (enum data_policy)read_enum(reading, object, "stale-data", &names_policy);
    out->lost_data = (enum data_policy)read_enum(reading, object, "lost-data", &names_policy);
    out->unreadable_data = (enum data_policy)read_enum(reading, object, "unreadable-data", &names_policy);
    out->has_set_record = read_bool(reading, object, "has-set-record");
}

static void read_set(struct reading *reading, const json_t *object, struct stateful_set_facts *out)
{
    *out = (struct stateful_set_facts){.answer = object == NULL ? API_UNKNOWN : API_FOUND};
    read_text(reading, object, "name", out->name, sizeof out->name);
    out->is_deleted = read_bool(reading, object, "deleted");
    out->start = read_number(reading, object, "start", 0);
    out->replicas = read_number(reading, object, "replicas", -1);
    out->created = read_number(reading, object, "created", -1);
    out->ready = read_number(reading, object, "ready", -1);
    out->is_ordered = read_bool(reading, object, "ordered");
}

static void read_reaches(struct reading *reading, const json_t *array, enum reach *out)
{
    const json_t *value;
    size_t i;

    if (!json_is_array(array) || json_array_size(array) > MEMBER_URLS_MAX) {
        bad(reading, "ways", "an object whose lists are within the length limit");
        return;
    }
    json_array_foreach(array, i, value) out[i] = (enum reach)read_enum_value(reading, value, "ways", &names_reach);
}

static void read_holder(struct reading *reading, const json_t *object, struct url_holder *out)
{
    if (object == NULL)
        return;
    out->is_held = true;
    out->member.value = read_hex(reading, object, "member");
    read_text(reading, object, "url", out->url, sizeof out->url);
    read_text(reading, object, "address", out->address, sizeof out->address);
}

static void read_reachability(struct reading *reading, const json_t *object, struct reachability_facts *out)
{
    const json_t *ours = json_object_get(object, "ours"),
                 *members = read_list(reading, object, "members", MEMBERS_MAX, "members"), *value;
    size_t i;

    out->is_asked = object != NULL;
    out->asked_for_ms = read_number(reading, object, "asked-for-ms", 0);
    if (ours != NULL)
        read_reaches(reading, ours, out->ours);
    json_array_foreach(members, i, value) read_reaches(reading, value, out->members[i]);
    read_holder(reading, read_object(reading, object, "held-by"), &out->holder);
}

static size_t read_ids(struct reading *reading, const json_t *object, const char *key, size_t max,
                       struct member_id *out)
{
    const json_t *ids = read_list(reading, object, key, max, "member IDs"), *value;
    size_t i;

    json_array_foreach(ids, i, value) out[i].value = read_hex_value(reading, value, key);
    return json_array_size(ids);
}

static void read_database(struct reading *reading, const json_t *object, struct database_facts *out)
{
    out->applied_index = (uint64_t)read_number(reading, object, "applied", 0);
    out->member_count = (size_t)read_number(reading, object, "members", 0);
    out->known_count = read_ids(reading, object, "known", KNOWN_MEMBERS_MAX, out->known);
    if (out->member_count > out->known_count)
        bad(reading, "members", "at most the number of IDs in \"known\"");
}

static void read_restore(struct reading *reading, const json_t *root, struct join_facts *out)
{
    out->plan_restores = read_bool(reading, root, "plan-restores");
    out->others_may_run = read_bool(reading, root, "others-may-run");
    out->settings.restores = json_object_get(root, "restore") != NULL;
    if (out->settings.restores)
        out->restore = (enum restore_state)read_enum(reading, root, "restore", &names_restore);
}

static void read_root(struct reading *reading, json_t *root, struct facts_storage *storage, struct join_facts *out)
{
    const json_t *view = read_object(reading, root, "view");
    json_t *record = read_object(reading, root, "record");

    out->etcd_runs_here = (enum tri)read_enum(reading, root, "etcd-lives", &names_tri);
    out->has_plan = read_bool(reading, root, "has-plan");
    out->pod_turned_removed = read_bool(reading, root, "pod-was-removed");
    out->data_dir_state = (enum data_dir_state)read_enum(reading, root, "data-place", &names_place);
    out->wal.state = (enum wal_state)read_enum(reading, root, "wal", &names_wal);
    out->wal.cluster.value = read_hex(reading, root, "wal-cluster");
    out->wal.member.value = read_hex(reading, root, "wal-member");
    out->our_connectivity = (enum peer_connectivity)read_enum(reading, root, "our-gauge", &names_gauge);
    out->our_id_has_traffic = read_bool(reading, root, "our-id-heard");
    out->record_unread_ms = read_number(reading, root, "record-unread-ms", 0);
    out->remains_hold_keys = (enum tri)read_enum(reading, root, "remains-hold-keys", &names_tri);
    out->polled_for_ms = read_number(reading, root, "looked-for-ms", 0);
    out->since_our_removal_ms = read_number(reading, root, "since-our-removal-ms", -1);
    out->learners_refused = (size_t)read_number(reading, root, "learners-refused", 0);
    out->free_bytes = read_number(reading, root, "free-bytes", -1);
    out->learner_gone_ms = read_number(reading, root, "learner-gone-ms", 0);
    out->bootstrap.remembered.value = read_hex(reading, root, "remembered");
    read_text(reading, root, "founder", out->bootstrap.bootstrapper, sizeof out->bootstrap.bootstrapper);
    out->bootstrap.has_older_volume = json_object_get(root, "elder-volume") != NULL;
    out->bootstrap.elder = read_number(reading, root, "elder-volume", 0);
    read_text(reading, root, "rival", out->bootstrap.rival, sizeof out->bootstrap.rival);
    if (json_object_get(root, "learner-gauge") != NULL) /* absent in older files */
        out->learner_connectivity = (enum peer_connectivity)read_enum(reading, root, "learner-gauge", &names_gauge);
    if (json_object_get(root, "etcd-starts") != NULL)
        out->etcd_starts = (enum tri)read_enum(reading, root, "etcd-starts", &names_tri);
    out->sync_is_asked = json_object_get(root, "voters-in-sync") != NULL;
    out->voters_in_sync = (size_t)json_integer_value(json_object_get(root, "voters-in-sync"));
    out->etcd_is_tried = read_bool(reading, root, "etcd-tried");
    if (read_bool(reading, root, "ushers-silent")) /* up to 0.1, the agent was not named */
        memcpy(out->bootstrap.silent, "?", sizeof "?");
    read_text(reading, root, "silent-usher", out->bootstrap.silent, sizeof out->bootstrap.silent);
    out->quota_bytes = read_number(reading, root, "quota-bytes", 0);
    read_permits(reading, root, "file-permits", PERMIT_FROM_FILE, &out->file_permits);
    read_text(reading, root, "etcd-version", out->etcd_version, sizeof out->etcd_version);
    out->log = (enum wal_compat)read_enum(reading, root, "log", &names_log);
    out->has_v2_keys = (enum tri)read_enum(reading, root, "v2-keys", &names_tri);
    read_text(reading, root, "downgrade-to", out->downgrade_to, sizeof out->downgrade_to);
    out->has_api = read_bool(reading, root, "has-api");
    out->set_was_ready = read_bool(reading, root, "set-was-ready");
    out->is_called = (enum tri)read_enum(reading, root, "called", &names_tri); /* absent in older files */
    out->has_own_list = read_bool(reading, root, "has-own-list");
    out->here.count = read_ids(reading, root, "here", MEMBERS_MAX, out->here.ids);
    out->has_wal_dir = read_bool(reading, root, "has-wal-dir");
    out->wal.is_denied = read_bool(reading, root, "data-denied");
    read_database(reading, read_object(reading, root, "database"), &out->database);
    read_reachability(reading, read_object(reading, root, "ways"), &out->ways);
    read_set(reading, read_object(reading, root, "set"), &out->set);
    if (read_bool(reading, root, "set-missing"))
        out->set.answer = API_NOT_FOUND;
    read_volume(reading, read_object(reading, root, "volume"), &out->volume);
    read_settings(reading, read_object(reading, root, "settings"), &out->settings);
    read_restore(reading, root, out);
    if (view != NULL) {
        read_view(reading, view, &storage->view);
        out->view = &storage->view;
    }
    if (record != NULL) {
        read_record(reading, record, &storage->record);
        out->record = &storage->record;
    }
    if (!facts_json_take_restore(root, &storage->record, out))
        bad(reading, "restore-facts", "in the format that etcd-usher writes");
}

bool facts_json_read(const char *text, size_t length_bytes, struct facts_storage *storage, struct join_facts *out,
                     struct usher_error *err)
{
    struct reading reading = {.err = err};
    json_error_t problem;
    json_t *root = json_loadb(text, length_bytes, JSON_REJECT_DUPLICATES, &problem);

    memset(storage, 0, sizeof *storage);
    memset(out, 0, sizeof *out);
    if (!json_is_object(root)) {
        json_decref(root);
        return usher_error_set(err, "invalid facts file: %s (line %d)",
                               root == NULL ? problem.text : "not a JSON object", problem.line);
    }
    if (json_integer_value(json_object_get(root, "version")) != 1)
        bad(&reading, "version", "1");
    else
        read_root(&reading, root, storage, out);
    json_decref(root);
    return !reading.is_bad;
}

#include "usher/member/join/facts_json.h"

#include <stdlib.h>
#include <string.h>

#include "facts_fields.h"
#include "usher/record/record_json.h"
#include "usher/util/json_fields.h"

static const char *const tri_names[] = {"unknown", "no", "yes", NULL};
static const char *const data_dir_names[] = {"unknown",       "good",         "missing",  "not-mounted",
                                             "wal-elsewhere", "wal-is-mount", "unlisted", NULL};
static const char *const wal_names[] = {"unknown", "none", "ids", "remains", "torn", "unreadable", NULL};
static const char *const log_names[] = {"unknown", "for-all", "up-to-3.6", "up-to-3.5", NULL};
static const char *const live_names[] = {"unknown", "unreachable", "no-quorum", "reachable", NULL};
static const char *const endpoint_names[] = {"unknown", "unreachable", "no-quorum", "learner",
                                             "serving", "refuses",     NULL};
static const char *const reach_names[] = {"unknown", "no-name", "refused", "silent", "accepts", NULL};
static const char *const connectivity_names[] = {"unknown", "connected", "down", NULL};
static const char *const record_names[] = {"unknown", "not-configured", "unreadable", "empty",
                                           "claimed", "cluster",        NULL};
static const char *const ownership_names[] = {"unknown", "ours", "presumed", "unproven", "foreign", NULL};
static const char *const bootstrap_names[] = {"unknown", "never", "record", "once", NULL};
static const char *const restore_names[] = {"unknown", "comes", "failed", "too-new", "ready", NULL};
static const char *const policy_names[] = {"unknown", "refuse", "act", NULL};
static const char *const rejoin_names[] = {"unknown", "at-start", "always", "never", NULL};

static const struct field member_fields[] = {
    {"id", FIELD_ID, AT(member, id)},
    {"name", FIELD_TEXT, AT(member, name)},
    {"learner", FIELD_BOOL, AT(member, is_learner)},
    {"peer-urls", FIELD_TEXT, LIST(member, peer_urls.url, peer_urls.count, "URLs")},
    {"client-urls", FIELD_TEXT, LIST(member, client_urls.url, client_urls.count, "URLs")},
    {.key = "version"},
    {0},
};

static const struct field endpoint_fields[] = {
    {"address", FIELD_TEXT, AT(endpoint_view, address)},
    {"remembered", FIELD_BOOL, AT(endpoint_view, is_remembered)},
    {"own-service", FIELD_BOOL, AT(endpoint_view, is_from_own_service)},
    {"state", FIELD_ENUM, AT(endpoint_view, state), .names = endpoint_names},
    {"reach", FIELD_ENUM, AT(endpoint_view, reach), .names = reach_names},
    {"cluster", FIELD_ID, AT(endpoint_view, cluster)},
    {"member", FIELD_ID, AT(endpoint_view, member)},
    {"leader", FIELD_ID, AT(endpoint_view, leader)},
    {"learner", FIELD_BOOL, AT(endpoint_view, is_learner)},
    {"db-size-bytes", FIELD_NUMBER, AT(endpoint_view, db_size_bytes), .missing = -1},
    {"version", FIELD_TEXT, AT(endpoint_view, version)},
    {"problem", FIELD_TEXT, AT(endpoint_view, problem)},
    {"raft-index", FIELD_NUMBER, AT(endpoint_view, raft_index)},
    {"has-quorum", FIELD_BOOL, AT(endpoint_view, has_quorum)},
    {"no-space", FIELD_ID, LIST(endpoint_view, no_space.members, no_space.count, "member IDs")},
    {0},
};

static const struct field view_fields[] = {
    {"live", FIELD_ENUM, AT(cluster_view, live), .names = live_names},
    {"cluster", FIELD_ID, AT(cluster_view, cluster)},
    {"list-from", FIELD_ID, AT(cluster_view, list_from)},
    {.key = "access"},
    {"version", FIELD_TEXT, AT(cluster_view, version)},
    {"members", FIELD_OBJECT, LIST(cluster_view, list.members, list.count, "members"), .fields = member_fields},
    {"endpoints", FIELD_OBJECT, LIST(cluster_view, endpoints, endpoint_count, "endpoints"), .fields = endpoint_fields},
    {0},
};

static const struct field record_fields[] = {
    {"state", FIELD_ENUM, AT(set_record, state), .names = record_names},
    {"claim-slot", FIELD_TEXT, AT(set_record, claim.slot)},
    {"claim-nonce", FIELD_TEXT, AT(set_record, claim.nonce)},
    {"cluster", FIELD_ID, AT(set_record, cluster)},
    {.key = "slots"},
    {"forgotten", FIELD_ID, LIST(set_record, forgotten, forgotten_count, "cluster IDs")},
    {.key = "permits"},
    {"moved-away", FIELD_BOOL, AT(set_record, has_migrated_away)},
    {"others", FIELD_BOOL, AT(set_record, has_others)},
    {.key = "left"},
    {.key = "empty"},
    {"endpoints", FIELD_COUNT, AT(set_record, endpoint_count)},
    {"replaced", FIELD_ID, LIST(set_record, replaced, replaced_count, "cluster IDs")},
    {"ownership", FIELD_ENUM, AT(set_record, ownership.verdict), .names = ownership_names},
    {"owner", FIELD_TEXT, AT(set_record, ownership.owner)},
    {"place", FIELD_TEXT, AT(set_record, ownership.place)},
    {"owned-cluster", FIELD_ID, AT(set_record, ownership.cluster)},
    {"owned-nonce", FIELD_TEXT, AT(set_record, ownership.nonce)},
    {0},
};

static const struct field settings_fields[] = {
    {"slot", FIELD_TEXT, AT(join_settings, slot_name)},
    {"name", FIELD_TEXT, AT(join_settings, name)},
    {"peer-urls", FIELD_TEXT, LIST(join_settings, peer_urls.url, peer_urls.count, "URLs")},
    {"bootstrap", FIELD_ENUM, AT(join_settings, bootstrap), .names = bootstrap_names},
    {"bootstrap-once-name", FIELD_TEXT, AT(join_settings, bootstrap_once_name)},
    {"expected-cluster", FIELD_ID, AT(join_settings, expected_cluster)},
    {"rejoin", FIELD_ENUM, AT(join_settings, rejoin), .names = rejoin_names},
    {"stale-data", FIELD_ENUM, AT(join_settings, stale_data), .names = policy_names},
    {"lost-data", FIELD_ENUM, AT(join_settings, lost_data), .names = policy_names},
    {"unreadable-data", FIELD_ENUM, AT(join_settings, unreadable_data), .names = policy_names},
    {"has-set-record", FIELD_BOOL, AT(join_settings, has_set_record)},
    {0},
};

static const struct field volume_fields[] = {
    {"readable", FIELD_ENUM, AT(volume_facts, is_readable), .names = tri_names},
    {"another-slots", FIELD_ENUM, AT(volume_facts, is_of_other_slot), .names = tri_names},
    {"owner-slot", FIELD_TEXT, AT(volume_facts, owner_slot)},
    {"left-cluster", FIELD_ID, AT(volume_facts, left.cluster)},
    {"left-member", FIELD_ID, AT(volume_facts, left.member)},
    {"join-record-cluster", FIELD_ID, AT(volume_facts, join_record.cluster)},
    {"join-record-member", FIELD_ID, AT(volume_facts, join_record.member)},
    {"rollback-cluster", FIELD_ID, AT(volume_facts, rollback.cluster)},
    {"rollback-member", FIELD_ID, AT(volume_facts, rollback.member)},
    {"rollback-lists-member", FIELD_BOOL, AT(volume_facts, rollback.forbids_start)},
    {"cluster", FIELD_ID, AT(volume_facts, cluster)},
    {"nonce", FIELD_TEXT, AT(volume_facts, nonce)},
    {"nonce-used", FIELD_BOOL, AT(volume_facts, nonce_was_used)},
    {"trace", FIELD_BOOL, AT(volume_facts, has_trace)},
    {0},
};

static const struct field holder_fields[] = {
    {"member", FIELD_ID, AT(url_holder, member)},
    {"url", FIELD_TEXT, AT(url_holder, url)},
    {"address", FIELD_TEXT, AT(url_holder, address)},
    {0},
};

static const struct field reachability_fields[] = {
    {"asked-for-ms", FIELD_NUMBER, AT(reachability_facts, asked_for_ms)},
    {.key = "ours"},
    {.key = "members"},
    {"held-by", FIELD_OBJECT, AT(reachability_facts, holder), .fields = holder_fields,
     ONLY_IF(reachability_facts, holder.is_held)},
    {0},
};

static const struct field set_fields[] = {
    {"name", FIELD_TEXT, AT(stateful_set_facts, name)},
    {"deleted", FIELD_BOOL, AT(stateful_set_facts, is_deleted)},
    {"ordered", FIELD_BOOL, AT(stateful_set_facts, is_ordered)},
    {"start", FIELD_NUMBER, AT(stateful_set_facts, start)},
    {"replicas", FIELD_NUMBER, AT(stateful_set_facts, replicas), .missing = -1},
    {"created", FIELD_NUMBER, AT(stateful_set_facts, created), .missing = -1},
    {"ready", FIELD_NUMBER, AT(stateful_set_facts, ready), .missing = -1},
    {0},
};

static const struct field database_fields[] = {
    {"applied", FIELD_NUMBER, AT(database_facts, applied_index)},
    {"members", FIELD_COUNT, AT(database_facts, member_count)},
    {"known", FIELD_ID, LIST(database_facts, known, known_count, "member IDs")},
    {0},
};

static const struct field root_fields[] = {
    {.key = "version"},
    {"etcd-lives", FIELD_ENUM, AT(join_facts, etcd_runs_here), .names = tri_names},
    {"has-plan", FIELD_BOOL, AT(join_facts, has_plan)},
    {"pod-was-removed", FIELD_BOOL, AT(join_facts, pod_turned_removed)},
    {"data-place", FIELD_ENUM, AT(join_facts, data_dir_state), .names = data_dir_names},
    {"wal", FIELD_ENUM, AT(join_facts, wal.state), .names = wal_names},
    {"wal-cluster", FIELD_ID, AT(join_facts, wal.cluster)},
    {"wal-member", FIELD_ID, AT(join_facts, wal.member)},
    {"volume", FIELD_OBJECT, AT(join_facts, volume), .fields = volume_fields},
    {"our-gauge", FIELD_ENUM, AT(join_facts, our_connectivity), .names = connectivity_names},
    {.key = "removal-keeps-quorum"},
    {"looked-for-ms", FIELD_NUMBER, AT(join_facts, polled_for_ms)},
    {"since-our-removal-ms", FIELD_NUMBER, AT(join_facts, since_our_removal_ms), .missing = -1},
    {"learners-refused", FIELD_COUNT, AT(join_facts, learners_refused)},
    {"free-bytes", FIELD_NUMBER, AT(join_facts, free_bytes), .missing = -1},
    {"settings", FIELD_OBJECT, AT(join_facts, settings), .fields = settings_fields},
    {.key = "file-permits"},
    {"etcd-version", FIELD_TEXT, AT(join_facts, etcd_version)},
    {"log", FIELD_ENUM, AT(join_facts, log), .names = log_names},
    {"v2-keys", FIELD_ENUM, AT(join_facts, has_v2_keys), .names = tri_names},
    {"downgrade-to", FIELD_TEXT, AT(join_facts, downgrade_to)},
    {"record-unread-ms", FIELD_NUMBER, AT(join_facts, record_unread_ms)},
    {"remains-hold-keys", FIELD_ENUM, AT(join_facts, remains_hold_keys), .names = tri_names},
    {"has-api", FIELD_BOOL, AT(join_facts, has_api)},
    {"set-was-ready", FIELD_BOOL, AT(join_facts, set_was_ready)},
    {"rollback-forbids-start", FIELD_BOOL, AT(join_facts, rollback.forbids_start)},
    {"our-id-heard", FIELD_BOOL, AT(join_facts, our_id_has_traffic)},
    {.key = "set-missing"},
    {"set", FIELD_OBJECT, AT(join_facts, set), .fields = set_fields},
    {"learner-gone-ms", FIELD_NUMBER, AT(join_facts, learner_gone_ms)},
    {"remembered", FIELD_ID, AT(join_facts, bootstrap.remembered)},
    {"founder", FIELD_TEXT, AT(join_facts, bootstrap.bootstrapper)},
    {"elder-volume", FIELD_NUMBER, AT(join_facts, bootstrap.older_ordinal),
     ONLY_IF(join_facts, bootstrap.has_older_volume)},
    {"rival", FIELD_TEXT, AT(join_facts, bootstrap.rival)},
    {"listed-peer", FIELD_TEXT, AT(join_facts, bootstrap.listed_peer)},
    {"learner-gauge", FIELD_ENUM, AT(join_facts, learner_connectivity), .names = connectivity_names},
    {.key = "ushers-silent"},
    {"silent-usher", FIELD_TEXT, AT(join_facts, bootstrap.unresponsive)},
    {"restore", FIELD_ENUM, AT(join_facts, restore), .names = restore_names, ONLY_IF(join_facts, settings.restores)},
    {"plan-restores", FIELD_BOOL, AT(join_facts, plan_restores)},
    {"others-may-run", FIELD_BOOL, AT(join_facts, others_may_run)},
    {"quota-bytes", FIELD_NUMBER, AT(join_facts, quota_bytes)},
    {"has-wal-dir", FIELD_BOOL, AT(join_facts, has_wal_dir)},
    {"etcd-tried", FIELD_BOOL, AT(join_facts, etcd_is_tried)},
    {"etcd-starts", FIELD_ENUM, AT(join_facts, etcd_starts), .names = tri_names},
    {"voters-in-sync", FIELD_COUNT, AT(join_facts, voters_in_sync), ONLY_IF(join_facts, sync_is_asked)},
    {"proxy-variable", FIELD_TEXT, AT(join_facts, proxied.variable)},
    {"data-denied", FIELD_BOOL, AT(join_facts, wal.is_denied)},
    {"called", FIELD_ENUM, AT(join_facts, is_dialed), .names = tri_names},
    {"has-own-list", FIELD_BOOL, AT(join_facts, has_own_list)},
    {"here", FIELD_ID, LIST(join_facts, here.ids, here.count, "member IDs")},
    {"database", FIELD_OBJECT, AT(join_facts, database), .fields = database_fields},
    {"ways", FIELD_OBJECT, AT(join_facts, reachability), .fields = reachability_fields,
     ONLY_IF(join_facts, reachability.is_asked)},
    {0},
};

static json_t *write_permits(const struct permit_list *list)
{
    json_t *array = json_array();

    for (size_t i = 0; i < list->count; i++)
        json_array_append_new(array,
                              json_sprintf("%s=%s", permit_kind_name(list->permits[i].kind), list->permits[i].name));
    return array;
}

static json_t *write_view(const struct cluster_view *view, bool has_list)
{
    json_t *object = fields_write(view_fields, view), *members = json_object_get(object, "members");

    json_object_set_new(object, "access", json_integer((int)view->access));
    if (!has_list)
        json_array_clear(members);
    for (size_t i = 0; i < json_array_size(members); i++)
        if (view->list.members[i].was_asked_version)
            json_object_set_new(json_array_get(members, i), "version", foreign_text(view->list.members[i].version));
    return object;
}

static json_t *write_record(const struct set_record *record)
{
    json_t *object = fields_write(record_fields, record);
    json_t *slots = json_object(), *left = json_array(), *empty = json_array();

    for (size_t i = 0; i < record->slot_count; i++) {
        const struct record_slot *slot = &record->slots[i];
        if (member_id_is_known(slot->id))
            json_object_set_new(slots, slot->name, field_write_id(slot->id.value));
        if (slot->has_left)
            json_array_append_new(left, json_string(slot->name));
        if (slot->is_empty)
            json_array_append_new(empty, json_string(slot->name));
    }
    json_object_set_new(object, "slots", slots);
    json_object_set_new(object, "left", left);
    json_object_set_new(object, "empty", empty);
    json_object_set_new(object, "permits", write_permits(&record->permits));
    return object;
}

static json_t *write_reaches(const enum reach *results, size_t count)
{
    json_t *array = json_array();

    for (size_t i = 0; i < count; i++)
        json_array_append_new(array, field_write_enum(reach_names, results[i]));
    return array;
}

static void write_reachability(const struct join_facts *facts, json_t *object)
{
    json_t *members = json_array();

    for (size_t i = 0; facts->view != NULL && i < facts->view->list.count; i++)
        json_array_append_new(
            members, write_reaches(facts->reachability.members[i], facts->view->list.members[i].peer_urls.count));
    json_object_set_new(object, "members", members);
    json_object_set_new(object, "ours", write_reaches(facts->reachability.ours, facts->settings.peer_urls.count));
}

/* The key is absent if no restore is involved. */
static void write_restore(const struct join_facts *facts, json_t *root)
{
    const struct set_record *record = facts->record;
    bool has_request = record != NULL && record->restore.state != REQUEST_NONE;
    int64_t backup_at_s = record != NULL ? record->snapshot.at_s : 0;
    char restored[ID_TEXT_BYTES];

    if (!has_request && backup_at_s == 0 && facts->snapshot.bytes == 0 && !facts->volume.is_stopped_for_restore &&
        !facts->is_cluster_restored && !facts->restored.another_serves && !cluster_id_is_known(facts->restored.cluster))
        return;
    id_to_hex(facts->restored.cluster.value, restored);
    json_object_set_new(root, "restore-facts",
                        json_pack("{s:o*, s:I, s:b, s:I, s:o, s:i, s:i, s:i, s:b, s:b, s:i, s:I, s:b, s:s*}", "request",
                                  has_request ? restore_request_new(&record->restore) : NULL, "backup-time",
                                  (json_int_t)backup_at_s, "stopped", (int)facts->volume.is_stopped_for_restore,
                                  "snapshot-bytes", (json_int_t)facts->snapshot.bytes, "snapshot-version",
                                  foreign_text(facts->snapshot.version), "snapshot-auth", (int)facts->snapshot.has_auth,
                                  "credentials", (int)facts->has_credentials, "tool", (int)facts->restore_tool,
                                  "cluster-is-restored", (int)facts->is_cluster_restored, "record-is-denied",
                                  (int)facts->is_record_denied, "trial", (int)facts->trial.state, "trial-revision",
                                  (json_int_t)facts->trial.revision, "trial-was-raised", (int)facts->trial.was_raised,
                                  "restored-cluster", cluster_id_is_known(facts->restored.cluster) ? restored : NULL));
    if (facts->lost_revision > 0)
        json_object_set_new(json_object_get(root, "restore-facts"), "lost-revision",
                            json_integer((json_int_t)facts->lost_revision));
    if (facts->restored.another_serves)
        json_object_set_new(json_object_get(root, "restore-facts"), "another-cluster-serves", json_true());
    if (facts->restored.is_given_up)
        json_object_set_new(json_object_get(root, "restore-facts"), "join-is-given-up", json_true());
}

bool facts_json_write(const struct join_facts *facts, struct bounded_text *out_text, struct usher_error *err)
{
    json_t *root = fields_write(root_fields, facts);
    char *dump;
    bool is_added;

    if (root == NULL)
        return usher_error_set(err, "cannot encode the facts: out of memory");
    json_object_set_new(root, "version", json_integer(1));
    json_object_set_new(root, "removal-keeps-quorum", json_string("yes")); /* older readers expect this key */
    json_object_set_new(root, "file-permits", write_permits(&facts->file_permits));
    json_object_set_new(root, "set-missing", json_boolean(facts->set.answer == API_NOT_FOUND));
    json_object_set_new(root, "ushers-silent", json_boolean(facts->bootstrap.unresponsive[0] != '\0'));
    if (facts->set.answer != API_FOUND)
        json_object_del(root, "set");
    if (facts->database.member_count == 0 && facts->database.applied_index == 0)
        json_object_del(root, "database");
    if (facts->reachability.is_asked)
        write_reachability(facts, json_object_get(root, "ways"));
    if (facts->view != NULL)
        json_object_set_new(root, "view",
                            write_view(facts->view, facts->view->live == LIVE_REACHABLE || facts->has_own_list));
    write_restore(facts, root);
    if (facts->record != NULL)
        json_object_set_new(root, "record", write_record(facts->record));
    dump = json_dumps(root, JSON_INDENT(2));
    json_decref(root);
    is_added = dump != NULL && bounded_text_add_c(out_text, dump) && bounded_text_add_c(out_text, "\n");
    free(dump);
    return is_added || usher_error_set(err, "the facts exceed the size limit");
}

static bool read_flag(struct field_reader *reader, const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);

    if (value != NULL && !json_is_boolean(value))
        field_reject(reader, key, "true or false");
    return json_is_true(value);
}

static void read_permits(struct field_reader *reader, const json_t *object, const char *key, enum permit_source source,
                         struct permit_list *out)
{
    const json_t *list = field_get_list(reader, object, key, PERMITS_MAX, "permits");

    for (size_t i = 0; i < json_array_size(list); i++)
        if (json_is_string(json_array_get(list, i)))
            permit_list_parse(out, json_string_value(json_array_get(list, i)), source);
        else
            field_reject(reader, key, "a list of permits");
}

static void read_view(struct field_reader *reader, const json_t *object, struct cluster_view *out)
{
    const json_t *access = json_object_get(object, "access");

    fields_read(reader, object, view_fields, out);
    if (access != NULL && !json_is_integer(access))
        field_reject(reader, "access", "an integer");
    out->access = (enum reason)json_integer_value(access);
    /* A null version means that the member was not queried. Older files have the versions only with the endpoints. */
    for (size_t i = 0; i < out->list.count; i++) {
        const json_t *entry = json_array_get(json_object_get(object, "members"), i);
        struct member *member = &out->list.members[i];
        const struct endpoint_view *endpoint = cluster_view_find_endpoint(out, out->cluster, member->id);

        member->was_asked_version = !json_is_null(json_object_get(entry, "version"));
        if (!member->was_asked_version)
            continue;
        if (!json_read_text(entry, "version", member->version, sizeof member->version))
            field_reject(reader, "version", "a string within the length limit");
        if (endpoint != NULL && member->version[0] == '\0')
            memcpy(member->version, endpoint->version, sizeof member->version);
    }
}

static void read_record(struct field_reader *reader, const json_t *object, struct set_record *out)
{
    json_t *slots = field_get_object(reader, object, "slots"), *value;
    const char *name;

    fields_read(reader, object, record_fields, out);
    read_permits(reader, object, "permits", PERMIT_FROM_RECORD, &out->permits);
    if (out->endpoint_count > REMEMBERED_MAX) /* only the count is saved */
        field_reject(reader, "endpoints", "a number within the limit on endpoints");
    if (json_object_size(slots) > SLOTS_MAX) {
        field_reject(reader, "record", "within the limit on the number of slots");
        return;
    }
    json_object_foreach (slots, name, value) {
        if (strlen(name) >= NAME_BYTES) { /* truncation could merge two slots */
            field_reject(reader, "slots", "an object whose keys are within the length limit");
            return;
        }
        memcpy(out->slots[out->slot_count].name, name, strlen(name) + 1);
        out->slots[out->slot_count++].id.value = field_read_id(reader, name, value);
    }
    (void)record_json_mark_slots(field_get_list(reader, object, "left", SLOTS_MAX, "slots"), true, out);
    (void)record_json_mark_slots(field_get_list(reader, object, "empty", SLOTS_MAX, "slots"), false, out);
}

static void read_reaches(struct field_reader *reader, const json_t *list, enum reach *out)
{
    if (!json_is_array(list) || json_array_size(list) > MEMBER_URLS_MAX) {
        field_reject(reader, "ways", "an object whose lists are within the length limit");
        return;
    }
    for (size_t i = 0; i < json_array_size(list); i++)
        out[i] = (enum reach)field_read_enum(reader, "ways", json_array_get(list, i), reach_names);
}

static void read_reachability(struct field_reader *reader, const json_t *object, struct reachability_facts *out)
{
    const json_t *ours = json_object_get(object, "ours");
    const json_t *members = field_get_list(reader, object, "members", MEMBERS_MAX, "members");

    if (ours != NULL)
        read_reaches(reader, ours, out->ours);
    for (size_t i = 0; i < json_array_size(members); i++)
        read_reaches(reader, json_array_get(members, i), out->members[i]);
}

/* A value outside the enumeration is unknown. */
static int read_enum_number(const json_t *object, const char *key, int last)
{
    json_int_t value = json_integer_value(json_object_get(object, key));

    return value >= 0 && value <= last ? (int)value : 0;
}

/* Also fills the request and the backup time of `record`. Returns false if the key is malformed. */
static bool read_restore(const json_t *root, struct set_record *record, struct join_facts *out)
{
    const json_t *object = json_object_get(root, "restore-facts"), *request = json_object_get(object, "request");

    if (object == NULL)
        return true;
    record->snapshot.at_s = json_integer_value(json_object_get(object, "backup-time"));
    out->volume.is_stopped_for_restore = json_is_true(json_object_get(object, "stopped"));
    out->is_cluster_restored = json_is_true(json_object_get(object, "cluster-is-restored"));
    out->restored.is_given_up = json_is_true(json_object_get(object, "join-is-given-up"));
    out->restored.another_serves = json_is_true(json_object_get(object, "another-cluster-serves"));
    out->is_record_denied = json_is_true(json_object_get(object, "record-is-denied"));
    out->snapshot.bytes = json_integer_value(json_object_get(object, "snapshot-bytes"));
    out->snapshot.has_auth = (enum tri)read_enum_number(object, "snapshot-auth", TRI_YES);
    out->has_credentials = (enum tri)read_enum_number(object, "credentials", TRI_YES);
    out->restore_tool = (enum restore_tool)read_enum_number(object, "tool", RESTORE_TOOL_ETCDUTL);
    out->trial.state = (enum restore_trial_state)read_enum_number(object, "trial", RESTORE_TRIAL_SERVED);
    out->trial.was_raised = json_is_true(json_object_get(object, "trial-was-raised"));
    return json_is_object(object) && json_read_count(object, "trial-revision", &out->trial.revision) &&
           json_read_count(object, "lost-revision", &out->lost_revision) && out->snapshot.bytes >= 0 &&
           out->snapshot.bytes < INT64_MAX / 2 &&
           (request == NULL || restore_request_read(request, &record->restore)) &&
           json_read_text(object, "snapshot-version", out->snapshot.version, sizeof out->snapshot.version) &&
           json_read_id(object, "restored-cluster", &out->restored.cluster.value);
}

static void read_root(struct field_reader *reader, const json_t *root, struct facts_storage *storage,
                      struct join_facts *out)
{
    const json_t *view = field_get_object(reader, root, "view"), *record = field_get_object(reader, root, "record");

    if (read_flag(reader, root, "ushers-silent")) /* up to 0.1, the agent was not named */
        memcpy(out->bootstrap.unresponsive, "?", sizeof "?");
    fields_read(reader, root, root_fields, out);
    read_permits(reader, root, "file-permits", PERMIT_FROM_FILE, &out->file_permits);
    read_reachability(reader, json_object_get(root, "ways"), &out->reachability);
    if (out->database.member_count > out->database.known_count)
        field_reject(reader, "members", "at most the number of IDs in \"known\"");
    if (read_flag(reader, root, "set-missing"))
        out->set.answer = API_NOT_FOUND;
    else if (json_object_get(root, "set") != NULL)
        out->set.answer = API_FOUND;
    if (view != NULL) {
        read_view(reader, view, &storage->view);
        out->view = &storage->view;
    }
    if (record != NULL) {
        read_record(reader, record, &storage->record);
        out->record = &storage->record;
    }
    if (!read_restore(root, &storage->record, out))
        field_reject(reader, "restore-facts", "in the format that etcd-usher writes");
}

bool facts_json_read(const char *text, size_t length_bytes, struct facts_storage *storage, struct join_facts *out,
                     struct usher_error *err)
{
    struct field_reader reader = {.err = err};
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
        field_reject(&reader, "version", "1");
    else
        read_root(&reader, root, storage, out);
    json_decref(root);
    return !reader.has_failed;
}

#include <jansson.h>
#include <stdlib.h>

#include "facts_json_restore.h"
#include "facts_names.h"
#include "usher/join/facts_json.h"
#include "usher/util/foreign_text.h"

static json_t *enum_name(const struct name_table *table, int value)
{
    return json_string(value >= 0 && (size_t)value < table->count ? table->names[value] : table->names[0]);
}

static json_t *hex(uint64_t id)
{
    char text[ID_TEXT_BYTES] = "";

    if (id != 0)
        id_to_hex(id, text);
    return json_string(text);
}

static json_t *urls(const struct url_list *list)
{
    json_t *array = json_array();

    for (size_t i = 0; i < list->count; i++)
        json_array_append_new(array, json_string(list->url[i]));
    return array;
}

static json_t *permits(const struct permit_list *list)
{
    json_t *array = json_array();

    for (size_t i = 0; i < list->count; i++)
        json_array_append_new(array,
                              json_sprintf("%s=%s", permit_kind_name(list->permits[i].kind), list->permits[i].name));
    return array;
}

static json_t *member(const struct member *member)
{
    json_t *version = member->was_asked_version ? foreign_text(member->version) : json_null();

    return json_pack("{s:o, s:o, s:b, s:o, s:o, s:o}", "id", hex(member->id.value), "name", foreign_text(member->name),
                     "learner", (int)member->is_learner, "peer-urls", urls(&member->peer_urls), "client-urls",
                     urls(&member->client_urls), "version", version);
}

static json_t *endpoint(const struct endpoint_view *endpoint)
{
    return json_pack("{s:s, s:b, s:o, s:o, s:o, s:o, s:o, s:b, s:I, s:o, s:o}", "address", endpoint->address,
                     "remembered", (int)endpoint->is_remembered, "state",
                     enum_name(&names_endpoint, (int)endpoint->state), "reach",
                     enum_name(&names_reach, (int)endpoint->reach), "cluster", hex(endpoint->cluster.value), "member",
                     hex(endpoint->member.value), "leader", hex(endpoint->leader.value), "learner",
                     (int)endpoint->is_learner, "db-size-bytes", (json_int_t)endpoint->db_size_bytes, "version",
                     foreign_text(endpoint->version), "problem", foreign_text(endpoint->problem));
}

static json_t *view_json(const struct cluster_view *view, bool has_list)
{
    json_t *members = json_array(), *endpoints = json_array();

    for (size_t i = 0; has_list && i < view->list.count; i++)
        json_array_append_new(members, member(&view->list.members[i]));
    for (size_t i = 0; i < view->endpoint_count; i++)
        json_array_append_new(endpoints, endpoint(&view->endpoints[i]));
    return json_pack("{s:o, s:o, s:o, s:i, s:s, s:o, s:o}", "live", enum_name(&names_live, (int)view->live), "cluster",
                     hex(view->cluster.value), "list-from", hex(view->list_from.value), "access", (int)view->access,
                     "version", view->version, "members", members, "endpoints", endpoints);
}

static json_t *record_json(const struct set_record *record)
{
    json_t *slots = json_object(), *forgotten = json_array(), *left = json_array(), *empty = json_array(),
           *replaced = json_array();

    for (size_t i = 0; i < record->slot_count; i++) {
        if (member_id_is_known(record->slots[i].id))
            json_object_set_new(slots, record->slots[i].name, hex(record->slots[i].id.value));
        if (record->slots[i].has_left)
            json_array_append_new(left, json_string(record->slots[i].name));
        if (record->slots[i].is_empty)
            json_array_append_new(empty, json_string(record->slots[i].name));
    }
    for (size_t i = 0; i < record->forgotten_count; i++)
        json_array_append_new(forgotten, hex(record->forgotten[i].value));
    for (size_t i = 0; i < record->replaced_count; i++)
        json_array_append_new(replaced, hex(record->replaced[i].value));
    return json_pack("{s:o, s:s, s:s, s:o, s:o, s:o, s:o, s:b, s:b, s:o, s:o, s:I, s:o}", "state",
                     enum_name(&names_record, (int)record->state), "claim-slot", record->claim.slot, "claim-nonce",
                     record->claim.nonce, "cluster", hex(record->cluster.value), "slots", slots, "forgotten", forgotten,
                     "permits", permits(&record->permits), "moved-away", (int)record->has_migrated_away, "others",
                     (int)record->has_others, "left", left, "empty", empty, "endpoints",
                     (json_int_t)record->endpoint_count, "replaced", replaced);
}

static json_t *settings_json(const struct join_settings *settings)
{
    return json_pack(
        "{s:s, s:s, s:o, s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:b}", "slot", settings->slot_name, "name", settings->name,
        "peer-urls", urls(&settings->peer_urls), "bootstrap", enum_name(&names_bootstrap, (int)settings->bootstrap),
        "bootstrap-once-name", settings->bootstrap_once_name, "expected-cluster", hex(settings->expected_cluster.value),
        "rejoin", enum_name(&names_rejoin, (int)settings->rejoin), "stale-data",
        enum_name(&names_policy, (int)settings->stale_data), "lost-data",
        enum_name(&names_policy, (int)settings->lost_data), "unreadable-data",
        enum_name(&names_policy, (int)settings->unreadable_data), "has-set-record", (int)settings->has_set_record);
}

static json_t *volume_json(const struct volume_facts *volume)
{
    return json_pack("{s:o, s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:s, s:b, s:b}", "readable",
                     enum_name(&names_tri, (int)volume->is_readable), "another-slots",
                     enum_name(&names_tri, (int)volume->is_of_other_slot), "owner-slot", volume->owner_slot,
                     "left-cluster", hex(volume->left.cluster.value), "left-member", hex(volume->left.member.value),
                     "join-record-cluster", hex(volume->join_record.cluster.value), "join-record-member",
                     hex(volume->join_record.member.value), "cluster", hex(volume->cluster.value), "nonce",
                     volume->nonce, "nonce-used", (int)volume->nonce_was_used, "trace", (int)volume->has_trace);
}

static json_t *reaches(const enum reach *ways, size_t count)
{
    json_t *array = json_array();

    for (size_t i = 0; i < count; i++)
        json_array_append_new(array, enum_name(&names_reach, (int)ways[i]));
    return array;
}

static json_t *holder_json(const struct url_holder *holder)
{
    return json_pack("{s:o, s:s, s:s}", "member", hex(holder->member.value), "url", holder->url, "address",
                     holder->address);
}

static json_t *reachability_json(const struct join_facts *facts)
{
    json_t *members = json_array(), *ways;

    for (size_t i = 0; facts->view != NULL && i < facts->view->list.count; i++)
        json_array_append_new(members, reaches(facts->ways.members[i], facts->view->list.members[i].peer_urls.count));
    ways = json_pack("{s:I, s:o, s:o}", "asked-for-ms", (json_int_t)facts->ways.asked_for_ms, "ours",
                     reaches(facts->ways.ours, facts->settings.peer_urls.count), "members", members);
    if (facts->ways.holder.is_held)
        json_object_set_new(ways, "held-by", holder_json(&facts->ways.holder));
    return ways;
}

static json_t *set_json(const struct stateful_set_facts *set)
{
    return json_pack("{s:s, s:b, s:b, s:I, s:I, s:I, s:I}", "name", set->name, "deleted", (int)set->is_deleted,
                     "ordered", (int)set->is_ordered, "start", (json_int_t)set->start, "replicas",
                     (json_int_t)set->replicas, "created", (json_int_t)set->created, "ready", (json_int_t)set->ready);
}

static json_t *ids(const struct member_id *members, size_t count)
{
    json_t *array = json_array();

    for (size_t i = 0; i < count; i++)
        json_array_append_new(array, hex(members[i].value));
    return array;
}

static json_t *database_json(const struct database_facts *database)
{
    return json_pack("{s:I, s:I, s:o}", "applied", (json_int_t)database->applied_index, "members",
                     (json_int_t)database->member_count, "known", ids(database->known, database->known_count));
}

bool facts_json_write(const struct join_facts *facts, struct bounded_text *out_text, struct usher_error *err)
{
    json_t *root = json_pack(
        "{s:i, s:o, s:b, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:s, s:I, s:I, s:I, s:I, s:o}", "version", 1, "etcd-lives",
        enum_name(&names_tri, (int)facts->etcd_runs_here), "has-plan", (int)facts->has_plan, "pod-was-removed",
        (int)facts->pod_turned_removed, "data-place", enum_name(&names_place, (int)facts->data_dir_state), "wal",
        enum_name(&names_wal, (int)facts->wal.state), "wal-cluster", hex(facts->wal.cluster.value), "wal-member",
        hex(facts->wal.member.value), "volume", volume_json(&facts->volume), "our-gauge",
        enum_name(&names_gauge, (int)facts->our_connectivity), "removal-keeps-quorum",
        "yes" /* for older readers, which expect this key */, "looked-for-ms", (json_int_t)facts->polled_for_ms,
        "since-our-removal-ms", (json_int_t)facts->since_our_removal_ms, "learners-refused",
        (json_int_t)facts->learners_refused, "free-bytes", (json_int_t)facts->free_bytes, "settings",
        settings_json(&facts->settings));
    char *dump;
    bool is_added;

    if (root == NULL)
        return usher_error_set(err, "cannot encode the facts: out of memory, or a name is not valid UTF-8");
    json_object_set_new(root, "file-permits", permits(&facts->file_permits));
    json_object_set_new(root, "etcd-version", foreign_text(facts->etcd_version));
    json_object_set_new(root, "log", enum_name(&names_log, (int)facts->log));
    json_object_set_new(root, "v2-keys", enum_name(&names_tri, (int)facts->has_v2_keys));
    json_object_set_new(root, "downgrade-to", foreign_text(facts->downgrade_to));
    json_object_set_new(root, "record-unread-ms", json_integer(facts->record_unread_ms));
    json_object_set_new(root, "remains-hold-keys", enum_name(&names_tri, (int)facts->remains_hold_keys));
    json_object_set_new(root, "has-api", json_boolean(facts->has_api));
    json_object_set_new(root, "set-was-ready", json_boolean(facts->set_was_ready));
    json_object_set_new(root, "our-id-heard", json_boolean(facts->our_id_has_traffic));
    json_object_set_new(root, "set-missing", json_boolean(facts->set.answer == API_NOT_FOUND));
    if (facts->set.answer == API_FOUND)
        json_object_set_new(root, "set", set_json(&facts->set));
    json_object_set_new(root, "learner-gone-ms", json_integer(facts->learner_gone_ms));
    json_object_set_new(root, "remembered", hex(facts->bootstrap.remembered.value));
    json_object_set_new(root, "founder", json_string(facts->bootstrap.bootstrapper));
    if (facts->bootstrap.has_older_volume)
        json_object_set_new(root, "elder-volume", json_integer(facts->bootstrap.elder));
    json_object_set_new(root, "rival", json_string(facts->bootstrap.rival));
    json_object_set_new(root, "learner-gauge", enum_name(&names_gauge, (int)facts->learner_connectivity));
    json_object_set_new(root, "ushers-silent", json_boolean(facts->bootstrap.silent[0] != '\0'));
    json_object_set_new(root, "silent-usher", json_string(facts->bootstrap.silent));
    if (facts->settings.restores) /* absent means no restore, as in older files */
        json_object_set_new(root, "restore", enum_name(&names_restore, (int)facts->restore));
    json_object_set_new(root, "plan-restores", json_boolean(facts->plan_restores));
    json_object_set_new(root, "others-may-run", json_boolean(facts->others_may_run));
    json_object_set_new(root, "quota-bytes", json_integer(facts->quota_bytes));
    json_object_set_new(root, "has-wal-dir", json_boolean(facts->has_wal_dir));
    json_object_set_new(root, "etcd-tried", json_boolean(facts->etcd_is_tried));
    json_object_set_new(root, "etcd-starts", enum_name(&names_tri, (int)facts->etcd_starts));
    if (facts->sync_is_asked)
        json_object_set_new(root, "voters-in-sync", json_integer((json_int_t)facts->voters_in_sync));
    json_object_set_new(root, "data-denied", json_boolean(facts->wal.is_denied));
    json_object_set_new(root, "called", enum_name(&names_tri, (int)facts->is_called));
    json_object_set_new(root, "has-own-list", json_boolean(facts->has_own_list));
    json_object_set_new(root, "here", ids(facts->here.ids, facts->here.count));
    if (facts->database.member_count > 0)
        json_object_set_new(root, "database", database_json(&facts->database));
    if (facts->ways.is_asked)
        json_object_set_new(root, "ways", reachability_json(facts));
    if (facts->view != NULL)
        json_object_set_new(root, "view",
                            view_json(facts->view, facts->view->live == LIVE_REACHABLE || facts->has_own_list));
    facts_json_put_restore(facts, root);
    if (facts->record != NULL)
        json_object_set_new(root, "record", record_json(facts->record));
    dump = json_dumps(root, JSON_INDENT(2));
    json_decref(root);
    is_added = dump != NULL && bounded_text_add_c(out_text, dump) && bounded_text_add_c(out_text, "\n");
    free(dump);
    return is_added || usher_error_set(err, "the facts exceed the size limit");
}

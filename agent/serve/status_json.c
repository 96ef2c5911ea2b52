#include "usher/serve/status_json.h"

#include <arpa/inet.h>
#include <jansson.h>
#include <string.h>
#include <time.h>

#include "usher/core/sidecar/quorum.h"
#include "usher/record/taken_snapshot_json.h"
#include "usher/serve/probe_verdict.h"
#include "usher/util/foreign_text.h"

/* Checking every allocation would obscure the document's structure. jansson's *_new functions take over the reference
 * even on failure, so one flag is enough: an incomplete document is not sent. */
struct document {
    bool is_complete;
};

static void put(struct document *document, json_t *object, const char *key, json_t *child)
{
    if (!child || json_object_set_new(object, key, child) != 0)
        document->is_complete = false;
}

static void append(struct document *document, json_t *array, json_t *value)
{
    if (!value || json_array_append_new(array, value) != 0)
        document->is_complete = false;
}

static json_t *text_or_null(const char *text) { return text[0] ? foreign_text(text) : json_null(); }

static json_t *id_or_null(uint64_t id)
{
    if (id == 0)
        return json_null();
    char hex[ID_TEXT_BYTES];
    id_to_hex(id, hex);
    return json_string(hex);
}

static json_t *tri_or_null(enum tri value)
{
    return value == TRI_UNKNOWN ? json_null() : json_boolean(value == TRI_YES);
}

static json_t *seconds_since(int64_t at_ms, int64_t now_ms)
{
    if (at_ms < 0)
        return json_null();
    return json_real((double)(now_ms > at_ms ? now_ms - at_ms : 0) / 1000.0);
}

static json_t *count_of(uint64_t value) { return json_integer((json_int_t)value); }

static void put_probe(struct document *document, json_t *root, const struct published_status *published,
                      enum probe probe, const char *key, json_t *checks, int64_t now_ms)
{
    uint32_t failed = probe_judge(published, probe, now_ms);
    put(document, root, key, json_boolean(failed == 0));
    const char *name, *why;
    for (unsigned i = 0; checks && probe_part(published, probe, i, &name, &why); i++) {
        bool is_passed = !(failed & UINT32_C(1) << i);
        json_t *check = json_object();
        put(document, check, "name", json_string(name));
        put(document, check, "ok", json_boolean(is_passed));
        put(document, check, "detail", is_passed ? json_null() : text_or_null(why));
        append(document, checks, check);
    }
}

static void put_health(struct document *document, json_t *root, const struct published_status *published,
                       int64_t now_ms)
{
    struct health_facts facts = published->health;
    facts.now_ms = now_ms;
    struct health_verdict verdict = health_judge(&facts);
    json_t *checks = json_array();
    put_probe(document, root, published, PROBE_LIVE, "live", NULL, now_ms);
    put_probe(document, root, published, PROBE_READY, "ready", checks, now_ms);
    put_probe(document, root, published, PROBE_STARTUP, "startup_done", NULL, now_ms);
    put_probe(document, root, published, PROBE_ETCD_LIVE, "etcd_live", NULL, now_ms);
    put(document, root, "ready_reason", json_string(reason_name(verdict.ready_reason)));
    put(document, root, "ready_sentence", json_string(reason_sentence(verdict.ready_reason)));
    put(document, root, "ready_remedy", json_string(reason_remedy(verdict.ready_reason)));
    put(document, root, "ready_checks", checks);

    json_t *ages = json_object();
    put(document, ages, "snapshot", seconds_since(published->published_at_ms, now_ms));
    put(document, ages, "loop_turn", seconds_since(facts.last_iteration_at_ms, now_ms));
    put(document, ages, "quorum_read", seconds_since(facts.quorum_read_at_ms, now_ms));
    put(document, ages, "etcd_port_accepted", seconds_since(facts.port_accepted_at_ms, now_ms));
    put(document, ages, "member_list_read", seconds_since(published->list_read_at_ms, now_ms));
    put(document, ages, "members_asked", seconds_since(published->asked_at_ms, now_ms));
    put(document, root, "age_seconds", ages);
    put(document, root, "up_seconds", seconds_since(published->started_at_ms, now_ms));
}

static json_t *reason_object(struct document *document, enum reason reason)
{
    json_t *object = json_object();
    put(document, object, "reason", json_string(reason_name(reason)));
    put(document, object, "reason_number", json_integer((json_int_t)reason));
    put(document, object, "sentence", json_string(reason_sentence(reason)));
    put(document, object, "remedy", json_string(reason_remedy(reason)));
    return object;
}

static void put_decisions(struct document *document, json_t *root, const struct published_status *published,
                          int64_t now_ms)
{
    json_t *plan = json_object();
    put(document, plan, "state", json_string(plan_state_name(published->plan)));
    put(document, root, "plan", plan);

    json_t *last = reason_object(document, published->last_reason);
    put(document, last, "action", text_or_null(published->last_action));
    put(document, last, "text", text_or_null(published->last_text));
    put(document, root, "last_decision", last);

    if (published->waiting_for == REASON_UNKNOWN) {
        put(document, root, "waiting", json_null());
        return;
    }
    json_t *waiting = reason_object(document, published->waiting_for);
    put(document, waiting, "text", text_or_null(published->waiting_text));
    put(document, waiting, "seconds", seconds_since(published->waiting_since_ms, now_ms));
    put(document, root, "waiting", waiting);
}

static json_t *learner_object(struct document *document, const struct published_learner *learner)
{
    bool is_measured = learner->is_measured;
    if (!learner->is_known)
        return json_null();
    json_t *object = json_object();
    put(document, object, "percent", is_measured ? json_real(learner->fraction * 100.0) : json_null());
    put(document, object, "entries_to_go", is_measured ? count_of(learner->entries_to_go) : json_null());
    put(document, object, "bytes_to_go", is_measured ? json_integer((json_int_t)learner->bytes_to_go) : json_null());
    put(document, object, "seconds_to_go",
        learner->left_ms < 0 ? json_null() : json_real((double)learner->left_ms / 1000.0));
    put(document, object, "seconds_without_progress", json_real((double)learner->idle_ms / 1000.0));
    put(document, object, "is_stalled", json_boolean(learner->is_stalled));
    return object;
}

/* Returns whether `member` reaches each other member, keyed by ID. An unknown entry is null, and so is the whole object
 * if all are unknown. */
static json_t *reaches_object(struct document *document, const struct published_status *published,
                              const struct published_member *member)
{
    bool is_known = false;
    for (size_t i = 0; i < published->member_count; i++)
        is_known |= member->reaches[i] != TRI_UNKNOWN;
    if (!is_known)
        return json_null();
    json_t *object = json_object();
    for (size_t i = 0; i < published->member_count; i++) {
        char hex[ID_TEXT_BYTES];
        id_to_hex(published->members[i].id.value, hex);
        if (&published->members[i] != member)
            put(document, object, hex, tri_or_null(member->reaches[i]));
    }
    return object;
}

/* Adds what the member's sidecar reports. For our own member, the local values are used. */
static void put_reported(struct document *document, json_t *object, const struct published_status *published,
                         const struct published_member *member)
{
    bool is_own = member->id.value != 0 && member->id.value == published->member.value;
    bool has_connections = is_own ? published->clients.was_read : member->has_connections;
    put(document, object, "entries_behind", member->has_lag ? count_of(member->lag) : json_null());
    put(document, object, "connections",
        has_connections ? count_of(is_own ? published->clients.connections : member->connections) : json_null());
    /* The member may have been promoted since it was queried. */
    put(document, object, "learner",
        member->is_learner ? learner_object(document, is_own ? &published->learner : &member->learner) : json_null());
    put(document, object, "snapshot_failed",
        json_boolean(is_own ? published->schedule.failure[0] != '\0' : member->snapshot_failed));
    put(document, object, "reaches", reaches_object(document, published, member));
}

static json_t *member_object(struct document *document, const struct published_status *published,
                             const struct published_member *member, int64_t now_ms)
{
    json_t *object = json_object(), *alarms = json_array();
    if (member->is_corrupt)
        append(document, alarms, json_string("CORRUPT"));
    if (member->has_no_space)
        append(document, alarms, json_string("NOSPACE"));
    put(document, object, "id", id_or_null(member->id.value));
    put(document, object, "name", text_or_null(member->name));
    put(document, object, "role", json_string(member->is_learner ? "learner" : "voter"));
    put(document, object, "is_started", json_boolean(member->is_started));
    put(document, object, "is_leader", json_boolean(member->is_leader));
    put(document, object, "is_healthy", tri_or_null(member->is_healthy));
    put(document, object, "has_no_quorum", json_boolean(member->has_no_quorum));
    put(document, object, "is_asked_by_grpc", json_boolean(member->is_asked_by_grpc));
    put(document, object, "version", text_or_null(member->version));
    put(document, object, "db_size_bytes",
        member->db_size_bytes < 0 ? json_null() : json_integer((json_int_t)member->db_size_bytes));
    put(document, object, "db_in_use_bytes",
        member->db_in_use_bytes <= 0 ? json_null() : json_integer((json_int_t)member->db_in_use_bytes));
    put(document, object, "raft_index", member->raft_index ? count_of(member->raft_index) : json_null());
    put(document, object, "raft_applied_index",
        member->raft_applied_index ? count_of(member->raft_applied_index) : json_null());
    put(document, object, "alarms", alarms);
    put(document, object, "slot", text_or_null(member->slot));
    put(document, object, "client_url", text_or_null(member->client_url));
    put(document, object, "peer_url", text_or_null(member->peer_url));
    put(document, object, "heard_seconds", seconds_since(member->heard_at_ms, now_ms));
    put_reported(document, object, published, member);
    return object;
}

static void put_cluster(struct document *document, json_t *root, const struct published_status *published,
                        int64_t now_ms)
{
    size_t voters, learners, healthy_voters;
    published_status_count_members(published, &voters, &learners, &healthy_voters);
    json_t *cluster = json_object();
    json_t *members = json_array();
    for (size_t i = 0; i < published->member_count; i++)
        append(document, members, member_object(document, published, &published->members[i], now_ms));
    put(document, cluster, "voters", count_of(voters));
    put(document, cluster, "learners", count_of(learners));
    put(document, cluster, "healthy_voters", count_of(healthy_voters));
    put(document, cluster, "quorum", voters ? count_of(quorum_size(voters)) : json_null());
    put(document, cluster, "members", members);
    put(document, root, "cluster", cluster);
}

static json_t *address_text(const uint8_t address[TCP_ADDRESS_BYTES])
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
    bool is_ipv4 = memcmp(address, mapped, sizeof mapped) == 0;
    char text[INET6_ADDRSTRLEN];
    return json_string(
        inet_ntop(is_ipv4 ? AF_INET : AF_INET6, is_ipv4 ? address + sizeof mapped : address, text, sizeof text));
}

static void put_clients(struct document *document, json_t *root, const struct tcp_clients *clients)
{
    if (!clients->was_read) {
        put(document, root, "clients", json_null());
        return;
    }
    json_t *value = json_object(),
           *addresses = clients->count > 0 || clients->connections == 0 ? json_array() : json_null();
    for (size_t i = 0; i < clients->count; i++) {
        json_t *client = json_object();
        put(document, client, "address", address_text(clients->clients[i].address));
        put(document, client, "connections", count_of(clients->clients[i].connections));
        append(document, addresses, client);
    }
    put(document, value, "connections", count_of(clients->connections));
    put(document, value, "addresses", addresses);
    put(document, root, "clients", value);
}

static void put_learners(struct document *document, json_t *root, const struct published_status *published,
                         int64_t now_ms)
{
    put(document, root, "learner", learner_object(document, &published->learner));
    json_t *other = published->other_learner.id.value != 0 ? json_object() : json_null();
    if (published->other_learner.id.value != 0) {
        put(document, other, "id", id_or_null(published->other_learner.id.value));
        put(document, other, "is_started", json_boolean(published->other_learner.is_started));
        put(document, other, "seconds", seconds_since(published->other_learner.since_ms, now_ms));
        put(document, other, "text", text_or_null(published->other_learner.text));
    }
    put(document, root, "other_learner", other);
}

/* The age uses the local clock, by which a recent snapshot from another machine may be in the future. */
static json_t *last_snapshot(struct document *document, const struct taken_snapshot *last)
{
    struct taken_snapshot value = *last;
    int64_t age_s = (int64_t)time(NULL) - last->at_s;

    if (last->at_s == 0)
        return json_null();
    value.cluster.value = 0; /* omitted: the status already has the cluster ID */
    json_t *object = taken_snapshot_new(&value);
    put(document, object, "age_seconds", json_integer(age_s > 0 ? (json_int_t)age_s : 0));
    return object;
}

static void put_schedule(struct document *document, json_t *root, const struct published_schedule *schedule)
{
    if (schedule->every_ms == 0) {
        put(document, root, "snapshots", json_null());
        return;
    }
    json_t *value = json_object();
    put(document, value, "every_seconds", json_real((double)schedule->every_ms / 1000.0));
    put(document, value, "to", text_or_null(schedule->to));
    put(document, value, "last", last_snapshot(document, &schedule->last));
    put(document, value, "is_taking", json_boolean(schedule->is_taking));
    put(document, value, "is_late", json_boolean(schedule->is_late));
    put(document, value, "failures", count_of(schedule->failures));
    put(document, value, "failure", text_or_null(schedule->failure));
    put(document, root, "snapshots", value);
}

static void put_last_data(struct document *document, json_t *root, const struct last_data *data)
{
    json_t *value = data->applied_index != 0 ? json_object() : json_null();

    put(document, root, "last_data", value);
    if (data->applied_index == 0)
        return;
    json_t *members = json_array();
    put(document, value, "applied_index", count_of(data->applied_index));
    put(document, value, "revision", count_of(data->revision));
    for (size_t i = 0; i < data->member_count; i++) {
        json_t *member = json_object();
        put(document, member, "id", id_or_null(data->members[i].id.value));
        put(document, member, "role", json_string(data->members[i].is_learner ? "learner" : "voter"));
        put(document, member, "peer_url", text_or_null(data->members[i].peer_url));
        append(document, members, member);
    }
    put(document, value, "members", members);
}

static void put_other_clusters(struct document *document, json_t *root, const struct published_status *published)
{
    const struct other_cluster *other = &published->other_cluster;
    json_t *found = cluster_id_is_known(other->id) ? json_object() : json_null();
    json_t *former = published->former_clusters.is_known ? json_array() : json_null();

    if (cluster_id_is_known(other->id)) {
        put(document, found, "cluster_id", id_or_null(other->id.value));
        put(document, found, "address", text_or_null(other->address));
        put(document, found, "has_quorum", json_boolean(other->has_quorum));
    }
    for (size_t i = 0; i < published->former_clusters.count; i++)
        append(document, former, id_or_null(published->former_clusters.ids[i].value));
    put(document, root, "split_brain", json_boolean(other->has_quorum));
    put(document, root, "other_cluster", found);
    put(document, root, "former_cluster_ids", former);
}

static void put_alarms(struct document *document, json_t *root, const struct alarm_list *list)
{
    json_t *alarms = list->is_known ? json_array() : json_null();

    for (size_t i = 0; list->is_known && i < list->count; i++) {
        json_t *alarm = json_object();
        put(document, alarm, "type", json_string(alarm_type_name(list->alarms[i].type)));
        put(document, alarm, "member_id", id_or_null(list->alarms[i].member.value));
        append(document, alarms, alarm);
    }
    put(document, root, "alarms", alarms);
}

static void put_archives(struct document *document, json_t *root, const struct archive_usage *usage)
{
    json_t *archives = usage->is_known ? json_object() : json_null();

    if (usage->is_known) {
        put(document, archives, "count", count_of(usage->count));
        put(document, archives, "bytes", count_of(usage->bytes));
        put(document, archives, "replaced_count", count_of(usage->replaced_count));
        put(document, archives, "replaced_bytes", count_of(usage->replaced_bytes));
    }
    put(document, root, "archives", archives);
}

static void put_restore(struct document *document, json_t *root, const struct published_status *published)
{
    json_t *restore = json_object(), *replaced = json_array();

    for (size_t i = 0; i < published->restore.replaced_count; i++)
        append(document, replaced, id_or_null(published->restore.replaced[i].value));
    put(document, restore, "phase", json_string(restore_phase_name(published->restore.phase)));
    put(document, restore, "bootstraps", json_boolean(published->restore.bootstraps));
    put(document, restore, "is_stopped", json_boolean(published->restore.is_stopped));
    put(document, restore, "min_revision", json_integer((json_int_t)published->restore.min_revision));
    put(document, restore, "replaced_clusters", replaced);
    put(document, root, "restore", restore);
}

static void put_rest(struct document *document, json_t *root, const struct published_status *published)
{
    json_t *leave = json_object();
    put(document, leave, "is_stopping", json_boolean(published->is_stopping));
    put(document, leave, "is_leaving", json_boolean(published->is_leaving));
    put(document, leave, "has_left", json_boolean(published->health.has_left));
    put(document, leave, "was_removed", json_boolean(published->health.was_removed));
    put(document, leave, "text", text_or_null(published->leave_text));
    put(document, leave, "pod_is_ending", json_boolean(published->end.is_ending));
    put(document, leave, "set_uid", text_or_null(published->end.set_uid));
    put(document, leave, "ordinal",
        published->end.set_uid[0] != '\0' ? json_integer((json_int_t)published->end.ordinal) : json_null());
    put(document, root, "leave", leave);

    json_t *warnings = json_array();
    for (size_t i = 0; i < published->warning_count; i++)
        append(document, warnings, text_or_null(published->warnings[i]));
    put(document, root, "warnings", warnings);

    const struct published_counters *counters = &published->counters;
    json_t *counts = json_object();
    put(document, counts, "turns", count_of(counters->turns));
    put(document, counts, "adds", count_of(counters->adds));
    put(document, counts, "promotions", count_of(counters->promotions));
    put(document, counts, "removals", count_of(counters->removals));
    put(document, counts, "leader_moves", count_of(counters->leader_moves));
    put(document, counts, "url_updates", count_of(counters->url_updates));
    put(document, counts, "archives", count_of(counters->archives));
    put(document, counts, "errors", count_of(counters->errors));
    put(document, root, "counters", counts);
}

/* A missing mount or unreadable data does not count as an empty volume. */
static const char *volume_name(enum wal_state state)
{
    return state == WAL_UNKNOWN ? "unknown" : state == WAL_NONE ? "empty" : "data";
}

json_t *status_json_new(const struct published_status *published, const char *version, int64_t now_ms)
{
    struct document document = {.is_complete = true};
    json_t *root = json_object();
    put(&document, root, "version", json_string(version));
    put(&document, root, "name", text_or_null(published->name));
    put(&document, root, "slot", text_or_null(published->slot));
    put(&document, root, "member_id", id_or_null(published->member.value));
    put(&document, root, "cluster_id", id_or_null(published->cluster.value));
    put(&document, root, "client_url", text_or_null(published->client_url));
    put(&document, root, "volume", json_string(volume_name(published->volume)));
    put(&document, root, "volume_free_bytes",
        published->has_free_bytes ? count_of(published->free_bytes) : json_null());
    put(&document, root, "stands_first",
        published->stands_first == TRI_UNKNOWN ? json_null() : json_boolean(published->stands_first == TRI_YES));
    put(&document, root, "record_reader", text_or_null(published->reader));
    put(&document, root, "membership", json_string(published_membership_name(published->membership)));
    put(&document, root, "is_leader", json_boolean(published->is_leader));
    put(&document, root, "wants_to_lead", json_boolean(published->wants_to_lead));
    put_health(&document, root, published, now_ms);
    put_decisions(&document, root, published, now_ms);
    put(&document, root, "listen_port", published->listen_port != 0 ? count_of(published->listen_port) : json_null());
    put_cluster(&document, root, published, now_ms);
    put_clients(&document, root, &published->clients);
    put_learners(&document, root, published, now_ms);
    put_schedule(&document, root, &published->schedule);
    put_last_data(&document, root, &published->last_data);
    put_other_clusters(&document, root, published);
    put(&document, root, "auth_enabled", tri_or_null(published->auth_is_enabled));
    put_alarms(&document, root, &published->alarms);
    put_archives(&document, root, &published->archives);
    put_restore(&document, root, published);
    put_rest(&document, root, published);
    if (document.is_complete)
        return root;
    json_decref(root);
    return NULL;
}

static int on_dump(const char *bytes, size_t length_bytes, void *text)
{
    return bounded_text_add(text, bytes, length_bytes) ? 0 : -1;
}

bool status_json_write(const struct published_status *published, const char *version, int64_t now_ms, bool is_pretty,
                       struct bounded_text *out_text, struct usher_error *err)
{
    json_t *root = status_json_new(published, version, now_ms);
    bool is_written =
        root && json_dump_callback(root, on_dump, out_text, is_pretty ? JSON_INDENT(2) : JSON_COMPACT) == 0;
    json_decref(root);
    if (is_written && is_pretty)
        is_written = bounded_text_add_c(out_text, "\n");
    return is_written || usher_error_set(err, "cannot encode the status: out of memory, or too large");
}

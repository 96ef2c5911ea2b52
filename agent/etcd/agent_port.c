#include "usher/etcd/agent_port.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "usher/record/taken_snapshot_json.h"

enum { STATUS_BYTES = 256 * 1024, DEFAULT_PORT = 2383 };

bool etcd_agent_url(const char *member_url, unsigned long port, char out_url[HTTP_URL_BYTES])
{
    struct url_parts url = url_split(member_url);
    int host_bytes = (int)url.host.length + (url.is_bracketed ? 2 : 0), length;

    if (port == 0 || url.scheme.length == 0 || !url.has_port || strcspn(url.host.start, "?#@") < url.host.length)
        return false;
    length = snprintf(out_url, HTTP_URL_BYTES, "http://%.*s:%lu/status?own", host_bytes, url.authority.start, port);
    return length > 0 && length < HTTP_URL_BYTES;
}

/* Returns NULL unless the reply is a 200 with valid JSON. */
static json_t *status_of(const struct http_reply *reply)
{
    return reply->outcome == HTTP_ANSWERED && reply->status == 200 ? json_loadb(reply->body, reply->body_bytes, 0, NULL)
                                                                   : NULL;
}

/* Returns 0 if the ID is missing or invalid. */
static uint64_t status_id(const json_t *status, const char *key)
{
    const char *text = json_string_value(json_object_get(status, key));
    uint64_t id = 0;

    return text != NULL && id_from_hex(text, &id) ? id : 0;
}

/* A container's ports are mapped together: 12379 and 12383 for 2379 and 2383. */
static unsigned long mapped_agent_port(const char *member_url, const struct settings *settings)
{
    unsigned long ours = url_port(settings->local_endpoint), listen = url_port(settings->listen),
                  theirs = url_port(member_url);
    return ours != 0 && theirs != 0 && listen > ours && theirs != ours ? theirs + listen - ours : 0;
}

/* Tries three ports: this agent's port; the default port, in case --listen is being changed one machine at a time; and
 * the port that a container port mapping would give. */
static void request_status_with(struct http_batch *batch, const char *member_url, const char *argument,
                                const struct settings *settings, void *tag)
{
    const unsigned long ports[] = {url_port(settings->listen), DEFAULT_PORT, mapped_agent_port(member_url, settings)};
    char url[HTTP_URL_BYTES];
    const struct http_request request = {.url = url, .max_body_bytes = STATUS_BYTES, .tag = tag};

    for (size_t i = 0; i < sizeof ports / sizeof ports[0]; i++)
        if ((i == 0 || ports[i] != ports[0]) && ports[i] <= UINT16_MAX && etcd_agent_url(member_url, ports[i], url)) {
            snprintf(url + strlen(url), sizeof url - strlen(url), "%s", argument);
            http_batch_add(batch, &request);
        }
}

static void request_status(struct http_batch *batch, const char *member_url, const struct settings *settings, void *tag)
{
    request_status_with(batch, member_url, "", settings, tag);
}

struct query {
    const struct member_list *list;
    bool *has; /* by index */
};

static void on_member_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    const struct query *query = self;
    bool *has = tag;
    json_t *status = status_of(reply);
    uint64_t id = status_id(status, "member_id");

    (void)batch;
    json_decref(status);
    *has |= id != 0 && id == query->list->members[has - query->has].id.value;
}

/* Queries the agent on each member's host. The tag of member i is `tags` + i * `tag_bytes`. */
static void query_member_agents(struct http_batch *batch, const struct settings *settings,
                                const struct member_list *list, void *tags, size_t tag_bytes)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        const struct url_list *urls = member_is_started(member) ? &member->client_urls : &member->peer_urls;
        if (urls->count > 0)
            request_status(batch, urls->url[0], settings, (char *)tags + i * tag_bytes);
    }
    (void)http_batch_run(batch, false);
}

void etcd_agents(struct etcd_client *client, const struct member_list *list, struct deadline deadline,
                 bool out_has[MEMBERS_MAX])
{
    struct query query = {list, out_has};
    struct http_batch *batch;

    memset(out_has, 0, MEMBERS_MAX * sizeof *out_has);
    if (http_batch_begin(client->http, deadline, on_member_reply, &query, &batch, NULL))
        query_member_agents(batch, client->settings, list, out_has, sizeof *out_has);
}

static void on_snapshot_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct reported_snapshot *out = tag;
    json_t *status = status_of(reply);
    const json_t *snapshots = json_object_get(status, "snapshots");

    (void)self, (void)batch;
    if (taken_snapshot_read(json_object_get(snapshots, "last"), &out->last))
        out->last.cluster.value = status_id(status, "cluster_id");
    out->is_taking |= json_is_true(json_object_get(snapshots, "is_taking"));
    json_decref(status);
}

void etcd_agents_snapshots(struct etcd_client *client, const struct member_list *list, struct deadline deadline,
                           struct reported_snapshot out[MEMBERS_MAX])
{
    struct http_batch *batch;

    memset(out, 0, MEMBERS_MAX * sizeof *out);
    if (http_batch_begin(client->http, deadline, on_snapshot_reply, NULL, &batch, NULL))
        query_member_agents(batch, client->settings, list, out, sizeof *out);
}

struct spaces {
    const struct member_list *list;
    int64_t *bytes; /* by index */
};

static void on_free_space_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    const struct spaces *spaces = self;
    int64_t *out = tag;
    json_t *status = status_of(reply);
    const json_t *bytes = json_object_get(status, "volume_free_bytes");

    (void)batch;
    if (json_is_integer(bytes) && status_id(status, "member_id") == spaces->list->members[out - spaces->bytes].id.value)
        *out = json_integer_value(bytes);
    json_decref(status);
}

void etcd_agents_free_space(struct etcd_client *client, const struct member_list *list, struct deadline deadline,
                            int64_t out_bytes[MEMBERS_MAX])
{
    struct spaces spaces = {list, out_bytes};
    struct http_batch *batch;

    if (http_batch_begin(client->http, deadline, on_free_space_reply, &spaces, &batch, NULL))
        query_member_agents(batch, client->settings, list, out_bytes, sizeof *out_bytes);
}

static void copy_text(const json_t *status, const char *key, char *out, size_t out_bytes)
{
    const char *text = json_string_value(json_object_get(status, key));

    if (text != NULL && strlen(text) < out_bytes)
        memcpy(out, text, strlen(text) + 1);
}

struct terminations {
    const struct member_list *list;
    struct termination_report *reported; /* by index */
};

/* Accepts only the agent of this member, because another agent may listen on a mapped port. */
static void on_termination_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    const struct terminations *terminations = self;
    struct termination_report *out = tag;
    json_t *status = status_of(reply);
    const json_t *leave = json_object_get(status, "leave");
    uint64_t id = status_id(status, "member_id");

    (void)batch;
    if (id != 0 && id == terminations->list->members[out - terminations->reported].id.value) {
        out->was_heard = true;
        out->end.is_ending = json_is_true(json_object_get(leave, "pod_is_ending"));
        copy_text(leave, "set_uid", out->end.set_uid, sizeof out->end.set_uid);
        out->end.ordinal = json_integer_value(json_object_get(leave, "ordinal"));
        out->wants_to_lead = json_is_true(json_object_get(status, "wants_to_lead"));
    }
    json_decref(status);
}

void etcd_agents_terminations(struct etcd_client *client, const struct member_list *list, struct deadline deadline,
                              struct termination_report out[MEMBERS_MAX])
{
    struct terminations terminations = {list, out};
    struct http_batch *batch;

    memset(out, 0, MEMBERS_MAX * sizeof *out);
    if (http_batch_begin(client->http, deadline, on_termination_reply, &terminations, &batch, NULL))
        query_member_agents(batch, client->settings, list, out, sizeof *out);
}

/* An agent serves /status before it has read its volume. Older versions do not report the volume at all. */
static enum peer_agent_state neighbour_state_of(const json_t *status)
{
    const char *volume = json_string_value(json_object_get(status, "volume"));

    if (status_id(status, "cluster_id") != 0)
        return PEER_AGENT_HAS_CLUSTER;
    if (json_is_null(json_object_get(json_object_get(status, "age_seconds"), "snapshot")))
        return PEER_AGENT_UNKNOWN;
    if (volume == NULL)
        return PEER_AGENT_NO_CLUSTER;
    return strcmp(volume, "empty") == 0 ? PEER_AGENT_EMPTY : PEER_AGENT_UNKNOWN;
}

static enum tri tri_from_json(const json_t *reported)
{
    return json_is_null(reported) ? TRI_UNKNOWN : json_is_true(reported) ? TRI_YES : TRI_NO;
}

/* Keeps the most informative result of the ports tried. A port that accepts the connection but does not respond
 * outweighs the absence of an agent on all others. */
static void on_neighbour_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct peer_agent *neighbour = tag, reported = {.word = PEER_AGENT_ABSENT};
    json_t *status = status_of(reply);

    (void)self, (void)batch;
    if (status != NULL && json_is_string(json_object_get(status, "version"))) {
        reported.word = neighbour_state_of(status);
        reported.cluster.value = status_id(status, "cluster_id");
        copy_text(status, "client_url", reported.client_url, sizeof reported.client_url);
        copy_text(status, "name", reported.name, sizeof reported.name);
        copy_text(status, "slot", reported.slot, sizeof reported.slot);
        reported.stands_first = tri_from_json(json_object_get(status, "stands_first"));
        copy_text(status, "record_reader", reported.reader, sizeof reported.reader);
    } else if (reply->outcome != HTTP_ANSWERED && reply->tcp_accepted && !reply->was_hung_up) {
        reported.word = PEER_AGENT_UNKNOWN;
    }
    json_decref(status);
    if (reported.word != PEER_AGENT_ABSENT && (neighbour->word == PEER_AGENT_ABSENT || reported.word > neighbour->word))
        *neighbour = reported;
}

void etcd_neighbours(struct etcd_client *client, const char *const *client_urls, size_t count, struct deadline deadline,
                     struct peer_agent *out_neighbours)
{
    struct http_batch *batch;

    memset(out_neighbours, 0, count * sizeof *out_neighbours);
    if (!http_batch_begin(client->http, deadline, on_neighbour_reply, NULL, &batch, NULL))
        return;
    for (size_t i = 0; i < count; i++) {
        out_neighbours[i].word = PEER_AGENT_ABSENT;
        request_status(batch, client_urls[i], client->settings, &out_neighbours[i]);
    }
    (void)http_batch_run(batch, false);
    for (size_t i = 0; i < count; i++)
        if (out_neighbours[i].word == PEER_AGENT_EMPTY && !url_equals(out_neighbours[i].client_url, client_urls[i]))
            out_neighbours[i].word = PEER_AGENT_NO_CLUSTER;
}

static void on_identity_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    const struct cluster_id *ours = self;
    struct agent_identity *out = tag;
    json_t *status = status_of(reply);
    const json_t *former = json_object_get(status, "former_cluster_ids");
    const char *ready_reason = json_string_value(json_object_get(status, "ready_reason"));
    struct cluster_id cluster = {status_id(status, "cluster_id")};

    (void)batch;
    if (cluster_id_differs(cluster, *ours)) {
        *out = (struct agent_identity){.cluster = cluster, .former.is_known = json_is_array(former)};
        out->is_ready = ready_reason != NULL && strcmp(ready_reason, reason_name(REASON_READY)) == 0;
        for (size_t i = 0; i < json_array_size(former) && out->former.count < FORGOTTEN_MAX; i++) {
            const char *hex = json_string_value(json_array_get(former, i));
            if (hex != NULL && id_from_hex(hex, &out->former.ids[out->former.count].value))
                out->former.count++;
        }
    }
    json_decref(status);
}

void etcd_identify_agent(struct etcd_client *client, const char *client_url, struct cluster_id ours,
                         struct deadline deadline, struct agent_identity *out)
{
    struct http_batch *batch;

    *out = (struct agent_identity){0};
    if (!http_batch_begin(client->http, deadline, on_identity_reply, &ours, &batch, NULL))
        return;
    request_status(batch, client_url, client->settings, out);
    (void)http_batch_run(batch, false);
}

static void parse_last_data(const json_t *reported, struct last_data *out)
{
    const json_t *members = json_object_get(reported, "members");
    json_int_t applied = json_integer_value(json_object_get(reported, "applied_index"));
    json_int_t revision = json_integer_value(json_object_get(reported, "revision"));

    *out = (struct last_data){0};
    if (applied <= 0 || revision < 0 || json_array_size(members) > MEMBERS_MAX)
        return;
    for (size_t i = 0; i < json_array_size(members); i++) {
        const json_t *member = json_array_get(members, i);
        const char *role = json_string_value(json_object_get(member, "role"));
        out->members[i].id.value = status_id(member, "id");
        if (out->members[i].id.value == 0 || role == NULL) /* discard a partial list */
            return;
        out->members[i].is_learner = strcmp(role, "learner") == 0;
        copy_text(member, "peer_url", out->members[i].peer_url, sizeof out->members[i].peer_url);
    }
    out->member_count = json_array_size(members);
    out->revision = (uint64_t)revision;
    out->applied_index = (uint64_t)applied;
}

static void parse_restore(const json_t *restore, struct volume_report *out)
{
    json_int_t min_revision = json_integer_value(json_object_get(restore, "min_revision"));
    const json_t *id;
    size_t i;

    out->min_revision = min_revision > 0 && min_revision < INT64_MAX / 2 ? (uint64_t)min_revision : 0;
    out->takes_requests = json_is_object(restore);
    out->bootstraps = json_is_true(json_object_get(restore, "bootstraps"));
    out->is_stopped = json_is_true(json_object_get(restore, "is_stopped"));
    json_array_foreach(json_object_get(restore, "replaced_clusters"), i, id)
    {
        if (out->replaced_count < FORGOTTEN_MAX && json_is_string(id) &&
            id_from_hex(json_string_value(id), &out->replaced[out->replaced_count].value))
            out->replaced_count++;
    }
}

/* Keeps the most informative result of the ports tried. Older agents report only the IDs of their data. */
static void on_volume_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct volume_report *out = tag, reported = {0};
    json_t *status = status_of(reply);
    const char *volume = json_string_value(json_object_get(status, "volume"));
    const json_t *quorum_age = json_object_get(json_object_get(status, "age_seconds"), "quorum_read");

    (void)self, (void)batch;
    reported.cluster.value = status_id(status, "cluster_id");
    reported.member.value = status_id(status, "member_id");
    reported.is_empty = volume != NULL && strcmp(volume, "empty") == 0;
    reported.has_quorum =
        json_is_number(quorum_age) && json_number_value(quorum_age) < (double)LAST_DATA_AFTER_MS / 1000;
    copy_text(status, "slot", reported.slot, sizeof reported.slot);
    parse_last_data(json_object_get(status, "last_data"), &reported.data);
    if (json_is_number(quorum_age) && json_number_value(quorum_age) >= 0 && json_number_value(quorum_age) < INT32_MAX)
        reported.quorum_at_s = time(NULL) - (int64_t)json_number_value(quorum_age);
    reported.free_bytes = json_integer_value(json_object_get(status, "volume_free_bytes"));
    reported.has_agent = json_is_string(json_object_get(status, "version"));
    parse_restore(json_object_get(status, "restore"), &reported);
    json_decref(status);
    if (member_id_is_known(reported.member) ? reported.data.applied_index >= out->data.applied_index
                                            : reported.has_agent && !member_id_is_known(out->member))
        *out = reported;
}

void etcd_agents_volumes(struct etcd_client *client, const char *const *client_urls, size_t count,
                         struct deadline deadline, struct volume_report *out)
{
    struct http_batch *batch;

    if (!http_batch_begin(client->http, deadline, on_volume_reply, NULL, &batch, NULL))
        return;
    for (size_t i = 0; i < count; i++)
        request_status_with(batch, client_urls[i], "&reread", client->settings, &out[i]);
    (void)http_batch_run(batch, false);
}

/* Calls to a given member, status reads and peer metrics. Polling is in etcd_poll.c, authentication in etcd_login.c and
 * etcd_token.c, and common request setup in etcd_request.c. */
#include "usher/etcd/etcd_client.h"

#include <arpa/inet.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "client_parts.h"
#include "usher/core/cluster/version.h"

static struct http_tls tls_of(const struct tls_settings *settings)
{
    return (struct http_tls){settings->cacert, settings->cert, settings->key, settings->server_name, true, false};
}

bool etcd_client_init(struct etcd_client *client, const struct settings *settings, int wake_fd, struct usher_error *err)
{
    memset(client, 0, offsetof(struct etcd_client, held));
    client->settings = settings;
    client->tls = tls_of(&settings->tls);
    client->remote_tls = tls_of(&settings->remote_tls);
    client->login.is_wanted = true;
    return http_client_new(wake_fd, &client->http, err);
}

void etcd_client_done(struct etcd_client *client)
{
    if (client->http == NULL)
        return;
    etcd_client_forget_login(client);
    http_client_free(client->http);
    client->http = NULL;
}

struct one_call {
    enum reply_kind kind;
    struct etcd_answer *out;
    struct member_list *list_or_null; /* receives the member list, if the response has one */
};

static bool read_success(struct one_call *call, const struct http_reply *reply, struct etcd_header *out_header,
                         struct usher_error *err)
{
    if (call->kind == REPLY_ADDED) {
        if (call->list_or_null != NULL &&
            !etcd_wire_read_list(reply->body, reply->body_bytes, out_header, call->list_or_null, NULL))
            call->list_or_null->count = 0;
        return etcd_wire_read_added(reply->body, reply->body_bytes, out_header, &call->out->added, err);
    }
    if (call->kind == REPLY_BARE)
        return etcd_wire_is_object(reply->body, reply->body_bytes) ||
               usher_error_set(err, "the response is not a JSON object from etcd");
    return etcd_wire_read_header(reply->body, reply->body_bytes, out_header, err);
}

static void on_call_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct one_call *call = self;
    struct etcd_answer *out = call->out;
    struct etcd_header header = {{0}, {0}};
    struct usher_error err = {0};

    (void)index;
    *out = (struct etcd_answer){0};
    if (reply->outcome != HTTP_ANSWERED) {
        out->outcome = reply->outcome == HTTP_NOT_SENT ? CALL_NOT_SENT : CALL_UNKNOWN;
        snprintf(out->message, sizeof out->message, "%s", reply->problem);
        return;
    }
    if (reply->status != 200) {
        out->refusal = etcd_reply_refusal(reply, out->message);
        out->outcome = etcd_refusal_is_ambiguous(out->refusal) ? CALL_UNKNOWN : CALL_REFUSED;
        return;
    }
    out->outcome = read_success(call, reply, &header, &err) ? CALL_OK : CALL_UNKNOWN;
    out->cluster = header.cluster;
    if (out->outcome != CALL_OK)
        snprintf(out->message, sizeof out->message, "%.200s", err.text);
}

/* etcd rejects a call without a token with "user name is empty", which hides why the login failed. */
static void append_login_error(const struct etcd_client *client, struct etcd_answer *out)
{
    char message[PROBLEM_BYTES];

    if (out->outcome != CALL_REFUSED || !etcd_refusal_is_about_token(out->refusal) || client->login.problem[0] == '\0')
        return;
    snprintf(message, sizeof message, "%.100s (no auth token: %.130s)", out->message, client->login.problem);
    memcpy(out->message, message, sizeof out->message);
}

void etcd_send_write(struct etcd_client *client, const char *address, struct etcd_request request, enum reply_kind kind,
                     struct deadline deadline, struct etcd_answer *out, struct member_list *out_list_or_null)
{
    struct one_call call = {kind, out, out_list_or_null};

    request.is_write = request.reuses_connection = true;
    *out = (struct etcd_answer){.outcome = CALL_NOT_SENT};
    (void)etcd_client_authenticate(client, &address, 1, deadline_left_ms(deadline) / 2);
    etcd_send_all(client, &address, 1, &request, deadline, on_call_reply, &call);
    if (out->outcome == CALL_REFUSED && etcd_refusal_is_about_token(out->refusal)) {
        etcd_client_token_refused(client, address);
        if (etcd_client_authenticate(client, &address, 1, deadline_left_ms(deadline) / 2))
            etcd_send_all(client, &address, 1, &request, deadline, on_call_reply, &call);
    }
    append_login_error(client, out);
}

void etcd_client_call(struct etcd_client *client, const char *address, const char *path, const char *body,
                      enum reply_kind kind, struct deadline deadline, struct etcd_answer *out)
{
    etcd_send_write(client, address, (struct etcd_request){.path = path, .body = body}, kind, deadline, out, NULL);
}

void etcd_client_add(struct etcd_client *client, const char *address, const char *body, struct deadline deadline,
                     struct etcd_answer *out, struct member_list *out_list_or_null)
{
    const struct etcd_request request = {.path = "/v3/cluster/member/add", .body = body};
    etcd_send_write(client, address, request, REPLY_ADDED, deadline, out, out_list_or_null);
}

struct peer_metrics_query {
    struct peer_metrics *readings;
    struct member_id target;
};

struct status_query {
    struct etcd_client *client;
    const char *const *addresses;
    struct etcd_status *statuses;
    bool *known;
    bool was_refused;                                /* because of the token */
    struct peer_metrics_query *peer_metrics_or_null; /* read at all addresses but the first */
};

enum { TAG_METRICS = 1 << 16, TAG_PEER_METRICS = 1 << 17 }; /* flags in a tag, added to the index */

/* The kernel's TCP tables show an IPv4 address as an IPv4-mapped IPv6 address. */
static void parse_address(const char *text, uint8_t out[TCP_ADDRESS_BYTES])
{
    char mapped[INET6_ADDRSTRLEN + 8];

    snprintf(mapped, sizeof mapped, "%s%.*s", strchr(text, ':') == NULL ? "::ffff:" : "", INET6_ADDRSTRLEN - 1, text);
    if (inet_pton(AF_INET6, mapped, out) != 1)
        memset(out, 0, TCP_ADDRESS_BYTES);
}

static void parse_peer_metrics(void *self, size_t index, const struct http_reply *reply)
{
    const struct peer_metrics_query *query = self;
    struct peer_metrics *reading = &query->readings[index];

    if (!http_reply_is_ok(reply))
        return;
    etcd_wire_read_peer_metrics(reply->body, reply->body_bytes, query->target, reading);
    reading->response_ms = reply->took_ms;
    reading->is_here = reply->ours[0] != '\0' && strcmp(reply->ours, reply->theirs) == 0;
    parse_address(reply->theirs, reading->address);
}

/* Fetches all metrics, compressed: that takes one round trip, and keeps the connection reusable. */
static const struct etcd_request peer_metrics_request = {
    .path = "/metrics", .max_body_bytes = METRICS_BYTES, .accepts_gzip = true};

/* Applies only to members that the list shows as learners. A voter can handle a login, and then reports its current
 * role itself. */
static bool learner_status_from_metrics(const struct cached_cluster *cached, const struct http_reply *reply,
                                        struct etcd_status *out)
{
    struct etcd_status status;
    bool sees_leader = false, is_learner = false;

    if (!etcd_wire_read_own_metrics(reply->body, reply->body_bytes, &status, &sees_leader))
        return false;
    for (size_t i = 0; i < cached->learner_count; i++)
        is_learner |= member_id_equals(cached->learners[i], status.member);
    if (!is_learner)
        return false;
    status.is_learner = true;
    status.cluster = cached->cluster;
    if (sees_leader)
        status.leader = cached->leader;
    *out = status;
    return true;
}

/* Mirrors what a poll records, so that the first poll after a promotion needs only MemberList from the local etcd. A
 * learner rejects that call. */
static void remember_linearizable_list(struct etcd_client *client, const char *address,
                                       const struct etcd_status *status)
{
    if (url_equals(client->settings->local_endpoint, address) &&
        etcd_has(version_parse(status->version), ETCD_LINEARIZABLE_LIST))
        client->linearizable_member = status->member;
}

static void on_status_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct status_query *query = self;
    size_t index = (uintptr_t)tag % TAG_METRICS;
    struct etcd_status *status = &query->statuses[index];
    const struct etcd_request metrics = {.path = "/metrics", .max_body_bytes = METRICS_BYTES};
    char message[PROBLEM_BYTES];

    if ((uintptr_t)tag >= TAG_PEER_METRICS) {
        parse_peer_metrics(query->peer_metrics_or_null, index, reply);
        return;
    }
    if (reply->outcome != HTTP_ANSWERED)
        return;
    if (reply->status == 200) {
        query->known[index] = (uintptr_t)tag >= TAG_METRICS
                                  ? learner_status_from_metrics(&query->client->cached, reply, status)
                                  : etcd_wire_read_status(reply->body, reply->body_bytes, status, NULL);
        if (query->known[index])
            remember_linearizable_list(query->client, query->addresses[index], status);
    } else if ((uintptr_t)tag < TAG_METRICS && etcd_refusal_is_about_token(etcd_reply_refusal(reply, message))) {
        query->was_refused = true;
        etcd_client_token_refused(query->client, query->addresses[index]);
        etcd_batch_add(query->client, batch, query->addresses[index], &metrics,
                       (void *)(uintptr_t)(index + TAG_METRICS));
    }
}

static void request_statuses(struct status_query *query, size_t count, struct deadline deadline)
{
    const struct etcd_request request = {.path = "/v3/maintenance/status", .body = "{}"};
    struct etcd_client *client = query->client;
    struct http_batch *batch;

    if (!http_batch_begin(client->http, deadline, on_status_reply, query, &batch, NULL))
        return;
    for (size_t i = 0; i < count; i++)
        if (!query->known[i])
            etcd_batch_add(client, batch, query->addresses[i], &request, (void *)(uintptr_t)i);
    for (size_t i = 1; query->peer_metrics_or_null != NULL && i < count; i++)
        etcd_batch_add(client, batch, query->addresses[i], &peer_metrics_request,
                       (void *)(uintptr_t)(i + TAG_PEER_METRICS));
    http_batch_run(batch, false);
}

static void request_statuses_with_login(struct status_query *query, size_t count, struct deadline deadline)
{
    for (size_t i = 0; i < count; i++)
        query->known[i] = false;
    request_statuses(query, count, deadline);
    query->peer_metrics_or_null = NULL; /* metrics need no token, so do not fetch them again */
    if (query->was_refused &&
        etcd_client_authenticate(query->client, query->addresses, count, deadline_left_ms(deadline) / 2))
        request_statuses(query, count, deadline);
}

void etcd_client_statuses(struct etcd_client *client, const char *const *addresses, size_t count,
                          struct deadline deadline, struct etcd_status *out_statuses, bool *out_known)
{
    struct status_query query = {client, addresses, out_statuses, out_known, false, NULL};

    request_statuses_with_login(&query, count, deadline);
}

void etcd_client_statuses_with_peer_metrics(struct etcd_client *client, const char *const *addresses, size_t count,
                                            struct member_id target, struct deadline deadline,
                                            struct etcd_status *out_statuses, bool *out_known,
                                            struct peer_metrics *out_readings)
{
    struct peer_metrics_query peer_metrics = {out_readings, target};
    struct status_query query = {client, addresses, out_statuses, out_known, false, &peer_metrics};

    request_statuses_with_login(&query, count, deadline);
}

void etcd_client_peer_metrics(struct etcd_client *client, const char *const *addresses, size_t count,
                              struct member_id target, struct deadline deadline, struct peer_metrics *out_readings)
{
    struct peer_metrics_query query = {out_readings, target};
    etcd_send_all(client, addresses, count, &peer_metrics_request, deadline, parse_peer_metrics, &query);
}

struct list_query {
    struct etcd_header header;
    struct member_list *list;
    bool is_read;
};

static void on_own_list_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct list_query *query = self;

    (void)index;
    query->is_read = http_reply_is_ok(reply) &&
                     etcd_wire_read_list(reply->body, reply->body_bytes, &query->header, query->list, NULL);
}

bool etcd_client_own_list(struct etcd_client *client, const char *address, struct deadline deadline,
                          struct cluster_id *out_cluster, struct member_id *out_from, struct member_list *out_list)
{
    struct list_query query = {.list = out_list};
    const struct etcd_request request = {.path = "/v3/cluster/member/list", .body = "{\"linearizable\":false}"};

    etcd_send_all(client, &address, 1, &request, deadline, on_own_list_reply, &query);
    if (query.is_read) {
        *out_cluster = query.header.cluster;
        *out_from = query.header.member;
    }
    return query.is_read;
}

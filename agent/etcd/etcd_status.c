/* Reads the status and the peer metrics of several members in parallel. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "client_parts.h"
#include "usher/core/cluster/version.h"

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
    reading->is_here = reply->local_ip[0] != '\0' && strcmp(reply->local_ip, reply->remote_ip) == 0;
    parse_address(reply->remote_ip, reading->address);
}

/* Fetches all metrics, compressed: that takes one round trip, and keeps the connection reusable. */
static const struct etcd_request peer_metrics_request = {
    .path = "/metrics", .max_body_bytes = METRICS_BYTES, .accepts_gzip = true};

/* Only for members listed as learners. A voter can handle a login, and then reports its current role itself. */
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

/* Records what a poll would, so the first poll after promotion needs only a local MemberList, which learners reject. */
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

void etcd_client_peer_metrics(void *client, const char *const *addresses, size_t count, struct member_id target,
                              struct deadline deadline, struct peer_metrics *out_readings)
{
    struct peer_metrics_query query = {out_readings, target};
    etcd_send_all(client, addresses, count, &peer_metrics_request, deadline, parse_peer_metrics, &query);
}

/* Asks several members for their status, their metrics and their agents' reports, in one parallel round. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "usher/client/etcd/agent_port.h"
#include "usher/client/etcd/client_parts.h"
#include "usher/cluster/version.h"

struct round {
    struct etcd_client *client;
    struct member_query *queries;
    size_t refused_count;
    const char *refused[MEMBERS_MAX]; /* addresses that rejected the token */
};

/* A request's tag is its kind, plus REQUEST_KINDS times the index of its query. */
enum request_kind {
    REQUEST_STATUS = 0,
    REQUEST_OWN_METRICS,
    REQUEST_PEER_METRICS,
    REQUEST_REPLICATION,
    REQUEST_AGENT,
    REQUEST_KINDS
};

static void *tag_of(size_t index, enum request_kind kind) { return (void *)(uintptr_t)(index * REQUEST_KINDS + kind); }

static void send_request(const struct round *round, struct http_batch *batch, size_t index, enum request_kind kind)
{
    bool is_status = kind == REQUEST_STATUS;
    char url[HTTP_URL_BYTES];
    struct http_request request =
        etcd_client_request(round->client, round->queries[index].address,
                            is_status ? "/v3/maintenance/status" : "/metrics", is_status ? "{}" : NULL, url);

    if (!is_status)
        request.max_body_bytes = METRICS_BYTES;
    /* Reading all metrics, compressed, takes one round trip and keeps the connection reusable. */
    request.accepts_gzip = kind == REQUEST_PEER_METRICS;
    if (kind == REQUEST_OWN_METRICS && round->queries[index].source == STATUS_FROM_METRICS)
        request.is_enough = etcd_wire_has_own_metrics;
    request.tag = tag_of(index, kind);
    http_batch_add(batch, &request);
}

/* The kernel's TCP tables show an IPv4 address as an IPv4-mapped IPv6 address. */
static void parse_address(const char *text, uint8_t out[TCP_ADDRESS_BYTES])
{
    char mapped[INET6_ADDRSTRLEN + 8];

    snprintf(mapped, sizeof mapped, "%s%.*s", strchr(text, ':') == NULL ? "::ffff:" : "", INET6_ADDRSTRLEN - 1, text);
    if (inet_pton(AF_INET6, mapped, out) != 1)
        memset(out, 0, TCP_ADDRESS_BYTES);
}

/* The Raft status is requested afterwards, so that it needs no second connection. */
static void take_peer_metrics(const struct round *round, struct http_batch *batch, size_t index,
                              const struct http_reply *reply)
{
    static const struct etcd_request vars = {
        .path = "/debug/vars", .is_anonymous = true, .max_body_bytes = METRICS_BYTES};
    struct member_query *query = &round->queries[index];

    if (!http_reply_is_ok(reply))
        return;
    etcd_wire_read_peer_metrics(reply->body, reply->body_bytes, query->about, &query->metrics);
    query->metrics.response_ms = reply->took_ms;
    query->metrics.is_here = reply->local_ip[0] != '\0' && strcmp(reply->local_ip, reply->remote_ip) == 0;
    parse_address(reply->remote_ip, query->metrics.address);
    if (query->reads_replication && query->metrics.shows_connected)
        etcd_batch_add(round->client, batch, query->address, &vars, tag_of(index, REQUEST_REPLICATION));
}

/* A server error may pass, so it does not show that the path is not served. */
static void take_replication(struct member_query *query, const struct http_reply *reply)
{
    if (reply->outcome == HTTP_ANSWERED && reply->status < 500)
        query->replication = etcd_wire_read_replication(reply->body, reply->body_bytes, query->about);
}

/* Only for members listed as learners. A voter can handle a login, and then reports its current role itself. */
static bool complete_learner_status(const struct cached_cluster *cached, struct member_query *query)
{
    for (size_t i = 0; i < cached->learner_count; i++)
        query->status.is_learner |= member_id_equals(cached->learners[i], query->status.member);
    query->status.cluster = cached->cluster;
    if (query->sees_leader)
        query->status.leader = cached->leader;
    return query->status.is_learner;
}

/* Records what a poll would, so the first poll after promotion needs only a local MemberList, which learners reject. */
static void remember_linearizable_list(struct etcd_client *client, const char *address,
                                       const struct etcd_status *status)
{
    if (url_equals(client->settings->local_endpoint, address) &&
        etcd_has(version_parse(status->version), ETCD_LINEARIZABLE_LIST))
        client->linearizable_member = status->member;
}

static bool read_status(const struct round *round, struct member_query *query, enum request_kind kind,
                        const struct http_reply *reply)
{
    if (kind == REQUEST_STATUS) {
        if (!etcd_wire_read_status(reply->body, reply->body_bytes, &query->status, NULL))
            return false;
        query->sees_leader = member_id_is_known(query->status.leader);
        return true;
    }
    if (!etcd_wire_read_own_metrics(reply->body, reply->body_bytes, &query->status, &query->sees_leader))
        return false;
    (void)etcd_wire_read_links(reply->body, reply->body_bytes, &query->links);
    return query->source == STATUS_FROM_METRICS || complete_learner_status(&round->client->cached, query);
}

static bool was_left_waiting(const struct http_reply *reply)
{
    enum { ROUND_TRIPS_MAX = 8 }; /* for TCP, TLS, the request, and a long response during TCP's slow start */

    return reply->tcp_accepted && reply->has_timed_out && reply->took_ms > ROUND_TRIPS_MAX * reply->connect_ms;
}

static void take_status(struct round *round, struct http_batch *batch, size_t index, enum request_kind kind,
                        const struct http_reply *reply)
{
    struct member_query *query = &round->queries[index];
    bool is_first = (kind == REQUEST_STATUS) == (query->source == STATUS_FROM_REQUEST);
    char message[PROBLEM_BYTES];
    enum etcd_refusal refusal = kind == REQUEST_STATUS && reply->outcome == HTTP_ANSWERED && reply->status != 200
                                    ? etcd_reply_refusal(reply, message)
                                    : REFUSAL_UNKNOWN;

    query->was_left_waiting = was_left_waiting(reply) || refusal == REFUSAL_TIMED_OUT;
    query->was_refused = reply->was_refused;
    if (is_first && kind == REQUEST_OWN_METRICS && (reply->speaks_http2 || reply->was_hung_up)) {
        send_request(round, batch, index, REQUEST_STATUS);
    } else if (reply->outcome != HTTP_ANSWERED) {
        if (reply->rejection == HTTP_REJECTION_UNKNOWN && !reply->was_cut_short && !reply->is_inconclusive)
            query->responded = TRI_NO;
        query->has_timed_out = query->responded == TRI_NO && reply->has_timed_out;
    } else if (reply->status == 200 && read_status(round, query, kind, reply)) {
        query->responded = TRI_YES;
        remember_linearizable_list(round->client, query->address, &query->status);
    } else if (refusal == REFUSAL_TIMED_OUT) {
        query->responded = TRI_NO; /* the gateway gives up just before our deadline, which the request tells it */
    } else if (is_first && etcd_refusal_is_about_token(refusal)) {
        if (round->refused_count < MEMBERS_MAX)
            round->refused[round->refused_count++] = query->address;
        etcd_client_token_refused(round->client, query->address);
        send_request(round, batch, index, REQUEST_OWN_METRICS);
    }
}

static void on_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct round *round = self;
    size_t index = (uintptr_t)tag / REQUEST_KINDS;
    enum request_kind kind = (enum request_kind)((uintptr_t)tag % REQUEST_KINDS);

    if (kind == REQUEST_AGENT)
        etcd_agent_take_reply(&round->queries[index].agent, reply);
    else if (kind == REQUEST_PEER_METRICS)
        take_peer_metrics(round, batch, index, reply);
    else if (kind == REQUEST_REPLICATION)
        take_replication(&round->queries[index], reply);
    else
        take_status(round, batch, index, kind, reply);
}

/* Only status requests need a token, so only they are repeated after a login. */
static void run_round(struct round *round, size_t count, bool is_repeated, struct deadline deadline)
{
    struct http_batch *batch;
    bool is_for_display = false;

    if (!http_batch_begin(round->client->http, deadline, on_reply, round, &batch, NULL))
        return;
    for (size_t i = 0; i < count; i++) {
        const struct member_query *query = &round->queries[i];
        if (query->source == STATUS_FROM_REQUEST && query->responded != TRI_YES)
            send_request(round, batch, i, REQUEST_STATUS);
        if (is_repeated)
            continue;
        if (query->source == STATUS_FROM_METRICS)
            send_request(round, batch, i, REQUEST_OWN_METRICS);
        if (member_id_is_known(query->about))
            send_request(round, batch, i, REQUEST_PEER_METRICS);
        if (query->agent.report != NULL)
            etcd_agent_request(round->client, batch, &query->agent, tag_of(i, REQUEST_AGENT));
        is_for_display |= query->source == STATUS_FROM_METRICS;
    }
    (void)http_batch_run(batch, is_for_display); /* a decision needs its answers, even while the agent is stopping */
}

void etcd_client_ask(void *client, struct member_query *queries, size_t count, struct deadline deadline)
{
    struct round round = {.client = client, .queries = queries};

    run_round(&round, count, false, deadline);
    if (round.refused_count > 0 &&
        etcd_client_authenticate(client, round.refused, round.refused_count, deadline_left_ms(deadline) / 2))
        run_round(&round, count, true, deadline);
}

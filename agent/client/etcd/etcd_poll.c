/* Polls the cluster: a linearizable read at every address in parallel. Each consists of a range request and then
 * MemberList on the SAME endpoint, because 3.4 serves MemberList from local, possibly stale, state even without a
 * quorum. The status is requested concurrently. For the local etcd, which is polled every second, the range request is
 * skipped if its version is known to serve a linearizable MemberList. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/client/etcd/client_parts.h"
#include "usher/client/etcd/etcd_client.h"
#include "usher/client/etcd/reach.h"
#include "usher/cluster/service_name.h"
#include "usher/cluster/version.h"

enum request_type {
    REQUEST_STATUS = 0,
    REQUEST_RANGE,
    REQUEST_LIST,
    REQUEST_LOCAL_LIST,
    REQUEST_OTHER_SCHEME,
    REQUEST_TLS12,
    REQUEST_TYPES
};

struct poll_state;

struct probe {
    struct poll_state *poll;
    struct endpoint_view *endpoint;
    struct member_id range_from;   /* the member that must also return the list */
    bool was_accepted, is_settled; /* settled: the endpoint's state is final */
    bool was_unresponsive;         /* copied from the request */
    bool has_linearizable_list;    /* if so, the range request is skipped */
    bool was_sent_without_token;   /* a login may complete before the reply arrives */
    bool has_status_reply;         /* including an error reply */
    bool is_removed;               /* its own member list lacks it */
    enum reason access;            /* why a request was denied, even if others succeeded */
    struct http_tls tls12;         /* borrowed by REQUEST_TLS12 */
};

/* Identifies the probe and the request type of a reply. */
struct tag {
    struct probe *probe;
    enum request_type request_type;
};

struct poll_state {
    struct etcd_client *client;
    const struct poll_request *request;
    struct cluster_view *view;
    struct deadline deadline;
    int64_t began_ms;
    bool has_list, ended_early, token_was_rejected;
    struct deadline others_deadline; /* set by the first linearizable read; the local etcd may take longer */
    struct probe probes[ENDPOINTS_MAX];
    struct tag tags[ENDPOINTS_MAX][REQUEST_TYPES];
};

/* --- diagnosis --- */
/* Finds out why an endpoint closed the connection without a response. These requests carry no auth token. */

static void ask_version(struct http_batch *batch, struct probe *probe, enum request_type request_type,
                        const char *scheme, const struct http_tls *tls_or_null)
{
    const struct etcd_request request = {.path = "/version", .is_anonymous = true, .tls = tls_or_null};
    struct poll_state *poll = probe->poll;
    struct tag *tag = &poll->tags[probe - poll->probes][request_type];
    const char *address = probe->endpoint->address;
    struct url_parts parts = url_split(address);
    char url[URL_BYTES];

    if (parts.scheme.length == 0)
        return;
    snprintf(url, sizeof url, "%s%.*s", scheme, URL_BYTES - 6, address + parts.scheme.length);
    *tag = (struct tag){probe, request_type};
    etcd_batch_add(poll->client, batch, url, &request, tag);
}

/* Starts the requests that may explain a connection without a response. They can set the probe's `access`, and then
 * change the endpoint's state to ENDPOINT_REFUSES, although it is settled. */
static void poll_diagnose(struct http_batch *batch, struct probe *probe)
{
    ask_version(batch, probe, REQUEST_OTHER_SCHEME, url_is_https(probe->endpoint->address) ? "http" : "https", NULL);
}

/* With TLS 1.3, a reset can overtake the alert that rejects our certificate. See `limits_to_tls12`. */
static void try_tls12(struct http_batch *batch, struct probe *probe)
{
    probe->tls12 = *etcd_client_tls(probe->poll->client, probe->endpoint->address);
    probe->tls12.limits_to_tls12 = true;
    ask_version(batch, probe, REQUEST_TLS12, "https", &probe->tls12);
}

/* With TLS 1.2, recent releases of Go report a missing client certificate as a general handshake failure. */
static bool needs_certificate(const struct tag *tag, const struct http_reply *reply)
{
    const char *certificate = tag->probe->tls12.cert_file;

    return tag->request_type == REQUEST_TLS12 && (certificate == NULL || certificate[0] == '\0') &&
           strstr(reply->problem, "alert handshake failure") != NULL;
}

/* A certificate that either side rejects proves TLS, as a response does. Over plain HTTP only a 200 counts, because
 * many TLS ports return a plain-text error. */
static enum reason access_of_diagnosis(const struct tag *tag, const struct http_reply *reply)
{
    bool is_rejected = reply->rejection == HTTP_SERVER_UNTRUSTED || reply->rejection == HTTP_CLIENT_REJECTED ||
                       needs_certificate(tag, reply);

    if (!url_is_https(tag->probe->endpoint->address))
        return reply->outcome == HTTP_ANSWERED || is_rejected ? REASON_ACCESS_WANTS_TLS : REASON_UNKNOWN;
    if (needs_certificate(tag, reply))
        return REASON_ACCESS_OUR_CERTIFICATE;
    if (tag->request_type == REQUEST_OTHER_SCHEME)
        return http_reply_is_ok(reply) ? REASON_ACCESS_WITHOUT_TLS : REASON_UNKNOWN;
    return reply->rejection == HTTP_CLIENT_REJECTED ? access_of_reply(reply) : REASON_UNKNOWN;
}

static void poll_on_diagnosis_reply(struct http_batch *batch, const struct tag *tag, const struct http_reply *reply)
{
    struct probe *probe = tag->probe;
    struct endpoint_view *endpoint = probe->endpoint;

    if (probe->access != REASON_UNKNOWN)
        return;
    probe->access = access_of_diagnosis(tag, reply);
    if (probe->access != REASON_UNKNOWN) {
        endpoint->state = ENDPOINT_REFUSES;
        if (tag->request_type == REQUEST_TLS12 && url_is_https(endpoint->address))
            snprintf(endpoint->problem, sizeof endpoint->problem, "%.240s", reply->problem);
    } else if (tag->request_type == REQUEST_OTHER_SCHEME && reply->tcp_accepted && !reply->was_cut_short &&
               deadline_left_ms(probe->poll->deadline) > 0) {
        try_tls12(batch, probe);
    }
}

/* --- requests and replies --- */
static bool was_unresponsive(const struct etcd_client *client, const char *address)
{
    for (size_t i = 0; i < client->unresponsive_count; i++)
        if (url_equals(client->unresponsive[i], address))
            return true;
    return false;
}

/* Returns how long to wait for the other endpoints after the first linearizable read: as long as that read took, and at
 * least OTHERS_GRACE_MS. An endpoint that has reported its member ID gets only OTHERS_GRACE_MS, because its own read is
 * no longer needed. One that has not even accepted a connection while another responded twice is distant or drops
 * packets, and gets CONNECT_GRACE_MS. One that was also unresponsive in the previous poll gets no time. */
static int64_t grace_for_others_ms(const struct poll_state *poll, const struct http_batch *batch)
{
    int64_t now_ms = monotonic_ms(), took_ms = now_ms - poll->began_ms, grace_ms = 1;
    bool last_poll_is_recent = now_ms - poll->client->unresponsive_at_ms <= UNRESPONSIVE_MEMORY_MS;

    if (poll->request->others_grace_ms > took_ms)
        return poll->request->others_grace_ms;
    for (size_t i = 0; i < poll->view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &poll->view->endpoints[i];
        bool is_connecting = http_batch_is_connecting(batch, &poll->tags[i][REQUEST_STATUS]) ||
                             http_batch_is_connecting(batch, &poll->tags[i][REQUEST_LOCAL_LIST]) ||
                             http_batch_is_connecting(batch, &poll->tags[i][REQUEST_RANGE]);
        if (poll->probes[i].is_settled || (last_poll_is_recent && was_unresponsive(poll->client, endpoint->address)))
            continue;
        if (!is_connecting && !member_id_is_known(endpoint->member))
            return took_ms > OTHERS_GRACE_MS ? took_ms : OTHERS_GRACE_MS;
        if (grace_ms < OTHERS_GRACE_MS)
            grace_ms = is_connecting ? CONNECT_GRACE_MS : OTHERS_GRACE_MS;
    }
    return grace_ms;
}

/* Also waits for the local status, which names the leader. It uses its own connection, so it may arrive last. */
static bool waits_for_own(const struct poll_state *poll)
{
    const struct probe *own = &poll->probes[0];

    return poll->request->includes_own && !poll->request->own_is_starting &&
           (!own->is_settled || !own->has_status_reply);
}

/* Ends the poll early, because one linearizable read is enough for this request. */
static void end_soon(struct poll_state *poll, struct http_batch *batch)
{
    poll->ended_early = true;
    poll->others_deadline = deadline_in_ms(grace_for_others_ms(poll, batch));
    http_batch_end_by(batch, waits_for_own(poll) ? deadline_in_ms(LOCAL_GRACE_MS) : poll->others_deadline);
}

/* Stops waiting for endpoints that were already unresponsive, or a dead machine would cost every poll its timeout. */
static void end_without_unresponsive(struct poll_state *poll, struct http_batch *batch)
{
    int64_t took_ms = monotonic_ms() - poll->began_ms;
    bool waits = false;

    if (!poll->has_list || poll->ended_early)
        return;
    for (size_t i = 0; i < poll->view->endpoint_count; i++) {
        if (!poll->probes[i].is_settled && !poll->probes[i].was_unresponsive)
            return;
        waits |= !poll->probes[i].is_settled;
    }
    if (!waits)
        return;
    poll->ended_early = true;
    http_batch_end_by(batch, deadline_in_ms(took_ms > OTHERS_GRACE_MS ? took_ms : OTHERS_GRACE_MS));
}

/* A removed member never answers its linearizable read. */
static void end_without_removed(const struct poll_state *poll, struct http_batch *batch)
{
    bool has_removed = false;

    for (size_t i = 0; i < poll->view->endpoint_count; i++) {
        const struct probe *probe = &poll->probes[i];
        if (!probe->is_settled || (probe->was_accepted && !probe->has_status_reply))
            return;
        has_removed |= probe->is_removed;
    }
    if (has_removed)
        http_batch_end_by(batch, deadline_in_ms(0));
}

static void poll_send(struct poll_state *poll, struct http_batch *batch, struct probe *probe,
                      enum request_type request_type)
{
    static const struct etcd_request requests[REQUEST_TYPES] = {
        [REQUEST_STATUS] = {.path = "/v3/maintenance/status", .body = "{}"},
        [REQUEST_RANGE] = {.path = "/v3/kv/range", .body = RANGE_BODY},
        [REQUEST_LIST] = {.path = "/v3/cluster/member/list", .body = "{\"linearizable\":true}"},
        [REQUEST_LOCAL_LIST] = {.path = "/v3/cluster/member/list", .body = "{\"linearizable\":false}"},
    };
    struct tag *tag = &poll->tags[probe - poll->probes][request_type];

    probe->was_sent_without_token |= etcd_client_token(poll->client, probe->endpoint->address)[0] == '\0';
    *tag = (struct tag){probe, request_type};
    etcd_batch_add(poll->client, batch, probe->endpoint->address, &requests[request_type], tag);
}

/* Sets the endpoint's final state. Only the first call has an effect. `problem` may be NULL. */
static void poll_settle(struct probe *probe, enum endpoint_state state, const char *problem)
{
    struct endpoint_view *endpoint = probe->endpoint;

    if (probe->is_settled || endpoint == NULL)
        return;
    probe->is_settled = true;
    endpoint->state = state;
    if (problem != NULL)
        snprintf(endpoint->problem, sizeof endpoint->problem, "%.240s", problem);
}

/* Adds the login error, because "user name is empty" does not show that the password is wrong. */
static void settle_as_refusing(struct probe *probe, const char *message)
{
    const struct etcd_login *login = &probe->poll->client->login;
    char text[PROBLEM_BYTES];

    snprintf(text, sizeof text, "%.100s (no auth token: %.120s)", message, login->problem);
    poll_settle(probe, ENDPOINT_REFUSES,
                probe->access == REASON_ACCESS_LOGIN && login->problem[0] != '\0' ? text : message);
}

/* Parses the error, and records the access reason to report to the user. */
static enum etcd_refusal read_refusal(struct probe *probe, const struct http_reply *reply, char message[PROBLEM_BYTES])
{
    enum etcd_refusal refusal = etcd_reply_refusal(reply, message);
    enum reason access = access_of_refusal(refusal, etcd_client_has_user(probe->poll->client, probe->endpoint->address),
                                           !probe->was_sent_without_token);

    if (access == REASON_UNKNOWN)
        access = access_of_reply(reply);
    if (access != REASON_UNKNOWN)
        probe->access = access;
    if (access == REASON_ACCESS_LOGIN) {
        probe->poll->token_was_rejected = true;
        etcd_client_token_refused(probe->poll->client, probe->endpoint->address);
    }
    return refusal;
}

static void poll_record_status(struct endpoint_view *endpoint, const struct etcd_status *status)
{
    endpoint->cluster = status->cluster;
    endpoint->member = status->member;
    endpoint->leader = status->leader;
    endpoint->is_learner = status->is_learner;
    endpoint->raft_term = status->raft_term;
    endpoint->raft_index = status->raft_index;
    endpoint->raft_applied_index = status->raft_applied_index;
    endpoint->revision = status->revision;
    endpoint->db_size_bytes = status->db_size_bytes;
    endpoint->db_in_use_bytes = status->db_in_use_bytes;
    endpoint->no_space = status->no_space;
    endpoint->corrupt = status->corrupt;
    endpoint->is_corrupt = status->is_corrupt;
    endpoint->corrupt_member = status->corrupt_member;
    memcpy(endpoint->version, status->version, sizeof endpoint->version);
    memcpy(endpoint->downgrade_to, status->downgrade_to, sizeof endpoint->downgrade_to);
}

static void on_status_reply(struct probe *probe, const struct http_reply *reply)
{
    struct etcd_status status;
    char message[PROBLEM_BYTES];

    if (reply->status != 200)
        (void)read_refusal(probe, reply, message);
    else if (etcd_wire_read_status(reply->body, reply->body_bytes, &status, NULL))
        poll_record_status(probe->endpoint, &status);
}

/* Classifies a failed read: learner, no quorum, or unusable. Returns true if the list should be requested anyway. */
static bool classify_read_error(struct probe *probe, const struct http_reply *reply)
{
    char message[PROBLEM_BYTES];
    enum etcd_refusal refusal = read_refusal(probe, reply, message);

    probe->endpoint->has_quorum = access_shows_quorum(refusal);
    if (refusal == REFUSAL_BAD_TOKEN)
        etcd_client_voter_refused(probe->poll->client, probe->endpoint->address);
    switch ((int)refusal) {
    case REFUSAL_PERMISSION_DENIED: /* the read passed the quorum, so the member is healthy */
    case REFUSAL_USER_EMPTY: return true;
    case REFUSAL_NOT_FOR_LEARNER:
        probe->endpoint->is_learner = true;
        poll_settle(probe, ENDPOINT_LEARNER, NULL);
        return false;
    case REFUSAL_NO_LEADER:
    case REFUSAL_LEADER_CHANGED:
    case REFUSAL_TIMED_OUT:
    case REFUSAL_STOPPED: poll_settle(probe, ENDPOINT_NO_QUORUM, message); return false;
    default: settle_as_refusing(probe, message); return false;
    }
}

/* Records that a linearizable read succeeded: the endpoint has a quorum, and accepted the token. */
static void record_quorum(struct probe *probe)
{
    probe->endpoint->has_quorum = true;
    etcd_client_token_accepted(probe->poll->client, probe->endpoint->address);
}

static void on_list_error(struct probe *probe, const struct http_reply *reply)
{
    char message[PROBLEM_BYTES];

    if (probe->has_linearizable_list && !classify_read_error(probe, reply))
        return;
    (void)read_refusal(probe, reply, message);
    settle_as_refusing(probe, message);
}

static void on_list_reply(struct probe *probe, struct http_batch *batch, const struct http_reply *reply)
{
    struct poll_state *poll = probe->poll;
    struct member_list *list = poll->has_list ? NULL : &poll->view->list;
    struct etcd_header header = {{0}, {0}};
    struct usher_error err = {0};

    if (reply->status != 200) {
        on_list_error(probe, reply);
    } else if (!etcd_wire_read_list(reply->body, reply->body_bytes, &header, list, &err)) {
        if (etcd_wire_is_proxy_list(reply->body, reply->body_bytes))
            probe->access = REASON_ACCESS_PROXY;
        poll_settle(probe, ENDPOINT_REFUSES,
                    probe->access == REASON_ACCESS_PROXY ? reason_sentence(REASON_ACCESS_PROXY) : err.text);
    } else if (probe->has_linearizable_list && !member_id_equals(probe->range_from, header.member)) {
        /* The local etcd is a new member, as after a restore. Its version may lack a linearizable list. */
        probe->has_linearizable_list = false;
        probe->range_from = (struct member_id){0};
        poll_send(poll, batch, probe, REQUEST_RANGE);
    } else if (member_id_is_known(probe->range_from) && !member_id_equals(probe->range_from, header.member)) {
        poll_settle(probe, ENDPOINT_REFUSES,
                    "different members respond at this address (a load balancer?), so the member list cannot be read "
                    "consistently");
    } else {
        probe->endpoint->cluster = header.cluster;
        probe->endpoint->member = header.member;
        if (probe->has_linearizable_list)
            record_quorum(probe);
        poll_settle(probe, ENDPOINT_SERVING, NULL);
        if (list != NULL && !cluster_id_differs(poll->request->wanted, header.cluster)) {
            poll->has_list = true;
            poll->view->cluster = header.cluster;
            poll->view->list_from = header.member;
            if (poll->request->first_linearizable_read_is_enough)
                end_soon(poll, batch);
        }
    }
}

static bool shows_own_removal(const struct http_reply *reply)
{
    struct member_list *list = malloc(sizeof *list);
    struct etcd_header header = {{0}, {0}};
    bool is_removed = list != NULL && http_reply_is_ok(reply) &&
                      etcd_wire_read_list(reply->body, reply->body_bytes, &header, list, NULL) &&
                      member_id_is_known(header.member) && member_list_find(list, header.member) == NULL;

    free(list);
    return is_removed;
}

/* An etcd that has applied its own removal runs for another second, and panics on a status request ("failed to find
 * local ID in cluster members"). Any error here is left to the other requests, which get the same one. */
static void on_local_list_reply(struct probe *probe, struct http_batch *batch, const struct http_reply *reply)
{
    probe->is_removed = shows_own_removal(reply);
    probe->has_status_reply = probe->is_removed;
    if (probe->is_removed)
        poll_settle(probe, ENDPOINT_NO_QUORUM, "this member was removed from the cluster");
    else
        poll_send(probe->poll, batch, probe, REQUEST_STATUS);
}

static bool is_about_tls(const char *problem)
{
    return strstr(problem, "SSL") != NULL || strstr(problem, "certificate") != NULL || strstr(problem, "https") != NULL;
}

static bool is_other_protocol(const struct http_reply *reply)
{
    return access_of_reply(reply) != REASON_UNKNOWN || is_about_tls(reply->problem);
}

static bool was_not_waited_for(const struct probe *probe, const struct http_reply *reply)
{
    const struct poll_state *poll = probe->poll;
    bool is_local = poll->request->includes_own && probe == &poll->probes[0];

    if (reply->was_refused || reply->name_not_found)
        return false;
    return reply->was_cut_short ||
           (poll->ended_early && deadline_left_ms(poll->deadline) > 0 &&
            (reply->took_ms < 1000 || (!is_local && member_id_is_known(probe->endpoint->member))));
}

static enum reach reach_of(const struct probe *probe, const struct http_reply *reply)
{
    if (probe->was_accepted)
        return REACH_ACCEPTS;
    if (reply->was_refused)
        return REACH_REFUSED;
    if (reply->name_not_found)
        return REACH_NO_NAME;
    return reply->is_inconclusive || was_not_waited_for(probe, reply) ? REACH_UNKNOWN : REACH_TIMEOUT;
}

static void on_no_response(struct probe *probe, enum request_type request_type, struct http_batch *batch,
                           const struct http_reply *reply)
{
    if (request_type == REQUEST_STATUS || request_type == REQUEST_LOCAL_LIST || probe->is_removed)
        return;
    probe->endpoint->reach = reach_of(probe, reply);
    probe->endpoint->was_closed = reply->tcp_accepted && !reply->has_timed_out && !reply->was_cut_short;
    probe->endpoint->has_responded_before =
        http_client_has_reached(probe->poll->client->http, probe->endpoint->address);
    if (probe->access == REASON_UNKNOWN)
        probe->access = access_of_reply(reply);
    if (was_not_waited_for(probe, reply))
        poll_settle(probe, ENDPOINT_UNKNOWN, "the poll ended before it responded");
    else if (probe->was_accepted && !is_other_protocol(reply))
        poll_settle(probe, ENDPOINT_NO_QUORUM, reply->problem);
    else if (!probe->was_accepted && reply->is_inconclusive)
        poll_settle(probe, ENDPOINT_UNKNOWN, reply->problem);
    else
        poll_settle(probe, probe->was_accepted ? ENDPOINT_REFUSES : ENDPOINT_UNREACHABLE, reply->problem);
    if (probe->was_accepted && probe->access == REASON_UNKNOWN && !was_not_waited_for(probe, reply) &&
        deadline_left_ms(probe->poll->deadline) > 0)
        poll_diagnose(batch, probe);
}

static void dispatch_reply(struct http_batch *batch, const struct tag *tag, const struct http_reply *reply)
{
    struct probe *probe = tag->probe;
    struct etcd_header header = {{0}, {0}};

    if (tag->request_type == REQUEST_OTHER_SCHEME || tag->request_type == REQUEST_TLS12) {
        poll_on_diagnosis_reply(batch, tag, reply);
        return;
    }
    probe->has_status_reply |= tag->request_type == REQUEST_STATUS ||
                               (tag->request_type == REQUEST_LOCAL_LIST && reply->outcome != HTTP_ANSWERED);
    probe->was_accepted |= reply->tcp_accepted;
    if (reply->outcome != HTTP_ANSWERED) {
        on_no_response(probe, tag->request_type, batch, reply);
        return;
    }
    probe->endpoint->reach = REACH_ACCEPTS;
    switch (tag->request_type) {
    case REQUEST_STATUS: on_status_reply(probe, reply); break;
    case REQUEST_RANGE:
        if (reply->status == 200 && etcd_wire_read_header(reply->body, reply->body_bytes, &header, NULL)) {
            probe->range_from = header.member;
            record_quorum(probe);
        } else if (!classify_read_error(probe, reply)) {
            break;
        }
        poll_send(probe->poll, batch, probe, REQUEST_LIST);
        break;
    case REQUEST_LIST: on_list_reply(probe, batch, reply); break;
    case REQUEST_LOCAL_LIST: on_local_list_reply(probe, batch, reply); break;
    case REQUEST_OTHER_SCHEME:
    case REQUEST_TLS12:
    case REQUEST_TYPES: break;
    }
}

/* Handles each reply of the batch, and requests the member list after a successful range request. */
static void poll_on_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct poll_state *poll = ((const struct tag *)tag)->probe->poll;
    bool waited = poll->ended_early && waits_for_own(poll);

    (void)self;
    dispatch_reply(batch, tag, reply);
    if (waited && !waits_for_own(poll))
        http_batch_end_by(batch, poll->others_deadline);
    end_without_unresponsive(poll, batch);
    end_without_removed(poll, batch);
}

/* --- endpoints --- */
enum { RESOLVE_MS = 2000, LOGIN_WAIT_MS = 1000, LEARNERS_MS = 500 };

static bool is_own(const struct etcd_client *client, const char *address)
{
    return url_equals(client->settings->local_endpoint, address) ||
           url_list_contains(&client->settings->client_urls, address);
}

static bool is_own_service(const struct settings *settings, const char *entry)
{
    return service_name_is_ours(&settings->join, settings->pod_namespace, entry,
                                settings->endpoint_count + settings->remote_endpoint_count == 1);
}

/* `entry` is the request's text that has led to the address. Returns NULL if the address is skipped: it is the local
 * member's, a duplicate, or over the limit. */
static struct probe *add_probe(struct poll_state *poll, const char *entry, const char *address, bool is_remembered)
{
    bool is_from_own_service = is_own_service(poll->client->settings, entry);
    struct cluster_view *view = poll->view;
    struct endpoint_view *endpoint;

    if (view->endpoint_count >= ENDPOINTS_MAX || (!poll->request->includes_own && is_own(poll->client, address)))
        return NULL;
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (url_equals(view->endpoints[i].address, address)) {
            view->endpoints[i].is_from_own_service &= is_from_own_service || is_remembered;
            return NULL;
        }
    endpoint = &view->endpoints[view->endpoint_count];
    memset(endpoint, 0, sizeof *endpoint);
    snprintf(endpoint->address, sizeof endpoint->address, "%s", address);
    endpoint->is_remembered = is_remembered;
    endpoint->is_from_own_service = is_from_own_service;
    endpoint->db_size_bytes = -1;
    poll->probes[view->endpoint_count] = (struct probe){.poll = poll, .endpoint = endpoint};
    return &poll->probes[view->endpoint_count++];
}

static void add_resolved(struct poll_state *poll, const char *entry, const struct resolved *resolved,
                         bool is_remembered)
{
    const struct http_tls *tls = etcd_client_tls(poll->client, entry);

    for (size_t i = 0; i < resolved->count; i++) {
        etcd_client_remember_name(poll->client, resolved->urls[i], resolved->names[i], tls);
        add_probe(poll, entry, resolved->urls[i], is_remembered);
    }
}

/* An unresolved entry stays in the view with its error: unreachable if the name does not exist, else unknown. */
static void finish_lookup(struct poll_state *poll, const char *text, bool is_remembered, struct resolve_job *job,
                          struct deadline by)
{
    struct resolved resolved;
    struct usher_error err = {0};
    enum resolve_outcome outcome = resolve_finish(job, by, &resolved, &err);
    struct probe *probe;

    if (outcome == RESOLVE_FOUND) {
        add_resolved(poll, text, &resolved, is_remembered);
        return;
    }
    probe = add_probe(poll, text, text, is_remembered);
    if (probe != NULL) {
        probe->endpoint->reach = outcome == RESOLVE_NO_SUCH_NAME ? REACH_NO_NAME : REACH_UNKNOWN;
        poll_settle(probe, outcome == RESOLVE_NO_SUCH_NAME ? ENDPOINT_UNREACHABLE : ENDPOINT_UNKNOWN, err.text);
    }
}

/* Resolves all dns: and srv: entries in parallel, leaving at least half of the time for the requests. */
static void add_endpoints(struct poll_state *poll)
{
    const struct poll_request *request = poll->request;
    int64_t left_ms = deadline_left_ms(poll->deadline);
    struct deadline by = deadline_in_ms(left_ms / 2 < RESOLVE_MS ? left_ms / 2 : RESOLVE_MS);
    struct resolve_job *jobs[ENDPOINTS_MAX] = {NULL};

    for (size_t i = 0; i < request->address_count; i++)
        if (url_needs_lookup(request->addresses[i].text))
            jobs[i] = resolve_start(request->addresses[i].text,
                                    etcd_client_tls(poll->client, request->addresses[i].text)->ca_file[0] != '\0');
    for (size_t i = 0; i < request->address_count; i++) {
        const char *text = request->addresses[i].text;
        struct probe *probe;
        if (url_needs_lookup(text)) {
            finish_lookup(poll, text, request->addresses[i].is_remembered, jobs[i], by);
            continue;
        }
        probe = add_probe(poll, text, text, request->addresses[i].is_remembered);
        if (probe != NULL)
            probe->was_unresponsive = request->addresses[i].was_unresponsive;
    }
}

/* --- the summary --- */
/* Reports what keeps the agent from acting on the member list or, without one, why running members deny access. */
static void classify_access(struct poll_state *poll)
{
    struct cluster_view *view = poll->view;

    view->access = poll->has_list && poll->client->login.access == REASON_ACCESS_NOT_ROOT ? REASON_ACCESS_NOT_ROOT
                                                                                          : REASON_UNKNOWN;
    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct endpoint_view *endpoint = &view->endpoints[i];
        enum endpoint_state relevant_state = poll->has_list ? ENDPOINT_SERVING : ENDPOINT_REFUSES;
        endpoint->access = poll->probes[i].access;
        if (endpoint->state == ENDPOINT_SERVING &&
            endpoint->access == REASON_ACCESS_LOGIN) /* 3.4 lists its members without authentication */
            memcpy(endpoint->problem, poll->client->login.problem, sizeof endpoint->problem);
        if (endpoint->state == relevant_state && view->access == REASON_UNKNOWN &&
            !cluster_id_differs(poll->request->wanted, endpoint->cluster))
            view->access = endpoint->access;
    }
    view->awaits_login = view->access == REASON_ACCESS_LOGIN && !poll->client->login.has_bad_credentials;
    view->login_is_pending = view->awaits_login && poll->client->login.batch != NULL;
}

static void remember_voters(const struct poll_state *poll)
{
    struct etcd_client *client = poll->client;

    if (poll->has_list)
        client->voter_count = 0;
    for (size_t i = 0; i < poll->view->endpoint_count; i++)
        if (poll->view->endpoints[i].state == ENDPOINT_SERVING && client->voter_count < LOGIN_ADDRESSES_MAX / 2)
            snprintf(client->voters[client->voter_count++], URL_BYTES, "%s", poll->view->endpoints[i].address);
}

/* Only the local address surely reaches one member. Others may be load balancers for members of several versions. */
static bool polls_local_etcd(const struct poll_state *poll)
{
    return poll->view->endpoint_count > 0 &&
           url_equals(poll->view->endpoints[0].address, poll->client->settings->local_endpoint);
}

/* This stays valid across restarts: no etcd before 3.5 can start on that member's data. */
static void remember_linearizable_list(const struct poll_state *poll)
{
    const struct endpoint_view *own = &poll->view->endpoints[0];
    bool has_linearizable_list = polls_local_etcd(poll) && own->state == ENDPOINT_SERVING &&
                                 etcd_has(version_parse(own->version), ETCD_LINEARIZABLE_LIST);

    poll->client->linearizable_member = has_linearizable_list ? own->member : (struct member_id){0};
}

static void skip_local_range(struct poll_state *poll)
{
    if (!member_id_is_known(poll->client->linearizable_member) || !polls_local_etcd(poll))
        return;
    poll->probes[0].has_linearizable_list = true;
    poll->probes[0].range_from = poll->client->linearizable_member;
}

/* Saves what a learner's metrics lack (etcd_client.h). */
static void remember_cluster(const struct poll_state *poll)
{
    const struct cluster_view *view = poll->view;
    struct cached_cluster *cached = &poll->client->cached;

    if (!poll->has_list)
        return;
    if (!cluster_id_equals(cached->cluster, view->cluster))
        cached->leader = (struct member_id){0};
    cached->cluster = view->cluster;
    cached->learner_count = 0;
    for (size_t i = 0; i < view->list.count; i++)
        if (view->list.members[i].is_learner)
            cached->learners[cached->learner_count++] = view->list.members[i].id;
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].state == ENDPOINT_SERVING &&
            cluster_id_equals(view->endpoints[i].cluster, view->cluster) &&
            member_id_is_known(view->endpoints[i].leader))
            cached->leader = view->endpoints[i].leader;
}

/* Reads the status from the metrics for learners that rejected the token. */
static void read_learner_metrics(const struct poll_state *poll)
{
    const struct cluster_view *view = poll->view;
    struct deadline by = deadline_earlier(poll->deadline, deadline_in_ms(LEARNERS_MS));

    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct endpoint_view *endpoint = &poll->view->endpoints[i];
        struct member_query query = {.address = endpoint->address, .source = STATUS_FROM_REQUEST};
        if (endpoint->state != ENDPOINT_LEARNER || member_id_is_known(endpoint->member) ||
            poll->probes[i].access == REASON_UNKNOWN)
            continue;
        etcd_client_ask(poll->client, &query, 1, by);
        if (query.responded == TRI_YES)
            poll_record_status(endpoint, &query.status);
    }
}

static void remember_unresponsive(const struct poll_state *poll)
{
    struct etcd_client *client = poll->client;

    client->unresponsive_count = 0;
    client->unresponsive_at_ms = monotonic_ms();
    for (size_t i = 0; poll->ended_early && i < poll->view->endpoint_count; i++)
        if (poll->view->endpoints[i].state == ENDPOINT_UNKNOWN && client->unresponsive_count < ENDPOINTS_MAX)
            snprintf(client->unresponsive[client->unresponsive_count++], URL_BYTES, "%s",
                     poll->view->endpoints[i].address);
}

static enum live_cluster live_of(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].state != ENDPOINT_UNREACHABLE)
            return LIVE_NO_QUORUM;
    return LIVE_UNREACHABLE;
}

/* libcurl does not distinguish "no such name" from a failing name server. The latter proves nothing and must not allow
 * a bootstrap (I9), so query the resolver directly. dns: and srv: entries have been through it already. */
static void recheck_missing_names(struct cluster_view *view, struct deadline deadline)
{
    struct resolve_job *jobs[ENDPOINTS_MAX] = {NULL};
    bool is_rechecked[ENDPOINTS_MAX] = {false};

    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct url_parts url = url_split(view->endpoints[i].address);
        char text[URL_BYTES];
        if (view->endpoints[i].reach != REACH_NO_NAME || url.scheme.length == 0)
            continue;
        snprintf(text, sizeof text, "dns:%.*s", (int)url.authority.length, url.authority.start);
        jobs[i] = resolve_start(text, false);
        is_rechecked[i] = true;
    }
    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct endpoint_view *endpoint = &view->endpoints[i];
        struct resolved resolved;
        struct usher_error err = {.text = "the name did not resolve at first, but does now"};
        if (!is_rechecked[i] || resolve_finish(jobs[i], deadline, &resolved, &err) == RESOLVE_NO_SUCH_NAME)
            continue;
        endpoint->state = ENDPOINT_UNKNOWN;
        endpoint->reach = REACH_UNKNOWN;
        snprintf(endpoint->problem, sizeof endpoint->problem, "%.240s", err.text);
    }
}

/* libcurl reports on only one address of a name, but "refused" must hold for all of them. */
static void recheck_refusals(struct cluster_view *view, struct deadline deadline)
{
    const char *urls[ENDPOINTS_MAX];
    struct endpoint_view *refused[ENDPOINTS_MAX];
    enum reach reach[ENDPOINTS_MAX];
    size_t count = 0;

    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].reach == REACH_REFUSED) {
            refused[count] = &view->endpoints[i];
            urls[count] = refused[count]->address;
            count++;
        }
    if (count > 0)
        etcd_reach(urls, count, deadline, reach);
    for (size_t i = 0; i < count; i++) {
        refused[i]->reach = reach[i];
        if (reach[i] == REACH_ACCEPTS) {
            refused[i]->state = ENDPOINT_UNKNOWN;
            snprintf(refused[i]->problem, sizeof refused[i]->problem,
                     "refused a connection, then accepted one moments later");
        }
    }
}

/* Classifies a view that has no member list. Bootstrapping depends on this, and a missing response does not prove that
 * no cluster exists. So if all endpoints appear unreachable, failed DNS lookups and refused connections are checked
 * again. An endpoint whose failure is not confirmed becomes UNKNOWN, and its `problem` is set. */
static enum live_cluster confirm_unreachable(struct cluster_view *view, struct deadline deadline)
{
    if (live_of(view) == LIVE_UNREACHABLE)
        recheck_missing_names(view, deadline);
    if (live_of(view) == LIVE_UNREACHABLE)
        recheck_refusals(view, deadline);
    return live_of(view);
}

/* --- the poll --- */
/* A slow login must not block the iteration. Calls that it was too late for are repeated in the next one. */
static bool log_in(struct poll_state *poll)
{
    const char *addresses[ENDPOINTS_MAX];
    int64_t wait_ms = deadline_left_ms(poll->deadline) / 3;

    for (size_t i = 0; i < poll->view->endpoint_count; i++)
        addresses[i] = poll->view->endpoints[i].address;
    return etcd_client_authenticate(poll->client, addresses, poll->view->endpoint_count,
                                    wait_ms < LOGIN_WAIT_MS ? wait_ms : LOGIN_WAIT_MS);
}

static bool run_poll(struct poll_state *poll, struct usher_error *err)
{
    struct cluster_view *view = poll->view;
    struct http_batch *batch;

    (void)log_in(poll);
    if (!http_batch_begin(poll->client->http, poll->deadline, poll_on_reply, poll, &batch, err))
        return false;
    poll->began_ms = monotonic_ms();
    skip_local_range(poll);
    for (size_t i = 0; i < view->endpoint_count; i++) {
        if (poll->probes[i].is_settled)
            continue;
        poll_send(poll, batch, &poll->probes[i], poll->request->expects_removals ? REQUEST_LOCAL_LIST : REQUEST_STATUS);
        poll_send(poll, batch, &poll->probes[i], poll->probes[i].has_linearizable_list ? REQUEST_LIST : REQUEST_RANGE);
    }
    if (!http_batch_run(batch, true) && !poll->has_list)
        return usher_error_set(err, "the poll was interrupted");
    remember_linearizable_list(poll);
    remember_unresponsive(poll);
    remember_voters(poll);
    remember_cluster(poll);
    classify_access(poll);
    view->live = poll->has_list ? LIVE_REACHABLE : confirm_unreachable(view, poll->deadline);
    return true;
}

static bool poll_once(struct poll_state *poll, struct usher_error *err)
{
    struct cluster_view *view = poll->view;

    view->live = LIVE_UNKNOWN;
    view->cluster = (struct cluster_id){0};
    view->list_from = (struct member_id){0};
    view->access = REASON_UNKNOWN;
    view->list.count = view->endpoint_count = 0;
    add_endpoints(poll);
    return run_poll(poll, err);
}

bool etcd_client_poll(struct etcd_client *client, const struct poll_request *request, struct deadline deadline,
                      struct cluster_view *out_view, struct usher_error *err)
{
    struct poll_state *poll = calloc(1, sizeof *poll);
    bool is_done;

    if (poll == NULL)
        return usher_error_set(err, "out of memory");
    if (request->wanted_is_ours)
        etcd_client_set_cluster(client, request->wanted);
    *poll = (struct poll_state){.client = client, .request = request, .view = out_view, .deadline = deadline};
    is_done = poll_once(poll, err);
    if (is_done && poll->token_was_rejected && log_in(poll)) {
        *poll = (struct poll_state){.client = client, .request = request, .view = out_view, .deadline = deadline};
        is_done = poll_once(poll, err);
    }
    if (is_done)
        read_learner_metrics(poll);
    free(poll);
    return is_done;
}

/* Sends the requests of a poll, and derives each endpoint's state from the replies. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "poll_parts.h"
#include "usher/client/etcd/client_parts.h"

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

    return poll->request->includes_own && (!own->is_settled || !own->has_status_reply);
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

void poll_send(struct poll_state *poll, struct http_batch *batch, struct probe *probe, enum request_type request_type)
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

void poll_settle(struct probe *probe, enum endpoint_state state, const char *problem)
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

void poll_record_status(struct endpoint_view *endpoint, const struct etcd_status *status)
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
    bool is_own = poll->request->includes_own && probe == &poll->probes[0];

    if (reply->was_refused || reply->name_not_found)
        return false;
    return reply->was_cut_short ||
           (poll->ended_early && deadline_left_ms(poll->deadline) > 0 &&
            (reply->took_ms < 1000 || (!is_own && member_id_is_known(probe->endpoint->member))));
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

void poll_on_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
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

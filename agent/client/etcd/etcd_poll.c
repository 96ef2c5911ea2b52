/* Polls the cluster: a linearizable read at every address in parallel. Each consists of a range request and then
 * MemberList on the SAME endpoint, because 3.4 serves MemberList from local, possibly stale, state even without a
 * quorum. The status is requested concurrently. For the local etcd, which is polled every second, the range request is
 * skipped if its version is known to serve a linearizable MemberList. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "poll_parts.h"
#include "usher/client/etcd/client_parts.h"
#include "usher/client/etcd/reach.h"
#include "usher/cluster/version.h"

enum { RESOLVE_MS = 2000, LOGIN_WAIT_MS = 1000, LEARNERS_MS = 500 };

static bool is_own(const struct etcd_client *client, const char *address)
{
    return url_equals(client->settings->local_endpoint, address) ||
           url_list_contains(&client->settings->client_urls, address);
}

/* Returns NULL if the address is skipped: it is the local member's, a duplicate, or over the limit. */
static struct probe *add_probe(struct poll_state *poll, const char *address, bool is_remembered)
{
    struct cluster_view *view = poll->view;
    struct endpoint_view *endpoint;

    if (view->endpoint_count >= ENDPOINTS_MAX || (!poll->request->includes_own && is_own(poll->client, address)))
        return NULL;
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (url_equals(view->endpoints[i].address, address))
            return NULL;
    endpoint = &view->endpoints[view->endpoint_count];
    memset(endpoint, 0, sizeof *endpoint);
    snprintf(endpoint->address, sizeof endpoint->address, "%s", address);
    endpoint->is_remembered = is_remembered;
    endpoint->db_size_bytes = -1;
    poll->probes[view->endpoint_count] = (struct probe){.poll = poll, .endpoint = endpoint};
    return &poll->probes[view->endpoint_count++];
}

static void add_resolved(struct poll_state *poll, const struct resolved *resolved, const struct http_tls *tls,
                         bool is_remembered)
{
    for (size_t i = 0; i < resolved->count; i++) {
        etcd_client_remember_name(poll->client, resolved->urls[i], resolved->names[i], tls);
        add_probe(poll, resolved->urls[i], is_remembered);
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
        add_resolved(poll, &resolved, etcd_client_tls(poll->client, text), is_remembered);
        return;
    }
    probe = add_probe(poll, text, is_remembered);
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
        probe = add_probe(poll, text, request->addresses[i].is_remembered);
        if (probe != NULL)
            probe->was_unresponsive = request->addresses[i].was_unresponsive;
    }
}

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

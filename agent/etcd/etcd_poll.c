/*
 * Polls the cluster: a linearizable read at every address in parallel. Each consists of a range request and then
 * MemberList on the SAME endpoint, because 3.4 serves MemberList from local, possibly stale, state even without a
 * quorum. The status is requested concurrently. For the local etcd, which is polled every second, the range request is
 * skipped if its version is known to serve a linearizable MemberList.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "poll_parts.h"
#include "usher/core/cluster/version.h"
#include "usher/etcd/confirm_unreachable.h"
#include "usher/etcd/resolve.h"

enum { RESOLVE_MS = 2000, LOGIN_PATIENCE_MS = 1000, LEARNERS_MS = 500 };

static bool is_own(const struct etcd_client *client, const char *address)
{
    return url_equals(client->settings->local_endpoint, address) ||
           url_list_contains(&client->settings->client_urls, address);
}

/* Returns NULL if the address is skipped: it is the local member's, a duplicate, or over the limit. */
static struct probe *add_probe(struct look *look, const char *address, bool is_remembered)
{
    struct cluster_view *view = look->view;
    struct endpoint_view *endpoint;

    if (view->endpoint_count >= ENDPOINTS_MAX || (!look->request->includes_own && is_own(look->client, address)))
        return NULL;
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (url_equals(view->endpoints[i].address, address))
            return NULL;
    endpoint = &view->endpoints[view->endpoint_count];
    memset(endpoint, 0, sizeof *endpoint);
    snprintf(endpoint->address, sizeof endpoint->address, "%s", address);
    endpoint->is_remembered = is_remembered;
    endpoint->db_size_bytes = -1;
    look->probes[view->endpoint_count] = (struct probe){.look = look, .endpoint = endpoint};
    return &look->probes[view->endpoint_count++];
}

static bool is_to_resolve(const char *text) { return strncmp(text, "dns:", 4) == 0 || strncmp(text, "srv:", 4) == 0; }

static void add_resolved(struct look *look, const struct resolved *resolved, const struct http_tls *tls,
                         bool is_remembered)
{
    for (size_t i = 0; i < resolved->count; i++) {
        etcd_client_remember_name(look->client, resolved->urls[i], resolved->names[i], tls);
        add_probe(look, resolved->urls[i], is_remembered);
    }
}

/*
 * An entry that cannot be resolved stays in the view with the resolver's error. It is unreachable if the name does not
 * exist, and otherwise unknown.
 */
static void take_resolved(struct look *look, const char *text, bool is_remembered, struct resolve_job *job,
                          struct deadline by)
{
    struct resolved resolved;
    struct usher_error err = {0};
    enum resolve_outcome outcome = resolve_finish(job, by, &resolved, &err);
    struct probe *probe;

    if (outcome == RESOLVE_FOUND) {
        add_resolved(look, &resolved, etcd_client_tls(look->client, text), is_remembered);
        return;
    }
    probe = add_probe(look, text, is_remembered);
    if (probe != NULL) {
        probe->endpoint->reach = outcome == RESOLVE_NO_SUCH_NAME ? REACH_NO_NAME : REACH_UNKNOWN;
        look_settle(probe, outcome == RESOLVE_NO_SUCH_NAME ? ENDPOINT_UNREACHABLE : ENDPOINT_UNKNOWN, err.text);
    }
}

/* Resolves all dns: and srv: entries in parallel, leaving at least half of the time for the requests. */
static void expand(struct look *look)
{
    const struct look_request *request = look->request;
    int64_t left_ms = deadline_left_ms(look->deadline);
    struct deadline by = deadline_in_ms(left_ms / 2 < RESOLVE_MS ? left_ms / 2 : RESOLVE_MS);
    struct resolve_job *jobs[ENDPOINTS_MAX] = {NULL};

    for (size_t i = 0; i < request->address_count; i++)
        if (is_to_resolve(request->addresses[i].text))
            jobs[i] = resolve_start(request->addresses[i].text,
                                    etcd_client_tls(look->client, request->addresses[i].text)->ca_file[0] != '\0');
    for (size_t i = 0; i < request->address_count; i++) {
        const char *text = request->addresses[i].text;
        struct probe *probe;
        if (is_to_resolve(text)) {
            take_resolved(look, text, request->addresses[i].is_remembered, jobs[i], by);
            continue;
        }
        probe = add_probe(look, text, request->addresses[i].is_remembered);
        if (probe != NULL)
            probe->was_silent = request->addresses[i].was_silent;
    }
}

/*
 * With a member list, reports what prevents the agent from acting on it. Without one, reports why the running members
 * deny access.
 */
static void judge_access(struct look *look)
{
    struct cluster_view *view = look->view;

    view->access = look->has_list && look->client->login.access == REASON_ACCESS_NOT_ROOT ? REASON_ACCESS_NOT_ROOT
                                                                                          : REASON_UNKNOWN;
    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct endpoint_view *endpoint = &view->endpoints[i];
        enum endpoint_state telling = look->has_list ? ENDPOINT_SERVING : ENDPOINT_REFUSES;
        endpoint->access = look->probes[i].access;
        if (endpoint->state == ENDPOINT_SERVING &&
            endpoint->access == REASON_ACCESS_LOGIN) /* 3.4 lists its members without authentication */
            memcpy(endpoint->problem, look->client->login.problem, sizeof endpoint->problem);
        if (endpoint->state == telling && view->access == REASON_UNKNOWN &&
            !cluster_id_differs(look->request->wanted, endpoint->cluster))
            view->access = endpoint->access;
    }
}

static void remember_voters(const struct look *look)
{
    struct etcd_client *client = look->client;

    if (look->has_list)
        client->voter_count = 0;
    for (size_t i = 0; i < look->view->endpoint_count; i++)
        if (look->view->endpoints[i].state == ENDPOINT_SERVING && client->voter_count < LOGIN_ADDRESSES_MAX / 2)
            snprintf(client->voters[client->voter_count++], URL_BYTES, "%s", look->view->endpoints[i].address);
}

/*
 * Only the local address is known to reach a single member. Any other may be a load balancer in front of members of
 * several versions.
 */
static bool is_beside_us(const struct look *look)
{
    return look->view->endpoint_count > 0 &&
           url_equals(look->view->endpoints[0].address, look->client->settings->local_endpoint);
}

/* This stays valid across restarts: no etcd before 3.5 can start on that member's data. */
static void remember_lister(const struct look *look)
{
    const struct endpoint_view *own = &look->view->endpoints[0];
    bool lists_by_quorum = is_beside_us(look) && own->state == ENDPOINT_SERVING &&
                           etcd_has(version_parse(own->version), ETCD_LISTS_BY_QUORUM);

    look->client->lister = lists_by_quorum ? own->member : (struct member_id){0};
}

static void choose_way(struct look *look)
{
    if (!member_id_is_known(look->client->lister) || !is_beside_us(look))
        return;
    look->probes[0].lists_by_quorum = true;
    look->probes[0].range_from = look->client->lister;
}

/* Saves what a learner's metrics lack (etcd_client.h). */
static void remember_cluster(const struct look *look)
{
    const struct cluster_view *view = look->view;
    struct told_cluster *told = &look->client->told;

    if (!look->has_list)
        return;
    if (!cluster_id_equals(told->cluster, view->cluster))
        told->leader = (struct member_id){0};
    told->cluster = view->cluster;
    told->learner_count = 0;
    for (size_t i = 0; i < view->list.count; i++)
        if (view->list.members[i].is_learner)
            told->learners[told->learner_count++] = view->list.members[i].id;
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].state == ENDPOINT_SERVING &&
            cluster_id_equals(view->endpoints[i].cluster, view->cluster) &&
            member_id_is_known(view->endpoints[i].leader))
            told->leader = view->endpoints[i].leader;
}

/* Reads the status from the metrics for learners that rejected the token. */
static void hear_refused_learners(const struct look *look)
{
    const struct cluster_view *view = look->view;
    struct deadline by = deadline_earlier(look->deadline, deadline_in_ms(LEARNERS_MS));

    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct endpoint_view *endpoint = &look->view->endpoints[i];
        const char *address = endpoint->address;
        struct etcd_status status;
        bool is_known = false;
        if (endpoint->state != ENDPOINT_LEARNER || member_id_is_known(endpoint->member) ||
            look->probes[i].access == REASON_UNKNOWN)
            continue;
        etcd_client_statuses(look->client, &address, 1, by, &status, &is_known);
        if (is_known)
            look_note_status(endpoint, &status);
    }
}

static void remember_silent(const struct look *look)
{
    struct etcd_client *client = look->client;

    client->silent_count = 0;
    client->silent_at_ms = monotonic_ms();
    for (size_t i = 0; look->ended_early && i < look->view->endpoint_count; i++)
        if (look->view->endpoints[i].state == ENDPOINT_UNKNOWN && client->silent_count < ENDPOINTS_MAX)
            snprintf(client->silent[client->silent_count++], URL_BYTES, "%s", look->view->endpoints[i].address);
}

/* A slow login must not block the iteration. Calls that it was too late for are repeated in the next one. */
static bool log_in(struct look *look)
{
    const char *addresses[ENDPOINTS_MAX];
    int64_t patience_ms = deadline_left_ms(look->deadline) / 3;

    for (size_t i = 0; i < look->view->endpoint_count; i++)
        addresses[i] = look->view->endpoints[i].address;
    return etcd_client_authenticate(look->client, addresses, look->view->endpoint_count,
                                    patience_ms < LOGIN_PATIENCE_MS ? patience_ms : LOGIN_PATIENCE_MS);
}

static bool run_look(struct look *look, struct usher_error *err)
{
    struct cluster_view *view = look->view;
    struct http_batch *batch;

    (void)log_in(look);
    if (!http_batch_begin(look->client->http, look->deadline, look_take_reply, look, &batch, err))
        return false;
    look->began_ms = monotonic_ms();
    choose_way(look);
    for (size_t i = 0; i < view->endpoint_count; i++) {
        if (look->probes[i].is_settled)
            continue;
        look_ask(look, batch, &look->probes[i], ASK_STATUS);
        look_ask(look, batch, &look->probes[i], look->probes[i].lists_by_quorum ? ASK_LIST : ASK_RANGE);
    }
    if (!http_batch_run(batch, true) && !look->has_list)
        return usher_error_set(err, "the poll was interrupted");
    remember_lister(look);
    remember_silent(look);
    remember_voters(look);
    remember_cluster(look);
    judge_access(look);
    view->live = look->has_list ? LIVE_REACHABLE : doubt_absence(view, look->deadline);
    return true;
}

static bool look_once(struct look *look, struct usher_error *err)
{
    struct cluster_view *view = look->view;

    view->live = LIVE_UNKNOWN;
    view->cluster = (struct cluster_id){0};
    view->list_from = (struct member_id){0};
    view->access = REASON_UNKNOWN;
    view->list.count = view->endpoint_count = 0;
    expand(look);
    return run_look(look, err);
}

bool etcd_client_look(struct etcd_client *client, const struct look_request *request, struct deadline deadline,
                      struct cluster_view *out_view, struct usher_error *err)
{
    struct look *look = calloc(1, sizeof *look);
    bool is_done;

    if (look == NULL)
        return usher_error_set(err, "out of memory");
    if (request->wanted_is_ours)
        etcd_client_set_cluster(client, request->wanted);
    *look = (struct look){.client = client, .request = request, .view = out_view, .deadline = deadline};
    is_done = look_once(look, err);
    if (is_done && look->token_was_refused && log_in(look)) {
        *look = (struct look){.client = client, .request = request, .view = out_view, .deadline = deadline};
        is_done = look_once(look, err);
    }
    if (is_done)
        hear_refused_learners(look);
    free(look);
    return is_done;
}

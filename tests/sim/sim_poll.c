/* The agent's poll of the simulated cluster. Each member has its own response time, so a poll that ends early misses
 * the slow members. */
#include <stdio.h>
#include <string.h>

#include "restore.h"

enum { FAIR_MS = 20 };

static void sleep_ms(int64_t ms) { task_sleep_until(sim_now_ms() + ms); }

static int64_t max_ms(int64_t a, int64_t b) { return a > b ? a : b; }

static void fill_endpoint(const struct caller *caller, struct endpoint_view *out)
{
    int to = sim_slot_of_url(out->address);
    const struct sim_process *process;

    out->reach = sim_reach(caller->slot, out->address);
    if (out->reach != REACH_ACCEPTS) {
        out->state = ENDPOINT_UNREACHABLE;
        snprintf(out->problem, sizeof out->problem, "%s",
                 out->reach == REACH_REFUSED ? "connection refused" : "connection timed out");
        return;
    }
    process = &sim_etcd.processes[to];
    if (process->is_mute) {
        out->state = ENDPOINT_NO_QUORUM;
        out->db_size_bytes = -1;
        return;
    }
    out->cluster = process->cluster->id;
    out->member = process->id;
    out->leader = etcd_has_quorum(to) ? sim_etcd.processes[process->cluster->leader].id : (struct member_id){0};
    out->is_learner = etcd_member(process->id) != NULL && etcd_member(process->id)->is_learner;
    out->raft_term = (uint64_t)process->cluster->term;
    out->raft_index = out->raft_applied_index = (uint64_t)*etcd_logged(process->id);
    out->revision = etcd_revision(etcd_data(to));
    out->db_size_bytes = 4096;
    snprintf(out->version, sizeof out->version, "%s", sim_version(process->minor));
    out->state = out->is_learner ? ENDPOINT_LEARNER : etcd_has_quorum(to) ? ENDPOINT_SERVING : ENDPOINT_NO_QUORUM;
}

/* Returns how much later than the fastest possible response this endpoint responds. The local member has no extra
 * delay. */
static int64_t answers_after_ms(const struct caller *caller, const struct endpoint_view *endpoint, int64_t left_ms)
{
    int at = sim_slot_of_url(endpoint->address);

    /* Without a quorum, the linearizable read blocks until the deadline. */
    if (endpoint->reach == REACH_TIMEOUT || endpoint->state == ENDPOINT_NO_QUORUM)
        return left_ms;
    return endpoint->reach == REACH_ACCEPTS && at != caller->slot ? sim_pods.late_ms[at] : 0;
}

void sim_list(const struct sim_cluster *cluster, struct member_list *list)
{
    list->count = cluster->count;
    for (size_t i = 0; i < cluster->count; i++) {
        const struct sim_member *from = &cluster->members[i];
        struct member *to = &list->members[i];
        *to = (struct member){.id = from->id, .is_learner = from->is_learner};
        sim_slot_urls(from->slot, true, &to->peer_urls);
        if (!from->is_started)
            continue;
        sim_pod_name(from->slot, to->name);
        sim_slot_urls(from->slot, false, &to->client_urls);
    }
}

static void add_endpoint(const struct caller *caller, const struct poll_request *request, size_t i,
                         struct cluster_view *view)
{
    struct endpoint_view *endpoint = &view->endpoints[view->endpoint_count++];

    *endpoint = (struct endpoint_view){.is_remembered = request->addresses[i].is_remembered};
    snprintf(endpoint->address, sizeof endpoint->address, "%s", request->addresses[i].text);
    if (!request->includes_own && sim_slot_of_url(endpoint->address) == caller->slot) {
        endpoint->state = ENDPOINT_UNREACHABLE;
        endpoint->reach = REACH_REFUSED;
        return;
    }
    fill_endpoint(caller, endpoint);
}

static bool gives_list(const struct poll_request *request, const struct endpoint_view *endpoint)
{
    return endpoint->state == ENDPOINT_SERVING &&
           (request->wanted.value == 0 || cluster_id_equals(request->wanted, endpoint->cluster));
}

/* Takes the member list from the first linearizable read. The other endpoints then get a grace period. Returns the
 * time at which the poll ends. */
static int64_t take_first_list(const struct caller *caller, const struct poll_request *request, int64_t began_ms,
                               int64_t left_ms, struct cluster_view *view)
{
    const struct endpoint_view *first = NULL;
    int64_t first_ms = left_ms, took_ms;

    for (size_t i = 0; i < view->endpoint_count; i++) {
        int64_t after_ms = answers_after_ms(caller, &view->endpoints[i], left_ms);
        if (!gives_list(request, &view->endpoints[i]) || after_ms >= first_ms)
            continue;
        first = &view->endpoints[i];
        first_ms = after_ms;
    }
    if (first == NULL)
        return left_ms;
    view->live = LIVE_REACHABLE;
    view->cluster = first->cluster;
    view->list_from = first->member;
    sim_list(etcd_cluster(first->cluster), &view->list);
    if (!request->first_linearizable_read_is_enough)
        return left_ms;
    took_ms = sim_now_ms() - began_ms + first_ms;
    return first_ms + max_ms(max_ms(took_ms, FAIR_MS), request->others_grace_ms);
}

/* Waits for the endpoints that respond by `end_ms`, and discards the responses of the others. */
static void wait_for_others(const struct caller *caller, struct cluster_view *view, int64_t end_ms, int64_t left_ms)
{
    int64_t wait_ms = 0;

    for (size_t i = 0; i < view->endpoint_count; i++) {
        struct endpoint_view *endpoint = &view->endpoints[i];
        int64_t after_ms = answers_after_ms(caller, endpoint, left_ms);
        wait_ms = max_ms(wait_ms, after_ms < end_ms ? after_ms : end_ms);
        if (after_ms <= end_ms || endpoint->reach != REACH_ACCEPTS || endpoint->state == ENDPOINT_NO_QUORUM)
            continue;
        endpoint->state = ENDPOINT_UNKNOWN;
        endpoint->reach = REACH_UNKNOWN;
        endpoint->cluster = (struct cluster_id){0};
        endpoint->member = endpoint->leader = (struct member_id){0};
        endpoint->is_learner = false;
        endpoint->raft_term = endpoint->raft_index = endpoint->raft_applied_index = 0;
        endpoint->revision = 0;
        endpoint->db_size_bytes = -1;
        endpoint->version[0] = '\0';
        snprintf(endpoint->problem, sizeof endpoint->problem, "not waited for");
    }
    sleep_ms(wait_ms < left_ms ? wait_ms : left_ms);
}

bool sim_poll(void *self, const struct poll_request *request, struct deadline deadline, struct cluster_view *out_view,
              struct usher_error *err)
{
    struct caller *caller = self;
    int64_t began_ms = sim_now_ms(), left_ms;

    (void)err;
    sim_may_die(caller);
    sleep_ms(sim_latency_ms(deadline));
    left_ms = deadline_left_ms(deadline);
    out_view->live = LIVE_UNREACHABLE;
    out_view->endpoint_count = 0;
    out_view->cluster = (struct cluster_id){0};
    out_view->list_from = (struct member_id){0};
    out_view->list.count = 0;
    for (size_t i = 0; i < request->address_count; i++)
        add_endpoint(caller, request, i, out_view);
    wait_for_others(caller, out_view, take_first_list(caller, request, began_ms, left_ms, out_view), left_ms);
    for (size_t i = 0; i < out_view->endpoint_count; i++)
        if (out_view->live == LIVE_UNREACHABLE && out_view->endpoints[i].state != ENDPOINT_UNREACHABLE)
            out_view->live = LIVE_NO_QUORUM;
    if (caller->command != NULL)
        caller->command->saw_quorum |= out_view->live == LIVE_REACHABLE;
    else if (out_view->live == LIVE_REACHABLE)
        caller->pod->must_poll = false;
    return true;
}

void sim_statuses(void *self, const char *const *addresses, size_t count, struct deadline deadline,
                  struct etcd_status *out_statuses, bool *out_known)
{
    struct caller *caller = self;
    int64_t wait_ms = 0, left_ms;

    sleep_ms(sim_latency_ms(deadline));
    left_ms = deadline_left_ms(deadline);
    for (size_t i = 0; i < count; i++) {
        struct endpoint_view endpoint = {0};
        int64_t after_ms;
        snprintf(endpoint.address, sizeof endpoint.address, "%s", addresses[i]);
        fill_endpoint(caller, &endpoint);
        /* A status request needs no quorum. */
        if (endpoint.state == ENDPOINT_NO_QUORUM && member_id_is_known(endpoint.member))
            endpoint.state = ENDPOINT_LEARNER;
        after_ms = answers_after_ms(caller, &endpoint, left_ms);
        wait_ms = max_ms(wait_ms, after_ms);
        out_known[i] = member_id_is_known(endpoint.member) && after_ms <= left_ms;
        out_statuses[i] = (struct etcd_status){.cluster = endpoint.cluster,
                                               .member = endpoint.member,
                                               .leader = endpoint.leader,
                                               .is_learner = endpoint.is_learner,
                                               .raft_term = endpoint.raft_term,
                                               .raft_index = endpoint.raft_index,
                                               .raft_applied_index = endpoint.raft_applied_index,
                                               .revision = endpoint.revision,
                                               .db_size_bytes = endpoint.db_size_bytes};
        memcpy(out_statuses[i].version, endpoint.version, sizeof endpoint.version);
    }
    sleep_ms(wait_ms < left_ms ? wait_ms : left_ms);
}

/* Returns the leader's member list: a stale local list is not simulated. */
bool sim_local_members(void *self, const char *address, struct deadline deadline, struct cluster_id *out_cluster,
                       struct member_id *out_from, struct member_list *out_list)
{
    const struct caller *caller = self;
    enum reach reach = sim_reach(caller->slot, address);
    int at = sim_slot_of_url(address);

    sleep_ms(sim_latency_ms(deadline));
    if (reach == REACH_TIMEOUT)
        sleep_ms(deadline_left_ms(deadline));
    if (reach != REACH_ACCEPTS || !etcd_answers(at) || sim_etcd.processes[at].is_mute ||
        etcd_member(sim_etcd.processes[at].id) == NULL)
        return false;
    *out_cluster = sim_etcd.processes[at].cluster->id;
    *out_from = sim_etcd.processes[at].id;
    sim_list(sim_etcd.processes[at].cluster, out_list);
    return true;
}

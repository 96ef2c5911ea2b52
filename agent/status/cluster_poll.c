#include "usher/status/publish.h"

#include <errno.h>
#include <jansson.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "usher/etcd/agent_port.h"
#include "usher/etcd/etcd_wire.h"
#include "usher/util/json_fields.h"

enum { POLL_TIMEOUT_MS = 1500, SIDECAR_BODY_BYTES = 256 * 1024 };
enum request_kind { REQUEST_METRICS = 0, REQUEST_STATUS, REQUEST_SIDECAR };

struct cluster_poll {
    const struct settings *settings;
    struct status_board *board;
    int stop_fd;
    pthread_t thread;

    /* State of the current poll. */
    struct etcd_client client;
    struct published_status seen;
    bool answered[MEMBERS_MAX]; /* its etcd responded with this member's ID */
    bool has_links[MEMBERS_MAX];
    struct etcd_links links[MEMBERS_MAX];
};

static void *tag_of(size_t index, enum request_kind request_kind)
{
    return (void *)(uintptr_t)(index + MEMBERS_MAX * request_kind);
}

static void request_etcd(struct cluster_poll *poller, struct http_batch *batch, size_t index,
                         enum request_kind request_kind)
{
    const struct published_member *row = &poller->seen.members[index];
    bool is_own = member_id_equals(row->id, poller->seen.member), wants_metrics = request_kind == REQUEST_METRICS;
    const char *address = is_own ? poller->settings->local_endpoint : row->client_url;
    char url[HTTP_URL_BYTES];
    struct http_request request;

    if (address[0] == '\0')
        return;
    request = etcd_client_request(&poller->client, address, wants_metrics ? "/metrics" : "/v3/maintenance/status",
                                  wants_metrics ? NULL : "{}", url);
    request.max_body_bytes = METRICS_BYTES;
    request.is_enough = wants_metrics ? etcd_wire_has_own_metrics : NULL;
    request.tag = tag_of(index, request_kind);
    http_batch_add(batch, &request);
}

static void take_status(struct cluster_poll *poller, size_t index, const struct etcd_status *status, bool sees_leader)
{
    struct published_member *row = &poller->seen.members[index];

    poller->answered[index] = true;
    row->is_healthy = sees_leader ? TRI_YES : TRI_NO;
    row->has_no_quorum = !sees_leader;
    row->received_at_ms = monotonic_ms();
    memcpy(row->version, status->version, sizeof row->version);
    row->db_size_bytes = status->db_size_bytes;
    row->db_in_use_bytes = status->db_in_use_bytes;
    row->raft_index = status->raft_index;
    row->raft_applied_index = status->raft_applied_index;
}

static void take_no_response(struct published_member *row, const struct http_reply *reply)
{
    if (reply->rejection != HTTP_REJECTION_UNKNOWN || reply->was_cut_short || reply->is_inconclusive)
        return;
    row->is_healthy = TRI_NO;
    row->has_no_quorum = false;
    row->received_at_ms = monotonic_ms();
}

/* A gRPC-only port serves no metrics. Its status has the same information, except for peer connections. */
static void take_grpc_status(struct cluster_poll *poller, size_t index, const struct http_reply *reply)
{
    struct etcd_status status;

    if (reply->outcome != HTTP_ANSWERED)
        take_no_response(&poller->seen.members[index], reply);
    else if (reply->status == 200 && etcd_wire_read_status(reply->body, reply->body_bytes, &status, NULL) &&
             member_id_equals(status.member, poller->seen.members[index].id))
        take_status(poller, index, &status, member_id_is_known(status.leader));
}

/* A client URL may lead to another member or to a load balancer, so only a response with this member's ID counts. */
static void take_etcd(struct cluster_poll *poller, struct http_batch *batch, size_t index,
                      const struct http_reply *reply)
{
    struct published_member *row = &poller->seen.members[index];
    struct etcd_status status;
    bool sees_leader = false;

    if (reply->speaks_http2 || reply->was_hung_up) {
        request_etcd(poller, batch, index, REQUEST_STATUS);
        return;
    }
    if (reply->outcome != HTTP_ANSWERED) {
        take_no_response(row, reply);
        return;
    }
    if (!etcd_wire_read_own_metrics(reply->body, reply->body_bytes, &status, &sees_leader) ||
        !member_id_equals(status.member, row->id))
        return;
    poller->has_links[index] = etcd_wire_read_links(reply->body, reply->body_bytes, &poller->links[index]);
    take_status(poller, index, &status, sees_leader);
}

static bool is_id(const json_t *status, const char *key, uint64_t id)
{
    const char *text = json_get_text(status, key);
    char hex[ID_TEXT_BYTES];

    id_to_hex(id, hex);
    return text != NULL && strcmp(text, hex) == 0;
}

/* Returns -1 if the field is missing or out of range. */
static double number_of(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    double number = json_is_number(value) ? json_number_value(value) : -1;
    return number >= 0 && number < (double)INT32_MAX * 1000 ? number : -1;
}

static void take_learner(const json_t *learner, struct published_learner *out)
{
    double percent = number_of(learner, "percent"), entries = number_of(learner, "entries_to_go"),
           left = number_of(learner, "seconds_to_go"), idle = number_of(learner, "seconds_without_progress"),
           bytes = number_of(learner, "bytes_to_go");

    *out = (struct published_learner){.is_known = json_is_object(learner), .left_ms = -1, .learner_since_ms = -1};
    out->is_measured = percent >= 0 && percent <= 100 && entries >= 0;
    if (out->is_measured) {
        out->fraction = percent / 100;
        out->entries_to_go = (uint64_t)entries;
        out->bytes_to_go = bytes >= 0 ? (int64_t)bytes : 0;
    }
    if (left >= 0)
        out->left_ms = (int64_t)(left * 1000);
    if (idle >= 0)
        out->idle_ms = (int64_t)(idle * 1000);
    if (json_is_boolean(json_object_get(learner, "is_by_bytes")))
        out->is_by_bytes = json_is_true(json_object_get(learner, "is_by_bytes")) ? TRI_YES : TRI_NO;
    out->is_stalled = json_is_true(json_object_get(learner, "is_stalled"));
}

static void take_sidecar(struct cluster_poll *poller, size_t index, const struct http_reply *reply)
{
    struct published_member *row = &poller->seen.members[index];
    json_t *status = http_reply_is_ok(reply) ? json_loadb(reply->body, reply->body_bytes, 0, NULL) : NULL;

    if (is_id(status, "member_id", row->id.value) && is_id(status, "cluster_id", poller->seen.cluster.value)) {
        double connections = number_of(json_object_get(status, "clients"), "connections");
        row->has_connections = connections >= 0;
        row->connections = row->has_connections ? (uint64_t)connections : 0;
        take_learner(json_object_get(status, "learner"), &row->learner);
        row->disk = etcd_agent_disk(status);
        row->disk_at_ms = monotonic_ms();
        row->snapshot_failed = json_is_string(json_object_get(json_object_get(status, "snapshots"), "failure"));
    }
    json_decref(status);
}

static void on_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    size_t index = (uintptr_t)tag % MEMBERS_MAX;

    switch ((enum request_kind)((uintptr_t)tag / MEMBERS_MAX)) {
    case REQUEST_METRICS: take_etcd(self, batch, index, reply); break;
    case REQUEST_STATUS: take_grpc_status(self, index, reply); break;
    case REQUEST_SIDECAR: take_sidecar(self, index, reply); break;
    }
}

static void request_member(struct cluster_poll *poller, struct http_batch *batch, size_t index)
{
    struct published_member *row = &poller->seen.members[index];
    bool is_own = member_id_equals(row->id, poller->seen.member);
    char url[HTTP_URL_BYTES];

    row->has_lag = row->has_connections = row->snapshot_failed = false;
    row->learner = (struct published_learner){0};
    memset(row->reaches, 0, sizeof row->reaches);
    poller->answered[index] = poller->has_links[index] = false;
    request_etcd(poller, batch, index, REQUEST_METRICS);
    /* A joining member has no client URL yet, but its peer URL leads to the same pod. */
    if (!is_own &&
        etcd_agent_url(row->client_url[0] != '\0' ? row->client_url : row->peer_url, poller->seen.listen_port, url))
        http_batch_add(batch, &(struct http_request){.url = url,
                                                     .max_body_bytes = SIDECAR_BODY_BYTES,
                                                     .tag = tag_of(index, REQUEST_SIDECAR)});
}

/* etcd can leak the peer metric, which then shows an exited member as connected forever
 * (core/sidecar/peer_connectivity.h). So "connected" only counts if that member responded too. */
static enum tri reaches(const struct cluster_poll *poller, size_t from, size_t to)
{
    const struct etcd_links *links = &poller->links[from];

    if (from == to || !poller->has_links[from] || !poller->seen.members[to].is_started)
        return TRI_UNKNOWN;
    for (size_t i = 0; i < links->count; i++)
        if (member_id_equals(links->of[i].id, poller->seen.members[to].id) && links->of[i].is_up)
            return poller->answered[to] ? TRI_YES : TRI_UNKNOWN;
    return TRI_NO;
}

/* Raft indexes are comparable only because all members were polled at the same time. */
static void compare(struct cluster_poll *poller)
{
    struct published_status *seen = &poller->seen;
    uint64_t newest = 0;

    for (size_t i = 0; i < seen->member_count; i++)
        if (poller->answered[i] && seen->members[i].raft_index > newest)
            newest = seen->members[i].raft_index;
    for (size_t i = 0; i < seen->member_count; i++) {
        struct published_member *row = &seen->members[i];
        row->has_lag = poller->answered[i];
        row->lag = row->has_lag && newest > row->raft_applied_index ? newest - row->raft_applied_index : 0;
        for (size_t k = 0; k < seen->member_count; k++)
            row->reaches[k] = reaches(poller, i, k);
    }
}

static void poll_members(struct cluster_poll *poller)
{
    struct usher_error err = {0};
    struct http_batch *batch;

    (void)status_board_read(poller->board, &poller->seen);
    if (!etcd_client_init(&poller->client, poller->settings, poller->stop_fd, &err))
        return;
    if (http_batch_begin(poller->client.http, deadline_in_ms(POLL_TIMEOUT_MS), on_reply, poller, &batch, &err)) {
        for (size_t i = 0; i < poller->seen.member_count; i++)
            request_member(poller, batch, i);
        if (http_batch_run(batch, true)) {
            compare(poller);
            poller->seen.asked_at_ms = monotonic_ms();
            status_board_store_round(poller->board, &poller->seen);
        }
    }
    etcd_client_done(&poller->client); /* frees the memory, since there may be no further poll */
}

static void *run(void *self)
{
    struct cluster_poll *poller = self;

    for (;;) {
        struct pollfd polls[] = {{.fd = poller->stop_fd, .events = POLLIN},
                                 {.fd = status_board_round_fd(poller->board), .events = POLLIN}};
        uint64_t requests;
        int ready = poll(polls, 2, -1);
        if (polls[0].revents != 0)
            return NULL;
        if (ready > 0 && read(polls[1].fd, &requests, sizeof requests) == (ssize_t)sizeof requests)
            poll_members(poller);
    }
}

static bool start_thread(struct cluster_poll *poller, struct usher_error *err)
{
    sigset_t all, before;
    int number;

    sigfillset(&all); /* the main loop handles signals, so the thread inherits a full mask */
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    number = pthread_create(&poller->thread, NULL, run, poller);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return number == 0 || usher_error_errno(err, number, "cannot start the thread that polls the members");
}

bool cluster_poll_start(const struct settings *settings, struct status_board *board, struct cluster_poll **out_poller,
                        struct usher_error *err)
{
    struct cluster_poll *poller = calloc(1, sizeof *poller);

    if (poller == NULL)
        return usher_error_set(err, "out of memory");
    poller->settings = settings;
    poller->board = board;
    poller->stop_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (poller->stop_fd < 0 ? usher_error_errno(err, errno, "cannot create an eventfd") : start_thread(poller, err)) {
        *out_poller = poller;
        return true;
    }
    if (poller->stop_fd >= 0)
        close(poller->stop_fd);
    free(poller);
    return false;
}

void cluster_poll_stop(struct cluster_poll *poller)
{
    const uint64_t one = 1;

    if (poller == NULL)
        return;
    if (write(poller->stop_fd, &one, sizeof one) == (ssize_t)sizeof one) /* cannot be full: it is written once */
        (void)pthread_join(poller->thread, NULL);
    close(poller->stop_fd);
    free(poller);
}

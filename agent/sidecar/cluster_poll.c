#include "publish.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "usher/client/etcd/etcd_client.h"
#include "usher/member/survey.h"
#include "usher/util/wake.h"

enum { POLL_TIMEOUT_MS = 1500 };

struct cluster_poll {
    const struct settings *settings;
    struct status_board *board;
    int stop_fd;
    pthread_t thread;
    struct cluster_id cluster; /* of the last round, with the highest commit index that it saw */
    uint64_t committed_index;
};

struct round {
    struct etcd_client client; /* first: it is also the `self` of the round's world */
    int stop_fd;
    struct published_status seen;
    struct survey survey;
    struct agent_report agents[MEMBERS_MAX];
};

static bool wait_unless_stopped(void *self, struct deadline deadline)
{
    struct pollfd stop = {.fd = ((const struct round *)self)->stop_fd, .events = POLLIN};

    return poll(&stop, 1, (int)deadline_left_ms(deadline)) > 0;
}

static void add_member(struct round *round, const struct settings *settings, const struct published_member *row)
{
    size_t index = round->survey.count++;
    struct surveyed_member *member = &round->survey.of[index];
    bool is_own = member_id_equals(row->id, round->seen.member);

    member->id = row->id;
    member->is_started_voter = row->is_started && !row->is_learner;
    member->peer_url = row->peer_url;
    member->urls[0] = is_own ? settings->local_endpoint : row->client_url;
    member->url_count = member->urls[0][0] != '\0' ? 1 : 0;
    if (!is_own) /* a joining member has no client URL yet, but its peer URL leads to the same pod */
        member->agent = (struct agent_query){.member = row->id,
                                             .url = row->is_started ? row->client_url : row->peer_url,
                                             .report = &round->agents[index],
                                             .counts_clients = true};
    if (row->is_leader)
        round->survey.leader = row->id;
}

/* etcd can leak the peer metric, which then shows an exited member as connected forever
 * (member/tasks/rules/peer_connectivity.h). So "connected" only counts if that member is known to run. */
static enum tri reaches(const struct surveyed_member *from, const struct surveyed_member *to)
{
    if (from == to || !from->links.is_known)
        return TRI_UNKNOWN;
    if (!member_id_is_among(to->id, from->links.connected, from->links.count))
        return TRI_NO;
    return to->address != NULL || to->signs.has_traffic ? TRI_YES : TRI_UNKNOWN;
}

/* Raft indexes are comparable only because all members were asked at the same time. */
static void take_member(struct round *round, size_t index, uint64_t newest, int64_t at_ms)
{
    const struct surveyed_member *member = &round->survey.of[index];
    const struct agent_report *agent = &round->agents[index];
    struct published_member *row = &round->seen.members[index];
    bool has_agent = agent->responded && cluster_id_equals(agent->cluster, round->seen.cluster);

    publish_take_signs(row, member->signs, member->address != NULL ? &member->status : NULL, at_ms);
    row->has_lag = member->address != NULL;
    row->lag = row->has_lag && newest > row->raft_applied_index ? newest - row->raft_applied_index : 0;
    for (size_t i = 0; i < round->survey.count; i++)
        row->reaches[i] = round->seen.members[i].is_started ? reaches(member, &round->survey.of[i]) : TRI_UNKNOWN;
    row->has_connections = has_agent && agent->has_connections;
    row->connections = agent->connections;
    row->learner = has_agent ? agent->learner : (struct learner_report){0};
    row->has_newer_data = has_agent && agent->has_newer_data;
    row->snapshot_failed = has_agent && agent->snapshot_failed;
    if (has_agent) {
        row->disk = agent->disk;
        row->disk_at_ms = at_ms;
    }
    if (has_agent && row->slot[0] != '\0') {
        memcpy(row->node, agent->node, sizeof row->node);
        row->node_at_ms = at_ms;
    }
}

static void run_round(struct cluster_poll *poller, struct round *round)
{
    const struct world world = {.self = round, .etcd.ask = etcd_client_ask, .clock.wait = wait_unless_stopped};
    struct survey *survey = &round->survey;

    round->stop_fd = poller->stop_fd;
    (void)status_board_read(poller->board, &round->seen);
    survey->source = STATUS_FROM_METRICS;
    survey->cluster = round->seen.cluster;
    survey->committed_index = cluster_id_equals(poller->cluster, survey->cluster) ? poller->committed_index : 0;
    if (survey->committed_index < round->seen.committed_index) /* the last round may be long ago */
        survey->committed_index = round->seen.committed_index;
    for (size_t i = 0; i < round->seen.member_count; i++)
        add_member(round, poller->settings, &round->seen.members[i]);
    survey_ask(survey, &world, NULL, deadline_in_ms(POLL_TIMEOUT_MS));
    survey_measure_traffic(survey, &world, deadline_never());
    poller->cluster = survey->cluster;
    poller->committed_index = survey_highest_index(survey);
    for (size_t i = 0; i < survey->count; i++)
        take_member(round, i, poller->committed_index, monotonic_ms());
    round->seen.asked_at_ms = monotonic_ms();
    status_board_store_round(poller->board, &round->seen);
}

/* Frees the round's memory, since there may be no further one. */
static void poll_members(struct cluster_poll *poller)
{
    struct round *round = calloc(1, sizeof *round);
    struct usher_error err = {0};

    if (round != NULL && etcd_client_init(&round->client, poller->settings, poller->stop_fd, &err)) {
        run_round(poller, round);
        etcd_client_done(&round->client);
    }
    free(round);
}

static void *run(void *self)
{
    struct cluster_poll *poller = self;

    for (;;) {
        struct pollfd polls[] = {{.fd = poller->stop_fd, .events = POLLIN},
                                 {.fd = status_board_round_fd(poller->board), .events = POLLIN}};
        eventfd_t requests;
        int ready = poll(polls, 2, -1);
        if (polls[0].revents != 0)
            return NULL;
        if (ready > 0 && eventfd_read(polls[1].fd, &requests) == 0)
            poll_members(poller);
    }
}

static bool start_thread(struct cluster_poll *poller, struct usher_error *err)
{
    int number = wake_start_thread(run, poller, 0, &poller->thread);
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
    if (poller == NULL)
        return;
    if (eventfd_write(poller->stop_fd, 1) == 0) /* cannot be full: it is written once */
        (void)pthread_join(poller->thread, NULL);
    close(poller->stop_fd);
    free(poller);
}

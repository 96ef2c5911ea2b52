/* Restarts a learner's etcd that has missed its own announcement (docs/design.md, Promote).
 *
 * A new etcd publishes its name through Raft, and serves once it has applied that entry. If the entry reaches it inside the leader's snapshot,
 * it never applies it, and waits for a timeout of 5 s plus two election timeouts. A restarted etcd publishes again at once. */
#include "usher/host/data_dir.h"
#include "usher/host/data_health.h"
#include "usher/host/log.h"
#include "usher/join/etcd_stop.h"
#include "usher/sidecar/duty.h"

/* A larger database may still be loading, and would take about as long to reopen as the timeout takes. */
enum { DATABASE_BYTES_MAX = 64 * 1024 * 1024, ANSWER_MS = 200, WATCH_MS = 2000 };

struct memory {
    int64_t watch_until_ms; /* 0 = etcd has not been seen yet */
};

/* By this turn's linearizable read: a voter is never restarted. */
static bool is_learner_now(const struct turn *turn)
{
    const struct cluster_view *view = &turn->usher->view;

    return turn->membership == MEMBERSHIP_LEARNER && view->live == LIVE_REACHABLE && cluster_id_equals(view->cluster, turn->cluster);
}

/* The database lists our member only after the leader's snapshot has replaced the empty one, or the log was applied that far. */
static bool has_received_its_data(const struct turn *turn)
{
    const char *data_dir = turn->usher->settings->data_dir;
    struct database_facts database;
    bool is_listed = false;

    data_read_past(data_dir, &database);
    for (size_t i = 0; i < database.member_count; i++)
        is_listed |= member_id_equals(database.known[i], turn->id);
    return is_listed && data_dir_snap_bytes(data_dir) <= DATABASE_BYTES_MAX;
}

/* An etcd that refuses the request, or the connection, answers before the deadline. */
static bool is_still_silent(const struct turn *turn)
{
    const struct world *world = turn->usher->world;
    const char *own = turn->usher->settings->local_endpoint;
    struct deadline deadline = deadline_in_ms(ANSWER_MS);
    struct etcd_status status;
    bool has_answered = false;

    world->statuses(world->self, &own, 1, deadline, &status, &has_answered);
    return !has_answered && deadline_left_ms(deadline) <= 0;
}

/* A small database arrives within moments, so the first turn waits for it. Later turns check once. */
static bool is_silent_with_data(struct memory *memory, const struct turn *turn)
{
    const struct world *world = turn->usher->world;
    bool has_data;

    if (memory->watch_until_ms == 0)
        memory->watch_until_ms = world->now_ms(world->self) + WATCH_MS;
    do {
        has_data = has_received_its_data(turn);
        if (!has_data && world->now_ms(world->self) >= memory->watch_until_ms)
            return false;
        if (!is_still_silent(turn))
            return false;
    } while (!has_data);
    return true;
}

static void take_turn(void *memory, const struct turn *turn)
{
    const char *plan_dir = turn->usher->settings->plan_dir;

    if (turn->own.answered || turn->own.port_accepts == TRI_NO || turn->plan != PLAN_START || !is_learner_now(turn))
        return;
    /* The launcher accepts one request, and then closes its socket. */
    if (etcd_restart_is_possible(plan_dir) && is_silent_with_data(memory, turn) && etcd_restart_request(plan_dir))
        log_line(LOG_LEVEL_INFO, reason_name(REASON_LEARNER_NOT_STARTED),
                 "restarting etcd once: the learner has its data and does not serve, probably because it missed its own publish entry");
}

const struct duty duty_missed_publish = {take_turn, NULL, sizeof(struct memory)};

/* Restarts a learner's etcd that has missed its own publish entry (member/tasks/rules/missed_publish_decision.h). */
#include "member/join/launcher_link.h"
#include "member/tasks/rules/missed_publish_decision.h"
#include "usher/member/entry_points.h"
#include "usher/member/survey.h"
#include "usher/member/tasks/task.h"
#include "usher/volume/data_dir.h"
#include "usher/volume/data_health.h"

/* An etcd that has its data gets ANSWER_MS to respond. Until then, a request only spaces the reads of the database. */
enum { ANSWER_MS = 200, READ_EVERY_MS = 50, WATCH_MS = 2000 };

struct missed_publish_memory {
    int64_t watch_until_ms; /* 0 = etcd has not been seen yet */
};

/* An etcd that refuses the request, or the connection, answers before the deadline. */
static bool is_still_unresponsive(const struct iteration *iteration, int64_t wait_ms)
{
    const struct world *world = iteration->usher->world;
    const char *own = iteration->usher->settings->local_endpoint;
    struct deadline deadline = deadline_in_ms(wait_ms);
    struct etcd_status status;

    return !survey_status(world, own, deadline, &status) && deadline_left_ms(deadline) <= 0;
}

/* A small database arrives within moments, so the first iteration waits for it. Later iterations check once. */
static bool needs_restart(struct missed_publish_memory *memory, const struct iteration *iteration,
                          struct missed_publish_facts facts)
{
    const char *data_dir = iteration->usher->settings->data_dir;
    struct database_facts database;
    enum missed_publish_action action;

    if (memory->watch_until_ms == 0)
        memory->watch_until_ms = iteration_now_ms(iteration) + WATCH_MS;
    facts.database = &database;
    do {
        data_read_facts(data_dir, &database);
        facts.database_bytes = data_dir_snap_bytes(data_dir);
        facts.watch_is_over = iteration_now_ms(iteration) >= memory->watch_until_ms;
        facts.is_unresponsive = TRI_UNKNOWN;
        if (missed_publish_decide(&facts) == MISSED_PUBLISH_PROBE) {
            int64_t wait_ms = missed_publish_has_data(&facts) ? ANSWER_MS : READ_EVERY_MS;
            facts.is_unresponsive = is_still_unresponsive(iteration, wait_ms) ? TRI_YES : TRI_NO;
        }
        action = missed_publish_decide(&facts);
    } while (action == MISSED_PUBLISH_READ_AGAIN);
    return action == MISSED_PUBLISH_RESTART;
}

static void run_iteration(void *memory, const struct iteration *iteration)
{
    const char *plan_dir = iteration->usher->settings->plan_dir;
    const struct missed_publish_facts facts = {
        .view = &iteration->usher->view,
        .cluster = iteration->cluster,
        .ours = iteration->id,
        .is_learner = iteration->membership == MEMBERSHIP_LEARNER,
        .plan_says_start = iteration->plan == PLAN_START,
        .has_answered = iteration->own.answered,
        .port_accepts = iteration->own.port_accepts,
    };

    if (!missed_publish_is_suspected(&facts))
        return;
    /* The launcher accepts one request, and then closes its socket. */
    if (etcd_restart_is_possible(plan_dir) && needs_restart(memory, iteration, facts) && etcd_restart_request(plan_dir))
        log_line(LOG_LEVEL_INFO, reason_name(REASON_LEARNER_NOT_STARTED),
                 "restarting etcd once: the learner has its data and does not serve, probably because it missed its "
                 "own publish entry");
}

const struct sidecar_task task_missed_publish = {run_iteration, NULL, sizeof(struct missed_publish_memory)};

#include "optional_task.h"

#include "task_table.h"
#include "usher/member/tasks/rules/health_verdict.h"

/* After a long iteration: the pause, and the core's tasks before the next status is published. */
enum { UNTIL_PUBLISHED_MS = 300 };
enum { LEAST_GAIN_MS = 100 }; /* by which a new read must be younger than the last */

struct optional_run {
    struct sidecar *sidecar;
    struct deadline deadline; /* the task's; the loop's own reads postpone it */
    struct deadline latest;   /* how far they can */
    bool has_read_failed;     /* the pod is becoming unready anyway */
};

/* True if /readyz would accept this read until the next poll has been published, after a call of `call_ms`. */
static bool outlasts(const struct sidecar *sidecar, int64_t read_at_ms, int64_t call_ms)
{
    int64_t age_ms = iteration_now_ms(&sidecar->iteration) - read_at_ms;

    return age_ms + call_ms + sidecar->poll_ms + UNTIL_PUBLISHED_MS <= HEALTH_QUORUM_READ_MS;
}

/* A read is as old as it took when it returns, so one that has just returned cannot be improved. */
static bool is_worth_renewing(const struct sidecar *sidecar, int64_t call_ms)
{
    const struct iteration *iteration = &sidecar->iteration;

    return !outlasts(sidecar, iteration->quorum_read_at_ms, call_ms) &&
           iteration_now_ms(iteration) - iteration->quorum_read_at_ms > sidecar->poll_ms + LEAST_GAIN_MS;
}

static void renew(struct optional_run *run)
{
    int64_t left_ms = deadline_left_ms(run->deadline);

    run->has_read_failed = !sidecar_renew_quorum_read(run->sidecar);
    run->deadline = deadline_earlier(run->latest, deadline_in_ms(left_ms));
}

/* The running task may have written a warning, but not yet its fields. So the status keeps both as they were, and only
 * the core's tasks report again, for the probes. */
static void publish_health(struct sidecar *sidecar)
{
    for (size_t i = 0; i < task_count; i++)
        if ((task_table[i].flags & TASK_OPTIONAL) == 0 && task_table[i].task->report != NULL)
            task_table[i].task->report(sidecar->memory[i], &sidecar->report);
    sidecar->published_read_at_ms = sidecar->iteration.quorum_read_at_ms;
    sidecar->publishes_only_health = true;
    sidecar->publish(sidecar->publish_self, sidecar);
    sidecar->publishes_only_health = false;
}

/* With `tasks_are_stale`, the tasks' reports would describe another cluster. */
static void keep_ready(void *self, int64_t call_ms)
{
    struct optional_run *run = self;
    struct sidecar *sidecar = run->sidecar;
    const struct iteration *iteration = &sidecar->iteration;

    if (!iteration_is_serving_voter(iteration) || iteration->asked != LEAVE_NOT_ASKED || sidecar->tasks_are_stale ||
        outlasts(sidecar, sidecar->published_read_at_ms, call_ms))
        return;
    if (!run->has_read_failed && is_worth_renewing(sidecar, call_ms))
        renew(run);
    if (sidecar->published_read_at_ms != iteration->quorum_read_at_ms)
        publish_health(sidecar);
}

static struct deadline grant(void *self, int64_t wanted_ms)
{
    struct optional_run *run = self;
    int64_t call_ms = wanted_ms < OPTIONAL_CALL_MS ? wanted_ms : OPTIONAL_CALL_MS;

    if (!deadline_is_over(run->deadline))
        keep_ready(run, call_ms);
    return deadline_earlier(run->deadline, deadline_in_ms(call_ms));
}

void optional_task_run(struct sidecar *sidecar, const struct sidecar_task *task, void *memory)
{
    struct optional_run run = {.sidecar = sidecar,
                               .deadline = deadline_in_ms(OPTIONAL_TASK_MS),
                               .latest = deadline_in_ms(2 * OPTIONAL_TASK_MS)};
    int64_t began_ms = iteration_now_ms(&sidecar->iteration);

    sidecar->usher.call_limit = (struct call_limit){.grant = grant, .prepare = keep_ready, .self = &run};
    task->run_iteration(memory, &sidecar->iteration);
    sidecar->usher.call_limit = (struct call_limit){0};
    /* A task of the core may follow, and must not start with less time than it would have had. */
    if (iteration_now_ms(&sidecar->iteration) - began_ms >= UNTIL_PUBLISHED_MS)
        keep_ready(&run, OPTIONAL_CALL_MS);
}

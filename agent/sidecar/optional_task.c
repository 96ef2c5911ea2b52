#include "optional_task.h"

#include "usher/member/tasks/rules/health_verdict.h"

/* After a long iteration: the pause, and the core's tasks before the next status is published. */
enum { UNTIL_PUBLISHED_MS = 300 };

struct optional_run {
    struct sidecar *sidecar;
    struct deadline deadline;
    bool has_read_failed; /* the pod is becoming unready anyway */
};

/* True if /readyz would accept this read until the next poll has been published, after a call of `call_ms`. */
static bool outlasts(const struct sidecar *sidecar, int64_t read_at_ms, int64_t call_ms)
{
    int64_t age_ms = iteration_now_ms(&sidecar->iteration) - read_at_ms;

    return age_ms + call_ms + sidecar->poll_ms + UNTIL_PUBLISHED_MS <= HEALTH_QUORUM_READ_MS;
}

/* The tasks' report stays as it was published after the core's tasks. It must not describe another cluster. */
static void keep_ready(struct optional_run *run, int64_t call_ms)
{
    struct sidecar *sidecar = run->sidecar;
    const struct iteration *iteration = &sidecar->iteration;

    if (!iteration_is_serving_voter(iteration) || iteration->asked != LEAVE_NOT_ASKED || sidecar->tasks_are_stale ||
        run->has_read_failed || outlasts(sidecar, sidecar->published_read_at_ms, call_ms))
        return;
    if (!outlasts(sidecar, iteration->quorum_read_at_ms, call_ms))
        run->has_read_failed = !sidecar_renew_quorum_read(sidecar);
    sidecar->published_read_at_ms = iteration->quorum_read_at_ms;
    sidecar->publish(sidecar->publish_self, sidecar);
}

static struct deadline grant(void *self, int64_t wanted_ms)
{
    struct optional_run *run = self;
    int64_t call_ms = wanted_ms < OPTIONAL_CALL_MS ? wanted_ms : OPTIONAL_CALL_MS;

    keep_ready(run, call_ms);
    return deadline_earlier(run->deadline, deadline_in_ms(call_ms));
}

void optional_task_run(struct sidecar *sidecar, const struct sidecar_task *task, void *memory)
{
    struct optional_run run = {.sidecar = sidecar, .deadline = deadline_in_ms(OPTIONAL_TASK_MS)};
    int64_t began_ms = iteration_now_ms(&sidecar->iteration);

    sidecar->usher.call_limit = (struct call_limit){grant, &run};
    task->run_iteration(memory, &sidecar->iteration);
    sidecar->usher.call_limit = (struct call_limit){0};
    /* A task of the core may follow, and must not start with less time than it would have had. */
    if (iteration_now_ms(&sidecar->iteration) - began_ms >= UNTIL_PUBLISHED_MS)
        keep_ready(&run, OPTIONAL_CALL_MS);
}

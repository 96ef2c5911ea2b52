#include "usher/member/tasks/grace.h"

#include <string.h>

#include "usher/member/entry_points.h"
#include "usher/member/tasks/task.h"

enum { STOP_RESERVE_MS = 3000, FINAL_EVALUATION_MS = 2000 };
/* Our etcd stops between the end of the preStop hook and the sidecar's own stop signal. */
enum { ETCD_STOPS_MS = 10 * 1000 };
enum { ASK_MS = 1000, AGAIN_MS = 60 * 1000 };

int64_t grace_for_leaving_ms(int64_t grace_ms)
{
    return grace_ms - STOP_RESERVE_MS > FINAL_EVALUATION_MS ? grace_ms - STOP_RESERVE_MS : FINAL_EVALUATION_MS;
}

static int64_t final_evaluation_ms(const struct iteration *iteration)
{
    return iteration->leave_limit_ms < FINAL_EVALUATION_MS ? iteration->leave_limit_ms : FINAL_EVALUATION_MS;
}

void grace_begin_stop(struct iteration *iteration, int64_t now_ms)
{
    iteration->stopping_since_ms = now_ms;
    if (iteration->end_since_ms < 0 || now_ms - iteration->end_since_ms >= iteration->leave_limit_ms + ETCD_STOPS_MS)
        iteration->end_since_ms = now_ms; /* any earlier hook was unrelated: a liveness restart runs it too */
}

void grace_begin_request(struct iteration *iteration, enum leave_asked how, int64_t now_ms)
{
    int64_t last_ms = iteration->stopping_since_ms + final_evaluation_ms(iteration) - iteration->leave_limit_ms;

    if (how == LEAVE_ASKED_ADMIN) { /* an admin command, not a termination */
        iteration->leaving_since_ms = now_ms;
        return;
    }
    if (!iteration->is_stopping)
        iteration->end_since_ms = now_ms;
    iteration->leaving_since_ms =
        iteration->is_stopping && iteration->end_since_ms < last_ms ? last_ms : iteration->end_since_ms;
}

int64_t grace_limit_ms(const struct iteration *iteration)
{
    int64_t admin_ms = iteration->usher->settings->leave_timeout_ms;
    bool is_admin = iteration->asked == LEAVE_ASKED_ADMIN && !iteration->state.pod_is_terminating;

    return is_admin && admin_ms < iteration->leave_limit_ms ? admin_ms : iteration->leave_limit_ms;
}

int64_t grace_left_ms(const struct iteration *iteration)
{
    return iteration->leaving_since_ms + grace_limit_ms(iteration) - iteration_now_ms(iteration);
}

struct deadline grace_call_deadline(const struct iteration *iteration, int64_t min_ms, int64_t max_ms)
{
    int64_t left_ms = grace_left_ms(iteration);
    return deadline_in_ms(left_ms < min_ms ? min_ms : left_ms > max_ms ? max_ms : left_ms);
}

bool grace_is_over(const struct iteration *iteration, int64_t now_ms)
{
    return iteration->end_since_ms >= 0 && now_ms - iteration->end_since_ms >= iteration->leave_limit_ms;
}

bool grace_stop_is_over(const struct iteration *iteration, int64_t now_ms)
{
    return grace_is_over(iteration, now_ms) && now_ms - iteration->stopping_since_ms >= final_evaluation_ms(iteration);
}

/* --- the task that reads the pod's grace period --- */
struct grace_memory {
    bool is_known;
    int64_t again_at_ms;
};

/* Reads the grace period once: it is constant for the pod's life. A deletion with another period is noticed during the
 * termination, if the Kubernetes API responds then. */
static void run_iteration(void *own, const struct iteration *iteration)
{
    struct grace_memory *memory = own;
    const struct usher *usher = iteration->usher;
    const struct world *world = usher->world;
    struct pod_facts pod = {0};

    if (memory->is_known || !usher->settings->uses_grace_period || !world->has_kubernetes ||
        !iteration_is_listed(iteration) || !iteration_is_due(iteration, &memory->again_at_ms, AGAIN_MS))
        return;
    world->kube.read_pod(world->self, NULL, deadline_in_ms(ASK_MS), &pod, NULL);
    if (pod.answer != API_FOUND || pod.grace_ms <= 0 || strcmp(pod.uid, usher->settings->pod_uid) != 0)
        return;
    memory->is_known = true;
    if (!iteration->state.pod_is_terminating)
        iteration_limit_leave(iteration, grace_for_leaving_ms(pod.grace_ms));
}

const struct sidecar_task task_grace = {run_iteration, NULL, sizeof(struct grace_memory)};

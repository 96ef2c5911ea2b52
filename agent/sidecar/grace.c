#include "grace.h"

#include <string.h>

#include "usher/join/observe.h"
#include "usher/sidecar/task.h"

enum { STOP_RESERVE_MS = 3000, FINAL_EVALUATION_MS = 2000 };
/* Our etcd stops between the end of the preStop hook and the sidecar's own stop signal. */
enum { ETCD_STOPS_MS = 10 * 1000 };
enum { ASK_MS = 1000, AGAIN_MS = 60 * 1000 };

int64_t grace_for_leaving_ms(int64_t grace_ms)
{
    return grace_ms - STOP_RESERVE_MS > FINAL_EVALUATION_MS ? grace_ms - STOP_RESERVE_MS : FINAL_EVALUATION_MS;
}

static int64_t final_evaluation_ms(const struct turn *turn)
{
    return turn->leave_limit_ms < FINAL_EVALUATION_MS ? turn->leave_limit_ms : FINAL_EVALUATION_MS;
}

void grace_begin_stop(struct turn *turn, int64_t now_ms)
{
    turn->stopping_since_ms = now_ms;
    if (turn->end_since_ms < 0 || now_ms - turn->end_since_ms >= turn->leave_limit_ms + ETCD_STOPS_MS)
        turn->end_since_ms = now_ms; /* any earlier hook was unrelated: a liveness restart runs it too */
}

void grace_begin_request(struct turn *turn, enum leave_asked how, int64_t now_ms)
{
    int64_t last_ms = turn->stopping_since_ms + final_evaluation_ms(turn) - turn->leave_limit_ms;

    if (how == LEAVE_ASKED_ORDER) { /* an admin command, not a termination */
        turn->leaving_since_ms = now_ms;
        return;
    }
    if (!turn->is_stopping)
        turn->end_since_ms = now_ms;
    turn->leaving_since_ms = turn->is_stopping && turn->end_since_ms < last_ms ? last_ms : turn->end_since_ms;
}

int64_t grace_limit_ms(const struct turn *turn)
{
    int64_t admin_ms = turn->usher->settings->leave_timeout_ms;
    bool is_admin = turn->asked == LEAVE_ASKED_ORDER && !turn->standing.pod_ends;

    return is_admin && admin_ms < turn->leave_limit_ms ? admin_ms : turn->leave_limit_ms;
}

bool grace_is_over(const struct turn *turn, int64_t now_ms)
{
    return turn->end_since_ms >= 0 && now_ms - turn->end_since_ms >= turn->leave_limit_ms;
}

bool grace_stop_is_over(const struct turn *turn, int64_t now_ms)
{
    return grace_is_over(turn, now_ms) && now_ms - turn->stopping_since_ms >= final_evaluation_ms(turn);
}

/* --- the task that reads the pod's grace period --- */
struct memory {
    bool is_known;
    int64_t again_at_ms;
};

/*
 * Reads the grace period once: it is constant for the pod's life. A deletion with another period is noticed during the
 * termination, if the Kubernetes API responds then.
 */
static void take_turn(void *own, const struct turn *turn)
{
    struct memory *memory = own;
    const struct usher *usher = turn->usher;
    const struct world *world = usher->world;
    struct pod_facts pod = {0};

    if (memory->is_known || !usher->settings->leaves_by_grace || world->read_pod == NULL ||
        !iteration_is_listed(turn) || world->now_ms(world->self) < memory->again_at_ms)
        return;
    memory->again_at_ms = world->now_ms(world->self) + AGAIN_MS;
    world->read_pod(world->self, NULL, deadline_in_ms(ASK_MS), &pod, NULL);
    if (pod.answer != API_FOUND || pod.grace_ms <= 0 || strcmp(pod.uid, usher->settings->pod_uid) != 0)
        return;
    memory->is_known = true;
    if (!turn->standing.pod_ends)
        iteration_limit_leave(turn, grace_for_leaving_ms(pod.grace_ms));
}

const struct duty duty_grace = {take_turn, NULL, sizeof(struct memory)};

/* While our etcd is down, runs the join decision again if etcd never started or its member was removed. Otherwise etcd
 * restarts with its data, and needs no help. */
#include "member/join/join_loop.h"
#include "usher/member/entry_points.h"
#include "usher/member/tasks/task.h"

enum { AGAIN_MS = 500 };

/* A bootstrap plan runs only once. If its etcd has written a WAL and exited, it needs a plan that says `existing`. */
static bool restarts_by_itself(const struct iteration *iteration)
{
    return iteration->usher->facts.wal.state == WAL_IDS && iteration->plan == PLAN_START &&
           !iteration->plan_bootstraps && !iteration->state.was_removed;
}

static bool may_join(const struct iteration *iteration)
{
    const struct member_state *state = &iteration->state;

    return !state->has_left &&
           (!state->was_removed || iteration->usher->settings->join.rejoin == REJOIN_ALWAYS || state->rejoins);
}

static int64_t join(const struct iteration *iteration)
{
    struct usher *usher = iteration->usher;
    struct join_iteration joined = {0};
    struct usher_error err = {0};

    if (!join_iteration(usher, &joined, &err)) {
        iteration_report(iteration, "failed", joined.decision.reason, &err.message);
        return AGAIN_MS;
    }
    iteration_note(iteration, join_action_name(joined.decision.action), joined.decision.reason,
                   &usher->progress.message);
    if (joined.is_finished && joined.decision.action != JOIN_HOLD_REMOVED && joined.decision.action != JOIN_KEEP)
        iteration_change_state(iteration, joined.decision.action == JOIN_BOOTSTRAP && usher->record_store.read != NULL
                                              ? MEMBER_STATE_BOOTSTRAPS
                                              : MEMBER_STATE_JOINS);
    /* The loop probes etcd's port while a bootstrap waits for its container, so do not call the API twice a second. */
    if (joined.is_finished && joined.decision.action == JOIN_BOOTSTRAP && usher->record_store.keep_ms > 0)
        return usher->record_store.keep_ms;
    return joined.again_in_ms > 0 ? joined.again_in_ms : joined.is_finished || joined.is_refused ? AGAIN_MS : 1;
}

/* Without a plan, the launcher has started no etcd. One that runs without the launcher would have opened its port. */
static bool waits_for_lock(const struct iteration *iteration)
{
    return iteration->usher->facts.etcd_runs_here == TRI_YES && iteration->plan == PLAN_UNKNOWN &&
           iteration->own.port_accepts == TRI_NO && iteration->port_accepted_at_ms < 0 && may_join(iteration);
}

static void run_iteration(void *memory, const struct iteration *iteration)
{
    (void)memory;
    if (iteration->own.port_accepts == TRI_YES)
        join_end_wait(iteration->usher);
    if (waits_for_lock(iteration)) {
        join_report_lock(iteration->usher);
        iteration_note(iteration, join_action_name(JOIN_WAIT), REASON_ETCD_LIVES_UNPLANNED,
                       &iteration->usher->progress.message);
    }
    if (iteration->own.port_accepts != TRI_NO || iteration->usher->facts.etcd_runs_here == TRI_YES ||
        iteration->asked != LEAVE_NOT_ASKED)
        return;
    iteration_change_state(iteration, MEMBER_STATE_START_OPEN);
    iteration_again_in(iteration, may_join(iteration) && !restarts_by_itself(iteration) ? join(iteration) : AGAIN_MS);
}

const struct sidecar_task task_join = {run_iteration, NULL, 0};

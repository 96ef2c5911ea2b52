/*
 * While our etcd is down, runs the join decision again if etcd never started or its member was removed. Otherwise etcd
 * restarts with its data, and needs no help.
 */
#include "usher/join/join_loop.h"
#include "usher/sidecar/task.h"

enum { AGAIN_MS = 500 };

/*
 * A bootstrap plan runs only once. If its etcd has written a WAL and exited, it needs a new plan that says `existing`.
 */
static bool comes_back_by_itself(const struct turn *turn)
{
    return turn->usher->facts.wal.state == WAL_IDS && turn->plan == PLAN_START && !turn->plan_bootstraps &&
           !turn->standing.was_removed;
}

static bool may_join(const struct turn *turn)
{
    const struct standing *standing = &turn->standing;

    return !standing->has_left &&
           (!standing->was_removed || turn->usher->settings->join.rejoin == REJOIN_ALWAYS || standing->rejoins);
}

static int64_t join(const struct turn *turn)
{
    struct usher *usher = turn->usher;
    struct join_turn joined = {0};
    struct usher_error err = {0};

    if (!join_turn(usher, &joined, &err)) {
        iteration_report(turn, "failed", joined.decision.reason, err.text);
        return AGAIN_MS;
    }
    iteration_note(turn, join_action_name(joined.decision.action), joined.decision.reason, usher->message);
    if (joined.is_finished && joined.decision.action != JOIN_HOLD_REMOVED && joined.decision.action != JOIN_KEEP)
        iteration_change_state(turn, joined.decision.action == JOIN_FOUND && usher->record_store.read != NULL
                                         ? STANDING_FOUNDS
                                         : STANDING_JOINS);
    /*
     * While a bootstrap waits for etcd's container, the loop probes etcd's port. Avoid calling the API server twice a
     * second.
     */
    if (joined.is_finished && joined.decision.action == JOIN_FOUND && usher->record_store.keep_ms > 0)
        return usher->record_store.keep_ms;
    return joined.again_in_ms > 0 ? joined.again_in_ms : joined.is_finished || joined.is_refused ? AGAIN_MS : 1;
}

static void take_turn(void *memory, const struct turn *turn)
{
    (void)memory;
    if (turn->own.port_accepts == TRI_YES)
        turn->usher->waiting_for = REASON_UNKNOWN; /* the join is no longer waiting */
    if (turn->own.port_accepts != TRI_NO || turn->usher->facts.etcd_lives_here == TRI_YES ||
        turn->asked != LEAVE_NOT_ASKED)
        return;
    iteration_change_state(turn, STANDING_START_OPEN);
    iteration_again_in(turn, may_join(turn) && !comes_back_by_itself(turn) ? join(turn) : AGAIN_MS);
}

const struct duty duty_join = {take_turn, NULL, 0};

/* Checks in the Kubernetes API whether our pod was scaled down, only during a leave request. Costs two calls, more if
 * the leave waits or the API fails. At most one attempt per iteration; retries back off and honour Retry-After. */
#include <string.h>

#include "leave.h"
#include "usher/member/tasks/grace.h"
#include "usher/member/tasks/rules/leave_decision.h"
#include "usher/member/tasks/task.h"

enum { PROOF_CACHED_MS = 2000, ASK_MS = 3000, ASK_LEAST_MS = 1000 };
enum { PAUSE_LEAST_MS = 200, PAUSE_MOST_MS = 2000, LAST_CALL_MS = 2000 };
/* A starting API server briefly forbids requests that it later allows. A missing Role is permanent. */
enum { FORBIDDEN_PERMANENT_MS = 10 * 1000 };

enum tri leaving_pod_is_deleted(const struct leaving *leaving, const struct iteration *iteration)
{
    return leave_pod_is_deleted(&leaving->pod, iteration->usher->settings->pod_uid);
}

/* The kubelet's grace period began with its request to us, from which the limit counts too. */
static void update_limit(const struct leaving *leaving, const struct iteration *iteration)
{
    if (iteration->usher->settings->uses_grace_period && leaving->pod.deletion_grace_ms >= 0)
        iteration_limit_leave(iteration, grace_for_leaving_ms(leaving->pod.deletion_grace_ms));
}

/* A deletion is irreversible, so our pod is not read again once one was seen. It may be gone from the API by then. */
static bool read_pod(struct leaving *leaving, const struct iteration *iteration, struct deadline deadline,
                     struct usher_error *err)
{
    const struct world *world = iteration->usher->world;

    if (leaving_pod_is_deleted(leaving, iteration) == TRI_YES)
        return true;
    world->kube.read_pod(world->self, NULL, deadline, &leaving->pod, err);
    leaving->refusal = (struct api_refusal){leaving->pod.is_forbidden, leaving->pod.again_in_ms};
    if (leaving->pod.answer == API_UNKNOWN)
        return false;
    if (leaving_pod_is_deleted(leaving, iteration) != TRI_UNKNOWN)
        iteration_change_state(iteration,
                               leaving->pod.is_deleted ? MEMBER_STATE_POD_TERMINATES : MEMBER_STATE_POD_STAYS);
    if (leaving_pod_is_deleted(leaving, iteration) == TRI_YES)
        update_limit(leaving, iteration);
    return true;
}

/* A failed read keeps the previous result. */
static bool read_set(struct leaving *leaving, const struct iteration *iteration, struct deadline deadline,
                     struct usher_error *err)
{
    const struct world *world = iteration->usher->world;
    struct stateful_set_facts set = {0};

    if (leaving->pod.answer != API_FOUND || !leaving->pod.is_deleted || leaving->pod.set_name[0] == '\0')
        return true;
    world->kube.read_set(world->self, leaving->pod.set_name, deadline, &set, err);
    leaving->refusal = (struct api_refusal){set.is_forbidden, set.again_in_ms};
    if (set.answer == API_UNKNOWN)
        return false;
    if (set.answer == API_NOT_FOUND) /* its pods are still named after it */
        memcpy(set.name, leaving->pod.set_name, sizeof set.name);
    leaving->set = set;
    return true;
}

/* A result is cached briefly if it has a deletionTimestamp, or was read since a stop signal, whose request repeats in
 * every iteration. Any other says nothing about the next request: a liveness restart runs the hook too. */
static bool is_cached(const struct leaving *leaving, const struct iteration *iteration)
{
    bool is_over =
        leaving->pod.answer == API_NOT_FOUND || (leaving->pod.answer == API_FOUND && leaving->pod.is_deleted);

    return leaving->proof_read_at_ms != 0 &&
           iteration_now_ms(iteration) - leaving->proof_read_at_ms < PROOF_CACHED_MS &&
           (is_over ||
            (iteration->asked == LEAVE_ASKED_SIGNAL && leaving->proof_read_at_ms >= iteration->stopping_since_ms));
}

/* Retries with backoff, or after Retry-After, and always once more before the deadline. */
static int64_t ask_again_at(const struct leaving *leaving, const struct iteration *iteration, int64_t at_ms)
{
    int64_t wanted_ms = leaving->refusal.again_in_ms;
    int64_t again_at_ms = at_ms + (wanted_ms > leaving->api_pause_ms ? wanted_ms : leaving->api_pause_ms);
    int64_t last_ms = iteration->leaving_since_ms + grace_limit_ms(iteration) - LAST_CALL_MS;

    return at_ms < last_ms && again_at_ms > last_ms ? last_ms : again_at_ms;
}

static void back_off(struct leaving *leaving, const struct iteration *iteration)
{
    int64_t at_ms = iteration_now_ms(iteration), pause_ms = leaving->api_pause_ms * 2;

    leaving->api_pause_ms = pause_ms < PAUSE_LEAST_MS  ? PAUSE_LEAST_MS
                            : pause_ms > PAUSE_MOST_MS ? PAUSE_MOST_MS
                                                       : pause_ms;
    leaving->api_again_at_ms = ask_again_at(leaving, iteration, at_ms);
    if (!leaving->refusal.is_forbidden)
        leaving->api_forbids_since_ms = 0;
    else if (leaving->api_forbids_since_ms == 0)
        leaving->api_forbids_since_ms = at_ms;
    leaving->api_may_respond =
        leaving->api_forbids_since_ms == 0 || at_ms - leaving->api_forbids_since_ms < FORBIDDEN_PERMANENT_MS;
}

/* The termination has used up its time without an answer from the API. The stop signal after the hook belongs to the
 * same termination, and gets the same result. */
static bool has_timed_out(struct leaving *leaving, const struct iteration *iteration)
{
    if (leaving->proof_read_at_ms >= iteration->end_since_ms || !grace_is_over(iteration, iteration_now_ms(iteration)))
        return false;
    leaving->api_may_respond = false;
    return true;
}

bool leaving_is_forbidden(const struct leaving *leaving)
{
    return leaving->api_forbids_since_ms != 0 && !leaving->api_may_respond;
}

void leaving_read_proof(struct leaving *leaving, const struct iteration *iteration)
{
    struct deadline deadline = grace_call_deadline(iteration, ASK_LEAST_MS, ASK_MS);
    struct usher_error err = {0};

    if (!iteration->usher->world->has_kubernetes || is_cached(leaving, iteration) ||
        iteration_now_ms(iteration) < leaving->api_again_at_ms || has_timed_out(leaving, iteration))
        return;
    if (read_pod(leaving, iteration, deadline, &err) && read_set(leaving, iteration, deadline, &err)) {
        leaving->api_again_at_ms = leaving->api_pause_ms = leaving->api_forbids_since_ms = 0;
        leaving->api_may_respond = false;
        leaving->proof_read_at_ms = iteration_now_ms(iteration);
    } else {
        log_failure(LOG_LEVEL_WARN, &err, "cannot check in the Kubernetes API whether this pod was scaled down");
        back_off(leaving, iteration);
    }
    leaving->api_problem = err;
}

/* Time limits for our pod's termination. The preStop hook and the stop signal that follows it share one deadline,
 * because the kubelet's grace period starts with the hook. */
#pragma once

#include "usher/member/tasks/iteration.h"

/* The loop calls these when a stop signal arrives, and when a leave request begins. */
void grace_begin_stop(struct iteration *iteration, int64_t now_ms);
void grace_begin_request(struct iteration *iteration, enum leave_asked how, int64_t now_ms);

/* Returns the time left for the leave request; 0 or less once its deadline has passed. */
int64_t grace_left_ms(const struct iteration *iteration);

/* Returns the deadline for one call during the request: the time left, but at least `min_ms` and at most `max_ms`. */
struct deadline grace_call_deadline(const struct iteration *iteration, int64_t min_ms, int64_t max_ms);

/* Returns the time limit of the leave request, counted from leaving_since_ms. */
int64_t grace_limit_ms(const struct iteration *iteration);

/* Returns true if the current termination has used up its time, so that no more requests are made for it. */
bool grace_is_over(const struct iteration *iteration, int64_t now_ms);

/* Like grace_is_over(), but allows a short extra time after the stop signal for a last evaluation. */
bool grace_stop_is_over(const struct iteration *iteration, int64_t now_ms);

/* Returns the part of the kubelet's grace period that a leave may use. etcd needs the rest to stop. */
int64_t grace_for_leaving_ms(int64_t grace_ms);

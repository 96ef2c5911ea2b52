/* The join loop: observe, decide, apply, publish and wait, until etcd may start or is refused. Used by init and
 * `sidecar --with-init`. The sidecar also runs single iterations while etcd has never started. */
#pragma once

#include "usher/member/usher.h"

struct join_iteration {
    struct join_decision decision;
    bool is_finished; /* a plan was written (START, START_JOINING, BOOTSTRAP), or KEEP, HOLD_REMOVED */
    bool is_refused;
    int64_t again_in_ms; /* when not finished */
};

/* Runs one iteration; its message is in usher->progress.message. False with err on a local failure; retry it. */
USHER_MUST_CHECK bool join_iteration(struct usher *usher, struct join_iteration *out_iteration,
                                     struct usher_error *err);

/* Iterates until the join is finished or refused, a stop is requested, or the deadline passes. Logs each new wait, and
 * repeats it every 10 s with its duration. */
enum usher_exit join_run(struct usher *usher, struct deadline deadline, struct usher_error *err);

/* Reports that the join waits for the lock on the database. Unlike an iteration, it writes no start plan. */
void join_report_lock(struct usher *usher);
/* Call this when etcd runs, although the last iteration was a wait. */
void join_end_wait(struct usher *usher);
/* Call this before applying a decision that the loop did not make, so that its plan does not get the last message. */
void join_clear_message(struct usher *usher);

/*
 * A task is one job that the sidecar does in each iteration of its loop. Each task has its own file in agent/sidecar/,
 * and an entry in the table in loop.c.
 *
 * A task keeps its state in a struct that is private to its file, and gets its input from `struct turn`. It calls etcd
 * and the Kubernetes API through `turn->usher->world` (io/world.h; usher_address_of() returns a member's address), and
 * accesses usher.json and the set record through `turn->usher`. It reports a problem with log_warn() and, as a
 * Kubernetes event, with usher_event(), once per occurrence. The functions below report decisions and control the loop.
 */
#ifndef USHER_SIDECAR_TASK_H
#define USHER_SIDECAR_TASK_H

#include "usher/sidecar/iteration.h"
#include "usher/sidecar/report.h"

struct duty {
    void (*take_turn)(void *memory, const struct turn *turn);
    void (*report)(const void *memory, struct report *out); /* fills the task's fields of the report; may be NULL */
    size_t memory_bytes; /* size of the task's state, which is zeroed when the sidecar starts */
};

extern const struct duty duty_restore, duty_join, duty_keep, duty_clusters, duty_promote, duty_peers, task_last_data,
    duty_orphan, duty_blocker, duty_ghost, duty_janitor, duty_urls, duty_data, duty_flags, duty_certificates,
    duty_grace, duty_snapshot, duty_quota, duty_room, duty_lead, duty_leave;
extern const struct duty task_archives, duty_inherited_alarms, duty_alarms, duty_split_brain, task_auth,
    duty_missed_publish;

/* -- available to all tasks (agent/sidecar/iteration.c) -- */
/*
 * Records a decision for /status, and logs it at INFO level if it is new. An empty `text` selects the reason's default
 * message. iteration_note() only records a decision that was already logged.
 */
void iteration_report(const struct turn *turn, const char *action, enum reason reason, const char *text);
void iteration_note(const struct turn *turn, const char *action, enum reason reason, const char *text);
/* Requests the next iteration in `again_in_ms`. The earliest request wins; the default is one second. */
void iteration_again_in(const struct turn *turn, int64_t again_in_ms);
/*
 * Runs the calling task again at `at_ms` without a new poll. One second after the poll, a full iteration runs instead.
 * Only one task at a time can use this.
 */
void iteration_rerun_task_at(const struct turn *turn, int64_t at_ms);
/* Makes every poll query all members instead of only the local etcd, until the same task resets it. */
void iteration_set_wide_poll(const struct turn *turn, bool looks_wide);
/* Starts the next iteration immediately, with a poll of only the local etcd. */
void iteration_poll_local_next(const struct turn *turn);
/* Polls again, which refreshes `turn` and the cluster view. Call it right before a removal. */
void iteration_poll_again(const struct turn *turn);
/*
 * Polls again, and waits for all members, including distant ones. Use it sparingly: an unresponsive member costs a
 * second.
 */
void iteration_poll_all(const struct turn *turn);
/* Applies a transition to our member's state. */
void iteration_change_state(const struct turn *turn, enum standing_change change);

/* -- the set record -- */
/* Reads the set record now. Returns false if it is unreadable; the previous copy then remains, for all tasks. */
bool iteration_read_record(const struct turn *turn);
/* Makes reconcile.c update the set record at `at_ms`, and no earlier. */
void iteration_update_record_at(const struct turn *turn, int64_t at_ms);
/* Keeps the poll from reading the set record for its addresses until `at_ms`. Call it when a read is attempted. */
void iteration_defer_record_read(const struct turn *turn, int64_t at_ms);

/* -- for the leave task only: responses to the pending request (turn->asked) -- */
void iteration_send_progress(const struct turn *turn, const char *text);
/* Answers all waiting callers. With `is_final` (the member has left), later callers get the same result. */
void iteration_answer_leave(const struct turn *turn, enum usher_exit exit, enum reason reason, const char *text,
                            bool is_final);
/* Sets the time limit for a leave, and for the sidecar's exit after a stop signal. */
void iteration_limit_leave(const struct turn *turn, int64_t limit_ms);

#endif

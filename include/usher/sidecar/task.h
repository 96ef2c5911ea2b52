/* A duty is one thing that the sidecar looks after, turn by turn. Each has a file of its own in agent/sidecar/, and a
 * line in the table of loop.c.
 *
 * What it remembers is a struct that its own file alone can name. What it sees is `struct turn`. What it asks of etcd
 * and of the API, and does there, goes through `turn->usher->world` (io/world.h; usher_address_of() has a member's
 * address), the notes and the set record through `turn->usher`. A warning is log_warn() and, for who looks at the pod,
 * usher_event(): once, until it is over. A decision is told, and the loop steered, by the functions below. */
#ifndef USHER_SIDECAR_TASK_H
#define USHER_SIDECAR_TASK_H

#include "usher/sidecar/iteration.h"
#include "usher/sidecar/report.h"

struct duty {
    void (*take_turn)(void *memory, const struct turn *turn);
    void (*report)(const void *memory,
                   struct report *out); /* its own lines of the report; NULL = it has nothing to show */
    size_t memory_bytes;                /* zeroed when the sidecar starts */
};

extern const struct duty duty_restore, duty_join, duty_keep, duty_clusters, duty_promote, duty_peers, duty_last_data,
    duty_orphan, duty_blocker, duty_ghost, duty_janitor, duty_urls, duty_data, duty_flags, duty_certificates,
    duty_grace, duty_snapshot, duty_quota, duty_room, duty_lead, duty_leave;
extern const struct duty duty_archives, duty_inherited_alarms, duty_alarms, duty_split_brain, duty_auth,
    duty_missed_publish;

/* -- what any duty may say and ask for (agent/sidecar/iteration.c) -- */
/* A decision, for /status and the log (as INFO); "" = the reason's own sentence. turn_note() only remembers one that
 * was logged already. */
void turn_say(const struct turn *turn, const char *action, enum reason reason, const char *text);
void turn_note(const struct turn *turn, const char *action, enum reason reason, const char *text);
/* When the next turn comes: the soonest that anybody wants; a second where nobody does. */
void turn_again_in(const struct turn *turn, int64_t again_in_ms);
/* This duty alone goes on, by what this turn's look showed: for a second, then comes the next turn. One at a time. */
void turn_go_on_alone(const struct turn *turn, int64_t at_ms);
/* Until the same duty takes it back, each turn looks at all members, not at our own etcd alone. */
void turn_look_wide(const struct turn *turn, bool looks_wide);
/* The next turn comes at once, and asks our own etcd alone. */
void turn_ask_ourselves(const struct turn *turn);
/* Right before a removal: everything that `turn` and the view hold is read once more. */
void turn_look_again(const struct turn *turn);
/* The same of all members, be they far away: a second where one keeps silent, so not often. */
void turn_look_at_all(const struct turn *turn);
/* How our member stands from now on. */
void turn_change(const struct turn *turn, enum standing_change change);

/* -- the set record -- */
/* Reads it at this moment. False: it cannot be read, and what was known stays, for all who look at it. */
bool turn_read_record(const struct turn *turn);
/* reconcile.c brings it up to date at `at_ms`, and not before. */
void turn_keep_record_at(const struct turn *turn, int64_t at_ms);
/* It was tried just now: who only looks for addresses in it waits until `at_ms`, too. */
void turn_rest_record_until(const struct turn *turn, int64_t at_ms);

/* -- for leave.c alone: who asked us to leave (turn->asked) -- */
void turn_tell_asker(const struct turn *turn, const char *text);
/* The verdict for all who wait. `is_final`: later callers get the same (we have left). */
void turn_answer(const struct turn *turn, enum usher_exit exit, enum reason reason, const char *text, bool is_final);
/* How long a leave may take, and a sidecar that was told to stop. */
void turn_limit_leave(const struct turn *turn, int64_t limit_ms);

#endif

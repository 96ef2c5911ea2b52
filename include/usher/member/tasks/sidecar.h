/* The sidecar's main loop: poll, run the tasks, publish the status, wait. It runs on one thread. The HTTP server and
 * the control socket see only the published status, and submit leave requests through `struct leave_channel`. See
 * task.h for tasks, and iteration.h for their input. */
#pragma once

#include "usher/member/tasks/task.h"

/* Carries leave requests to the loop, and their results back. sidecar/sidecar_command.c implements it on top of
 * server/.
 */
struct leave_channel {
    void *self;
    /* Returns true if a request is pending, and sets *out_how to the strongest kind. Called before each poll. */
    bool (*is_asked)(void *self, enum leave_asked *out_how);
    void (*progress)(void *self, const char *text);
    /* Answers all waiting callers. With `is_final` (the member has left), later callers get the same result. */
    void (*done)(void *self, enum usher_exit exit, enum reason reason, const char *text, bool is_final);
};

/* The last decision of any kind, for /status. */
struct reported_decision {
    enum reason reason;
    char action[64];
    struct message message;
};

/* State that is kept between polls (agent/member/tasks/poll.c). */
struct poll_state {
    bool version_was_logged, address_was_logged;
    unsigned older_cluster_polls; /* consecutive iterations in which the responding members were behind our data */
    uint64_t unlisted_index;      /* our applied index at the last poll, if its list lacked our member; else 0 */
    bool waits_for_all;           /* this poll waits for all members */
    bool local_is_enough;         /* the next poll queries only the local etcd */
    bool is_other_member;         /* the etcd at --local-endpoint is another member */
    enum reason access_seen;      /* why access was denied in the last iteration; UNKNOWN = it was not */
    int64_t access_since_ms;      /* when `access_seen` last changed */
    enum reason access_warned;    /* the denial that was last reported; UNKNOWN = none, or it is resolved */
    int64_t seeds_again_at_ms;    /* when an unreadable set record is next read for its client URLs */
};

enum { SIDECAR_TASKS_MAX = 40 };

struct sidecar {
    struct usher usher;
    struct iteration iteration;
    struct report report; /* filled by the tasks after each iteration */
    struct reported_decision last;
    int64_t again_in_ms; /* delay until the next iteration; 0 = no task has requested one */
    size_t rerun_task;   /* the task that runs again without a new poll */
    int64_t rerun_at_ms; /* when it does; 0 = no such task */

    struct leave_channel channel;
    void (*publish)(void *self, const struct sidecar *sidecar);
    void *publish_self;
    bool (*take_poke)(void *self); /* clears the wake-up flag; called at the start of each iteration */
    /* Returns true if GET /status?reread was requested since the last call. May be NULL. */
    bool (*take_prompt)(void *self);
    void *take_poke_self; /* argument of both callbacks */

    int64_t published_read_at_ms; /* the linearizable read that /readyz last got */
    int64_t poll_ms;              /* how long the poll of this iteration took */
    bool publishes_only_health;   /* an optional task is in the middle of its work */

    struct poll_state poll;
    void *memory[SIDECAR_TASKS_MAX]; /* per-task state, indexed like sidecar/task_table.c */
    bool polls_all[SIDECAR_TASKS_MAX];
    bool tasks_are_stale; /* the cluster ID has changed, and `memory` is not reset yet */
    size_t task_index;    /* index of the running task */
    size_t next_task;     /* where the next iteration resumes the time-boxed tasks */
};

/* `sidecar` must come zeroed from calloc, as for usher_init(). False if out of memory. Always call sidecar_done(). */
USHER_MUST_CHECK bool sidecar_init(struct sidecar *sidecar, const struct settings *settings, const struct world *world,
                                   const struct record_store *store_or_null, const struct leave_channel *channel,
                                   struct usher_error *err);
void sidecar_done(struct sidecar *sidecar);

/* Runs the loop until, after a stop signal, etcd has exited or the leave deadline has passed. Returns the exit code. */
enum usher_exit sidecar_run(struct sidecar *sidecar, struct usher_error *err);

/* Sets our member's cluster; 0 = it has no data. A sidecar outlives a restore, so any change resets all that it
 * remembers about the previous cluster, and abandons the commands that it started for that one. */
void sidecar_set_cluster(struct sidecar *sidecar, struct cluster_id cluster);

/* Polls the local etcd, and the other members if needed, and updates the iteration and the cluster view (poll.c). */
void sidecar_poll(struct sidecar *sidecar);
/* Makes a linearizable read through the local etcd, and changes only iteration.quorum_read_at_ms. False if it failed,
 * or etcd reports a CORRUPT alarm.
 */
bool sidecar_renew_quorum_read(struct sidecar *sidecar);
/* Reads our member's identity from the volume, without any network request. */
void sidecar_read_identity(struct sidecar *sidecar);

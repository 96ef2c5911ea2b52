/* The sidecar's loop: look -> duties -> publish -> wait. One thread turns it; HTTP and the control socket see only what
 * is published, and ask for a leave through the door. What it looks after is in task.h, what it sees in turn.h. */
#ifndef USHER_SIDECAR_SIDECAR_H
#define USHER_SIDECAR_SIDECAR_H

#include "usher/sidecar/task.h"

/* How requests to leave reach the loop, and how their verdict gets out. Implemented over serve/ by command/sidecar.c.
 */
struct leave_door {
    void *self;
    /* Is anyone waiting for an evaluation? *out_how = the strongest way it was asked. Called before a turn observes. */
    bool (*is_asked)(void *self, enum leave_asked *out_how);
    void (*say)(void *self, const char *text);
    /* Ends the evaluation for everyone who waits. `is_final`: later callers get the same verdict (we have left). */
    void (*done)(void *self, enum usher_exit exit, enum reason reason, const char *text, bool is_final);
};

/* The last decision of any kind, for /status. */
struct decision_told {
    enum reason reason;
    char action[64];
    char text[2048];
};

/* What the look remembers (agent/sidecar/poll.c). */
struct look_memory {
    bool version_was_told, address_was_told;
    unsigned turns_in_the_past; /* running, in which those who answer knew less than our data */
    bool is_patient;            /* this look is for all members */
    bool own_is_enough;         /* the next one is for our own etcd */
    bool is_disowned;           /* what answers at --local-endpoint is another member */
    enum reason access_seen;    /* in the last turn; UNKNOWN = nothing keeps us out */
    int64_t seeds_again_at_ms;  /* when a record that was not readable is read again for its client URLs */
};

enum { DUTIES_MAX = 32 };

struct sidecar {
    struct usher usher;
    struct turn turn;
    struct report report; /* what the duties show after it */
    struct decision_told last;
    int64_t again_in_ms; /* when the next turn is wanted; 0 = nobody said */
    size_t alone;        /* which duty goes on alone, */
    int64_t alone_at_ms; /* and when; 0 = none does */
    bool was_serving;    /* in the last turn: a voter with a quorum */

    struct leave_door door;
    void (*publish)(void *self, const struct sidecar *sidecar);
    void *publish_self;
    bool (*take_poke)(void *self);   /* the wake-up's: cleared at the start of each turn */
    bool (*take_prompt)(void *self); /* has anyone asked for GET /status?reread since the last call? NULL = never */
    void *take_poke_self;            /* of both */

    struct look_memory look;
    void *memory[DUTIES_MAX]; /* by the lines of the table in loop.c */
    bool looks_wide[DUTIES_MAX];
    size_t at_duty;   /* whose turn it is */
    size_t next_duty; /* of those that are taken as time allows: where the next turn goes on */
};

/* `sidecar` comes zeroed, from calloc, as for usher_init. False: no memory. sidecar_done() in any case. */
USHER_MUST_CHECK bool sidecar_init(struct sidecar *sidecar, const struct settings *settings, const struct world *world,
                                   const struct record_store *store_or_null, const struct leave_door *door,
                                   struct usher_error *err);
void sidecar_done(struct sidecar *sidecar);

/* Turns until etcd is gone after a stop signal, or the leave deadline. Returns the exit code of the process. */
enum usher_exit sidecar_run(struct sidecar *sidecar, struct usher_error *err);

/* What a turn sees, from the world to `turn` and the view: our own etcd, and the others when they are needed
 * (agent/sidecar/poll.c). */
void sidecar_look(struct sidecar *sidecar);
/* Who we are, as this volume has it: before anybody was asked. */
void sidecar_remember(struct sidecar *sidecar);

#endif

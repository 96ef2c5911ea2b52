/* What leaving remembers: one duty of several files (leave.c, proof.c, dead_first.c, restart.c, restart_text.c), which share this and nothing else. */
#ifndef AGENT_SIDECAR_LEAVE_H
#define AGENT_SIDECAR_LEAVE_H

#include "usher/core/remove/restart_decision.h"
#include "usher/sidecar/turn.h"

/* Another member's pod, as the API or its own etcd-usher told of it last. */
struct heard_pod {
    struct member_id member; /* 0 = a free place */
    struct other_pod pod;
    int64_t gone_since_ms; /* NOT_FOUND since then */
    bool is_unscheduled;
};

struct restart_care { /* a restart that would cost the quorum is held back */
    bool is_holding;
    int64_t asked_since_ms;      /* the request that the times below belong to: its leaving_since_ms */
    int64_t pods_again_at_ms;    /* when the API is asked about the other pods of the set again */
    int64_t others_end_since_ms; /* -1 = nobody else ends */
    struct heard_pod others[MEMBERS_MAX];
    char said[1024]; /* each new text once */
    enum reason said_for;
    int64_t say_again_at_ms;
    unsigned events; /* RestartHeld */
};

/* Why the last question to the API brought nothing; zeroed = it was answered, or nobody knows. */
struct api_refusal {
    bool is_forbidden;
    int64_t again_in_ms; /* as it asked for */
};

struct dead_pod {
    struct member_id member;
    struct pod_facts pod; /* as the API told last */
    int64_t again_at_ms;
};

struct leaving {
    /* -- this request -- */
    unsigned leader_moves_tried, removals_tried;
    char last_progress[256];
    struct leave_decision last;

    /* -- what the Kubernetes API says about our seat (proof.c) -- */
    struct pod_facts pod; /* our own, as read at proof_read_at_ms */
    struct stateful_set_facts set;
    int64_t proof_read_at_ms; /* 0 = never */
    struct api_refusal refusal;
    int64_t api_again_at_ms;      /* when it is asked again after an answer that said nothing */
    int64_t api_pause_ms;         /* how long it was let alone last */
    int64_t api_forbids_since_ms; /* it answers, and refuses us; 0 = it does not */
    bool api_may_say;             /* its last answer said nothing, and a later one may */

    /* -- other members -- */
    bool end_is_shown;           /* those of other sets can see that our pod ends */
    struct gauge_watch gauge;    /* of a dead one that goes first (dead_first.c) */
    struct dead_pod dead;        /* its pod */
    struct restart_care restart; /* restart.c */
    int64_t record_again_at_ms;  /* when the set record is read again for a leave that hangs on it */

    /* -- what was told -- */
    bool moved_was_noted;   /* the set record says that the set has moved away, or it was tried until the deadline */
    bool leaving_was_told;  /* as an event */
    enum reason stayed_for; /* the last verdict, when it was STAY */
};

/* proof.c: asks the API, where it is time to. */
void leaving_read_proof(struct leaving *leaving, const struct turn *turn);

/* dead_first.c: a dead colleague whose seat is given up as well goes before us (leave_choose_dead). Then `leaving->last` says so, this turn went to it, and
 * the next one looks again. */
void leaving_take_dead_first(struct leaving *leaving, const struct turn *turn, const struct leave_facts *facts);

/* proof.c: it answers, and has refused us for longer than an API server needs to start: the rights of our pod are gone, or never were. */
bool leaving_is_forbidden(const struct leaving *leaving);

/* restart.c: the verdict is STAY; true = not yet, stopping now would cost the quorum. */
bool leaving_holds_restart(struct leaving *leaving, const struct turn *turn, const struct leave_facts *facts);

/* restart_text.c: the message for a HOLD, with the cause of each voter's absence and the remaining fault tolerance. Probes their peer URLs. */
void restart_describe(const struct turn *turn, const struct restart_care *care, const struct restart_facts *facts,
                      const struct restart_decision *decision, char *out, size_t out_bytes);

#endif

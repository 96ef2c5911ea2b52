/* The state of the leave duty, shared by leave.c, proof.c, dead_first.c, restart.c, other_pods.c and wait_text.c. */
#ifndef AGENT_SIDECAR_LEAVE_H
#define AGENT_SIDECAR_LEAVE_H

#include "usher/core/sidecar/restart_decision.h"
#include "usher/sidecar/iteration.h"

enum { WAIT_TEXT_BYTES = 1024, OTHER_PODS_AGAIN_MS = 2000 };

/* Another member's pod, as last reported by the Kubernetes API or by its own agent. */
struct heard_pod {
    struct member_id member; /* 0 = unused entry */
    struct other_pod pod;
    int64_t gone_since_ms;  /* NOT_FOUND since then */
    struct pod_facts facts; /* for messages: the last answer that found the pod */
};

/* They are read in rounds. With a slow API server a round takes several turns. */
struct other_pods {
    struct heard_pod heard[MEMBERS_MAX];
    size_t next;          /* the index in the member list at which the round continues */
    int64_t again_at_ms;  /* when the next round is due */
    int64_t end_since_ms; /* since when one of them is seen to terminate; -1 = none is */
};

struct restart_care { /* a restart that would cost the quorum is held back */
    bool is_holding;
    int64_t asked_since_ms; /* the request that the times below belong to: its leaving_since_ms */
    struct other_pods others;
    char said[WAIT_TEXT_BYTES]; /* each new text once */
    enum reason said_for;
    int64_t say_again_at_ms;
    unsigned events; /* RestartHeld */
};

/* The explanation of a leave that waits. */
struct leave_wait {
    enum reason reason; /* that `text` is about */
    char text[WAIT_TEXT_BYTES];
    int64_t again_at_ms; /* when `text` is refreshed */
    bool has_event;      /* LeaveHeld was sent for this request */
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
    char last_progress[WAIT_TEXT_BYTES];
    struct leave_wait wait;
    struct leave_decision last;

    /* -- what the Kubernetes API says about our seat (proof.c) -- */
    struct pod_facts pod; /* our own, as read at proof_read_at_ms */
    struct stateful_set_facts set;
    int64_t proof_read_at_ms; /* 0 = never */
    struct api_refusal refusal;
    struct usher_error api_problem; /* of the last attempt; empty if it succeeded */
    int64_t api_again_at_ms;        /* when it is asked again after an answer that said nothing */
    int64_t api_pause_ms;           /* how long it was let alone last */
    int64_t api_forbids_since_ms;   /* it answers, and refuses us; 0 = it does not */
    bool api_may_say;               /* its last answer said nothing, and a later one may */

    /* -- other members -- */
    bool end_is_shown;           /* /status reports that our pod is terminating */
    struct gauge_watch gauge;    /* of a dead one that goes first (dead_first.c) */
    struct dead_pod dead;        /* its pod */
    struct restart_care restart; /* restart.c */
    int64_t record_again_at_ms;  /* when the set record may be read again */
    int64_t record_read_for_ms;  /* the leaving_since_ms of the request for which it was last read */

    /* -- what was told -- */
    struct member_id acknowledged_removal; /* our member, once etcd has answered its removal with success */
    bool moved_was_noted;   /* the set record says that the set has moved away, or it was tried until the deadline */
    bool leaving_was_told;  /* as an event */
    enum reason stayed_for; /* the last verdict, when it was STAY */
};

/* proof.c: asks the API, where it is time to. */
void leaving_read_proof(struct leaving *leaving, const struct turn *turn);

/* dead_first.c: a dead colleague whose seat is given up as well goes before us (leave_choose_dead). Then
 * `leaving->last` says so, this turn went to it, and the next one looks again. */
void leaving_take_dead_first(struct leaving *leaving, const struct turn *turn, const struct leave_facts *facts);

/* proof.c: it answers, and has refused us for longer than an API server needs to start: the rights of our pod are gone,
 * or never were. */
bool leaving_is_forbidden(const struct leaving *leaving);

/* restart.c: the verdict is STAY; true = not yet, stopping now would cost the quorum. */
bool leaving_holds_restart(struct leaving *leaving, const struct turn *turn, const struct leave_facts *facts);

/* other_pods.c: is any member missing from the set record? Only its own agent can report on the pod of such a member.
 */
bool other_pods_include_other_sites(const struct turn *turn, const struct member_list *list);

/* other_pods.c: continues the round, if one is due. True: it was completed just now, or there is nothing to read. */
bool other_pods_read(struct other_pods *others, const struct leaving *leaving, const struct turn *turn,
                     const struct leave_facts *facts);

/* other_pods.c: fills `facts->others` and `facts->others_end_for_ms`. Needs `facts->health`. */
void other_pods_fill(struct other_pods *others, const struct turn *turn, struct restart_facts *facts);

/* other_pods.c: NULL if nothing is known about this member's pod. */
const struct heard_pod *other_pods_find(const struct other_pods *others, struct member_id member);

/* wait_text.c: the messages for a HOLD, and for the WAIT in `leaving->last`. They name each missing member with its
 * pod, node and cause, and the remaining fault tolerance. Both probe peer URLs, and the second reads pods, so do not
 * call them in every turn. */
void restart_describe(const struct turn *turn, const struct restart_care *care, const struct restart_facts *facts,
                      const struct restart_decision *decision, char out[WAIT_TEXT_BYTES]);
void leave_describe(const struct turn *turn, const struct leaving *leaving, const struct leave_facts *facts,
                    char out[WAIT_TEXT_BYTES]);

#endif

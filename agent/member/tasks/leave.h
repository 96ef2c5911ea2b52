/* The state of the leave task, shared by leave.c, restart_hold.c, proof.c and wait_text.c. */
#pragma once

#include "member/tasks/rules/restart_decision.h"
#include "usher/member/tasks/iteration.h"

/* Another member's pod, as last reported by the Kubernetes API or by its own agent. */
struct known_pod {
    struct member_id member; /* 0 = unused entry */
    struct other_pod pod;
    int64_t gone_since_ms;  /* NOT_FOUND since then */
    struct pod_facts facts; /* for messages: the last answer that found the pod */
    bool is_stalled;        /* by its agent's last report; kept only while etcd refuses the member list */
};

/* The pods are read in rounds. With a slow API server, a round takes several iterations. */
struct other_pods {
    struct known_pod known[MEMBERS_MAX];
    size_t next;          /* the index in the member list at which the round continues */
    int64_t again_at_ms;  /* when the next round is due */
    int64_t end_since_ms; /* since when one of them is seen to terminate; -1 = none is */
};

struct restart_hold { /* delays a restart that would lose the quorum */
    bool is_holding;
    int64_t asked_since_ms; /* the request that the times below belong to: its leaving_since_ms */
    struct other_pods others;
    struct message reported; /* the last text reported, to avoid repeats */
    enum reason reported_reason;
    int64_t report_again_at_ms;
    unsigned events;           /* number of RestartHeld events sent */
    bool would_not_rejoin;     /* as of the last check of our peer certificate */
    int64_t certificate_at_ms; /* when the next one is due */
};

/* The explanation of a leave that waits. */
struct leave_wait {
    enum reason reason; /* the reason that `message` explains */
    struct message message;
    int64_t again_at_ms; /* when `message` is refreshed */
    bool has_event;      /* LeaveHeld was sent for this request */
};

/* Why the last Kubernetes API request failed. Zeroed if it succeeded, or if the cause is unknown. */
struct api_refusal {
    bool is_forbidden;
    int64_t again_in_ms; /* from Retry-After */
};

struct dead_pod {
    struct member_id member;
    struct pod_facts pod; /* as last reported by the Kubernetes API */
    int64_t again_at_ms;
};

/* The progress of our own member's removal. */
struct removal {
    unsigned unanswered; /* calls with an unknown outcome, including those for a dead peer */
    bool has_awaited_turn;
    int64_t turn_since_ms;
};

struct leaving {
    /* -- this request -- */
    unsigned leader_moves_tried, removals_tried;
    struct message last_progress;
    struct leave_wait wait;
    struct removal removal;
    struct leave_decision last;

    /* -- what the Kubernetes API reports about our pod and StatefulSet (proof.c) -- */
    struct pod_facts pod; /* our own, as read at proof_read_at_ms */
    struct stateful_set_facts set;
    int64_t proof_read_at_ms; /* 0 = never */
    struct api_refusal refusal;
    struct usher_error api_problem; /* of the last attempt; empty if it succeeded */
    int64_t api_again_at_ms;        /* when to retry after an inconclusive response */
    int64_t api_pause_ms;           /* the last backoff delay */
    int64_t api_forbids_since_ms;   /* since when the API denies us access; 0 = it does not */
    bool api_may_respond;           /* the last response was inconclusive, but a retry may succeed */

    /* -- other members -- */
    bool termination_is_published;          /* /status reports that our pod is terminating */
    struct connectivity_watch connectivity; /* of the dead member that is removed first */
    struct dead_pod dead;                   /* its pod */
    struct restart_hold restart;
    int64_t record_again_at_ms; /* when the set record may be read again */
    int64_t record_read_for_ms; /* the leaving_since_ms of the request for which it was last read */

    /* -- what was already reported -- */
    struct member_id acknowledged_removal; /* our member, once etcd has answered its removal with success */
    bool was_last_of_set;                  /* by the last member list after our removal; a later poll may have none */
    bool migration_was_recorded; /* the migration is in the set record, or that was tried until the deadline */
    bool left_event_was_sent;    /* as an event */
    enum reason stayed_for;      /* reason of the last decision, if it was STAY */
};

/* restart_hold.c: asks our etcd to transfer the leadership to `to`, and logs a failure. Returns true on success. */
bool leaving_transfer_leader(struct leaving *leaving, const struct iteration *iteration, struct member_id to,
                             struct deadline deadline);

/* restart_hold.c: after a STAY, true if the answer must wait, because stopping etcd now would lose the quorum. */
bool leaving_holds_restart(struct leaving *leaving, const struct iteration *iteration, const struct leave_facts *facts);

/* restart_hold.c: true if a member is missing from the set record. Only its own agent can report on its pod. */
bool other_pods_include_other_sites(const struct iteration *iteration, const struct member_list *list);

/* proof.c: reads our pod and its StatefulSet from the Kubernetes API, if a read is due. */
void leaving_read_proof(struct leaving *leaving, const struct iteration *iteration);

/* proof.c: whether our pod was terminating when it was last read. */
enum tri leaving_pod_is_deleted(const struct leaving *leaving, const struct iteration *iteration);

/* proof.c: true if our pod lacks permissions: the API has denied access for longer than an API server's start takes. */
bool leaving_is_forbidden(const struct leaving *leaving);

/* Returns NULL if nothing is known about this member's pod. */
static inline const struct known_pod *other_pods_find(const struct other_pods *others, struct member_id member)
{
    for (size_t i = 0; i < MEMBERS_MAX; i++)
        if (member_id_equals(others->known[i].member, member))
            return &others->known[i];
    return NULL;
}

/* wait_text.c: the messages for a HOLD, and for the WAIT in `leaving->last`. They name each missing member with its
 * pod, node and cause, and the remaining fault tolerance. Both probe peer URLs, and the second reads pods, so do not
 * call them in every iteration. */
void restart_describe(const struct iteration *iteration, const struct restart_hold *hold,
                      const struct restart_facts *facts, const struct restart_decision *decision,
                      struct message *message);
void leave_describe(const struct iteration *iteration, const struct leaving *leaving, const struct leave_facts *facts,
                    struct message *message);

/* Decides whether our own member is removed when its pod terminates (agent/member/tasks/rules/README.md, Leave).
 *
 * A pod that returns with its data gets STAY immediately. While that is unknown, and for a pod that was scaled down,
 * any doubt means WAIT until the deadline, because a member that stops without being removed counts against the
 * quorum. */
#pragma once

#include "usher/cluster/api_facts.h"
#include "usher/cluster/etcd_timing.h"
#include "usher/cluster/join_facts.h"
#include "usher/cluster/policies.h"
#include "usher/member/tasks/rules/cluster_facts.h"
#include "usher/reasons/reason.h"

/* How the leave was requested, from the least to the most trusted. */
enum leave_asked {
    LEAVE_NOT_ASKED = 0,
    LEAVE_ASKED_SIGNAL, /* SIGTERM reached the sidecar */
    LEAVE_ASKED_HTTP,   /* GET /prestop, which any host on the network can send */
    LEAVE_ASKED_HOOK,   /* an exec hook or --leave-first, over the control socket */
    LEAVE_ASKED_ADMIN,  /* `etcd-usher leave`, run by an operator in the pod */
};

/* What the Kubernetes API proves about the future of this pod. */
enum leave_proof {
    PROOF_UNKNOWN = 0,     /* not queried, or any error */
    PROOF_NONE,            /* the pod and its data will return */
    PROOF_WILL_NOT_RETURN, /* the pod or its data will not return */
    PROOF_PAUSED,          /* replicas is 0, or the StatefulSet is deleted: the volumes remain */
};

struct leave_facts {
    struct cluster_facts cluster;
    enum leave_policy policy;
    enum leave_asked asked;
    enum leave_proof proof;
    bool api_may_respond;         /* PROOF_UNKNOWN is due to an API failure, so a retry may succeed */
    enum tri pod_is_deleted;      /* the API shows our deletionTimestamp */
    enum tri client_port_accepts; /* our etcd's */
    bool has_one_client_listener; /* of our etcd; false if unknown */
    bool is_deadline_over;
    int64_t ordinal;                             /* our pod's */
    unsigned leader_moves_tried, removals_tried; /* for this request */
    /* One of those removals may have applied. Whatever the API says, only a member list with us proves that we stay. */
    bool removal_may_have_applied;
    int64_t list_age_ms;  /* since the linearizable read of `view`; API calls in between can take seconds */
    bool outsiders_voted; /* the last linearizable list had voters that are not in the set record */
    bool has_other_sites; /* a voter of another StatefulSet was seen while this agent ran; it may have left since */
    int64_t election_timeout_ms;   /* of the local etcd; 0 = unknown */
    bool has_lost_quorum;          /* our etcd has answered no linearizable read for election_over_ms() */
    bool removal_was_acknowledged; /* etcd answered our own removal with success, or the data has the left mark */
    bool was_last_voter; /* the last linearizable list had no other voter, so no quorum can exist without us */
};

enum leave_action {
    LEAVE_ACTION_UNKNOWN = 0,
    LEAVE_STAY,        /* final for this request */
    LEAVE_WAIT,        /* poll again; becomes STAY at the deadline */
    LEAVE_MOVE_LEADER, /* transfer the leadership to `target`, through the local etcd */
    LEAVE_REMOVE,      /* remove our member (`target`), through another member */
    LEAVE_REMOVE_DEAD, /* remove `target`, a dead peer that was also scaled down; only from leave_decide_dead() */
    LEAVE_GONE,        /* the member list no longer has us: set the left mark on the data; final */
};

struct leave_decision {
    enum leave_action action;
    enum reason reason;
    struct member_id target;
};

/* False if the poll supports no decision (it failed, or another request interrupted it) and can be repeated in time. */
bool leave_can_be_judged(enum live_cluster live, bool is_deadline_over);

struct leave_decision leave_decide(const struct leave_facts *facts);

/* The first half of leave_decide(): checks the request against the policy and the proof. REASON_UNKNOWN = proceed. Sets
 * *out_may_pass if the objection (etcd's port, an election) may pass; it is then final only at the deadline. */
enum reason leave_objection(const struct leave_facts *facts, bool *out_may_pass);

/* Returns a peer that is down and also scaled down, and must be removed first: either we cannot leave otherwise, or no
 * member of our set remains to remove it later. Stores its pod's ordinal in *out_ordinal. Returns 0 if there is none,
 * or if `decision` needs none. */
struct member_id leave_choose_dead(const struct leave_facts *facts, const struct leave_decision *decision,
                                   int64_t *out_ordinal);

/* Decides on removing the peer `dead`. Its `pod` must be gone (404) or terminating, and the peer metrics of a quorum of
 * voters must show it as disconnected. LEAVE_WAIT: read the metrics again. LEAVE_ACTION_UNKNOWN: keep it. */
struct leave_decision leave_decide_dead(const struct leave_facts *facts, struct member_id dead,
                                        const struct pod_facts *pod, enum peer_connectivity connectivity);

/* True if our leave ends a migration: the set has no listed member and wants no pods, and other voters remain. */
bool leave_was_last_of_set(const struct cluster_facts *facts);

/* LEAVE_LIST_FRESH_MS covers a whole poll (POLL_MS in poll.c). Else no member could leave if all polls time out. */
enum { LEAVE_LIST_FRESH_MS = 3000, LEADER_MOVES_MAX = 3 };

/* --- the proof --- */
/* Derives from the Kubernetes API whether our pod and its data will return (agent/member/tasks/rules/README.md, Leave).
 * A partial response proves nothing: 403, a timeout, a malformed reply and a 404 for our own pod all mean "unknown". A
 * missing StatefulSet (404) was uninstalled, which counts as a pause. */

/* Returns the proof for our own pod. `our_uid` is its UID: another pod with the same name proves nothing. */
enum leave_proof leave_prove(const struct pod_facts *pod, const struct stateful_set_facts *set, const char *our_uid);

/* Returns whether the API shows our pod as terminating; TRI_UNKNOWN if `pod` is not ours. */
enum tri leave_pod_is_deleted(const struct pod_facts *pod, const char *our_uid);

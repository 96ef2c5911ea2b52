/* May our own member be taken out (docs/design.md, Leave)? STAY is for a pod that comes back with its data: then it is
 * quick. While nobody can say whether it does, and for a seat that is given up, each doubt is WAIT until the deadline:
 * a member that ends and keeps its seat counts against the quorum. */
#ifndef USHER_CORE_LEAVE_DECISION_H
#define USHER_CORE_LEAVE_DECISION_H

#include "usher/core/cluster/api_facts.h"
#include "usher/core/join/join_facts.h"
#include "usher/core/reasons/reason.h"
#include "usher/core/sidecar/member_owner.h"
#include "usher/core/sidecar/quorum.h"

enum leave_policy { LEAVE_UNKNOWN = 0, LEAVE_PROVEN, LEAVE_ALWAYS, LEAVE_ASKED, LEAVE_NEVER };

/* How it was asked, weakest first. */
enum leave_asked {
    LEAVE_NOT_ASKED = 0,
    LEAVE_ASKED_SIGNAL, /* SIGTERM reached the sidecar */
    LEAVE_ASKED_HTTP,   /* GET /prestop: anybody on the network can send it */
    LEAVE_ASKED_HOOK,   /* an exec hook or --leave-first, over the control socket */
    LEAVE_ASKED_ORDER,  /* `etcd-usher leave`, an operator in the pod */
};

/* What the Kubernetes API proved about this seat. */
enum leave_proof {
    PROOF_UNKNOWN = 0,   /* not asked, or any error */
    PROOF_NONE,          /* the API says that pod and data come back */
    PROOF_SEAT_GIVEN_UP, /* the pod, or its data, will not come back */
    PROOF_PAUSED,        /* replicas is 0, or the StatefulSet is deleted: the volumes stay */
};

enum { LEADER_PREFERENCES_MAX = 16 };

struct leave_facts {
    enum leave_policy policy;
    enum leave_asked asked;
    enum leave_proof proof;
    bool api_may_say;             /* PROOF_UNKNOWN because the API failed just now: a later answer may tell */
    enum tri pod_is_deleted;      /* the API shows our deletionTimestamp */
    enum tri client_port_accepts; /* our etcd's */
    bool is_deadline_over;
    const struct cluster_view *view; /* NULL = not looked; decisions need LIVE_REACHABLE of our cluster */
    struct quorum_health health;
    struct member_id ours;
    struct cluster_id cluster;
    struct member_id leader;              /* as the serving members say; 0 unknown */
    const struct set_record *record;      /* NULL or unreadable: nobody is known to be of our set */
    const struct stateful_set_facts *set; /* ours; NULL or not FOUND = not known */
    int64_t ordinal;                      /* ours in it */
    const struct url_list *peer_urls;     /* ours */
    size_t preference_count;
    char preferences[LEADER_PREFERENCES_MAX][NAME_BYTES]; /* member names or hex IDs, best first */
    unsigned leader_moves_tried, removals_tried;          /* for this request */
    bool removal_is_open; /* one of them may have been taken: whatever the API says now, only a list that holds us shows
                             that we stay */
    int64_t list_age_ms;  /* since the barrier read of `view`: asking the API may have taken seconds in between */
    bool outsiders_voted; /* the last barrier read had voters that the set record does not know */
    bool has_other_sites; /* a voter of another StatefulSet was seen while this agent ran; it may have left since */
    bool has_lost_quorum; /* our etcd has answered no linearizable read for ELECTION_OVER_MS */
    bool removal_was_acknowledged; /* etcd answered our own removal with success */
    bool was_last_voter; /* the last barrier read showed no other voter: waiting for a quorum without us is in vain */
};

enum leave_action {
    LEAVE_ACTION_UNKNOWN = 0,
    LEAVE_STAY,        /* final for this request */
    LEAVE_WAIT,        /* look again, until the deadline makes it STAY */
    LEAVE_MOVE_LEADER, /* to `target`, at ourselves */
    LEAVE_REMOVE,      /* ourselves (`target`), through another member */
    LEAVE_REMOVE_DEAD, /* `target`, a dead colleague whose seat is given up as well; from leave_take_dead() alone */
    LEAVE_GONE,        /* the list does not hold us: mark the data as left; final */
};

struct leave_decision {
    enum leave_action action;
    enum reason reason;
    struct member_id target;
    int64_t again_in_ms; /* WAIT */
};

/* A look that failed, or that somebody else's request cut short, learnt nothing that a verdict could rest on: look
 * again first. */
bool leave_can_be_judged(enum live_cluster live, bool is_deadline_over);

struct leave_decision leave_decide(const struct leave_facts *facts);

/* The first half alone: does policy and proof let this request go on? REASON_UNKNOWN = yes. *out_may_pass: the
 * objection is about this moment (etcd's port, an election), so that the deadline is waited for before it counts. */
enum reason leave_objection(const struct leave_facts *facts, bool *out_may_pass);

/* Who should lead after us; 0 = nobody fit. Never a member whose own seat is given up: it would hand the office on at
 * once. */
struct member_id leave_choose_leader(const struct leave_facts *facts);

/* It serves, and has applied about as much as the leader has written. */
bool leave_is_caught_up(const struct leave_facts *facts, struct member_id id);

/* Its place in --leader-preference; preference_count for all who are not named there. */
size_t leave_preference_rank(const struct leave_facts *facts, const struct member *member);

/* A colleague that is down and whose seat is given up as well goes first when we cannot leave without that, or when
 * nobody of our set stays to do it later. 0 = nobody, or `decision` needs none; *out_ordinal is its pod's. */
struct member_id leave_choose_dead(const struct leave_facts *facts, const struct leave_decision *decision,
                                   int64_t *out_ordinal);

/* Is it dead? `pod` is its own: gone (404), or ending; the gauges of a quorum of voters show it down. WAIT: they have
 * to be read once more. UNKNOWN: it is not to be taken out. */
struct leave_decision leave_take_dead(const struct leave_facts *facts, struct member_id dead,
                                      const struct pod_facts *pod, enum gauge_verdict gauge);

/* After our own leave: nobody of our set is left in the list, the set wants nobody, and others carry the cluster on.
 * The set has moved away. */
bool leave_was_last_of_set(const struct leave_facts *facts);

/* etcd 3.6 and newer may list members that were promoted by an older version as learners. A member is a learner only
 * when its own word says so, too: who serves is a voter, our own entry needs our own etcd's word, and where one entry
 * is wrong, silent members count as voters. Who never started is what the list says. Changes the view's list. */
void leave_believe_voters(struct cluster_view *view, struct member_id ours);

/* By what the seats of our set are told from others'. */
struct seat_book leave_seat_book(const struct leave_facts *facts);

/* An election is over by then, also between distant regions. */
enum { ELECTION_OVER_MS = 10 * 1000 };

/* A look's whole time (TURN_LOOK_MS) fits in: else where each look needs it nobody would ever leave. */
enum { LEAVE_LIST_FRESH_MS = 3000, LEAVE_AGAIN_MS = 200, LEADER_MOVES_MAX = 3, CAUGHT_UP_ENTRIES = 1000 };

#endif

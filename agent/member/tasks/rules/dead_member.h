/* Decides whether an agent may remove another member that appears dead. Both removal tasks (below)
 * share this rule: the member was down in every round for long enough, the peer metrics of a quorum
 * of voters show it as disconnected, and enough healthy voters remain without it. */
#pragma once

#include "usher/cluster/api_facts.h"
#include "usher/cluster/join_facts.h"
#include "usher/cluster/policies.h"
#include "usher/cluster/quorum.h"
#include "usher/cluster/set_record.h"
#include "usher/reasons/reason.h"

/* A longer gap between two rounds restarts the timer, because the member may have been up in between. It depends
 * on our own rounds, and covers three of the longest (ROUND_MOST_MS in dead.c). */
enum { DEAD_GAP_MS = 100 * 1000 };

/* State kept between rounds, for one member at a time. Zeroed = no member is tracked. */
struct dead_watch {
    struct member_id target; /* a new target resets the state */
    bool was_seen;
    int64_t since_ms, seen_ms; /* first and last consecutive round that saw it down; valid if was_seen */
};

struct dead_facts {
    const struct cluster_view *view;     /* from a linearizable read */
    enum peer_connectivity connectivity; /* the target's connectivity, by the peer metrics */
    struct quorum_health health;
    int64_t now_ms;
};

/* The reasons that the calling task reports for each step. */
struct dead_reasons {
    enum reason wait, quorum, remove;
};

enum dead_action {
    DEAD_UNKNOWN = 0,       /* nothing to do */
    DEAD_WAIT,              /* poll again */
    DEAD_READ_PEER_METRICS, /* removal is due, but the peer metrics have not confirmed it yet */
    DEAD_REMOVE,            /* remove the watch's target */
};

struct dead_decision {
    enum dead_action action;
    enum reason reason;
};

/* Resets the watch, and returns DEAD_UNKNOWN. */
struct dead_decision dead_forget(struct dead_watch *watch);

/* --- after a scale-down --- */
/* Decides whether to remove a dead member left by a scale-down, for example because its node failed meanwhile
 * (README.md, Dead members; --ghost-after).
 *
 * A voter's sidecar removes the member once all of this has held continuously for `after_ms`: it is in our set
 * record, our pod's StatefulSet no longer wants its ordinal, its pod is gone (404), no endpoint responds with its ID,
 * and the peer metrics of a quorum of voters show it as disconnected. A learner that never started is removed without
 * the delay, because it blocks every join. Nothing is removed while replicas is 0, while the StatefulSet is deleted,
 * missing or replaced, or while any fact is unknown. */

struct ghost_facts {
    struct dead_facts dead;
    const struct set_record *record;
    const struct url_list *peer_urls; /* ours */
    struct member_id ours;
    const char *our_uid; /* the UID of our pod */
    struct pod_facts own_pod;
    struct stateful_set_facts set;
    bool is_down[MEMBERS_MAX]; /* by index in the view's list: just probed, and no endpoint responded with its ID */
    enum api_answer pod;       /* the API's response for the target's pod */
};

/* Returns the first other member of our set (member_owner.h) that is down and was scaled down, and stores its pod's
 * ordinal in *out_ordinal. Returns 0 if there is none, or if anything is unknown. Needs all facts except `pod`,
 * `dead.connectivity` and `dead.health`. */
struct member_id ghost_choose(const struct ghost_facts *facts, int64_t *out_ordinal);

/* Like ghost_choose(), for a started member that is not proven to be of our set (member_owner_may_be_scaled_down). Such
 * a member is only reported to the operator, never removed. */
struct member_id ghost_suspect(const struct ghost_facts *facts, int64_t *out_ordinal);

/* Runs one round for `target`. A target of 0 resets the watch. */
struct dead_decision ghost_decide(struct dead_watch *watch, struct member_id target, const struct ghost_facts *facts,
                                  int64_t after_ms);

/* --- automatic removal --- */
/* Decides on the automatic removal of dead members (--janitor-after, off by default; README.md, Dead members).
 *
 * The leader's sidecar removes any dead member, one at a time, whichever set it belongs to and whether or not its pod
 * is wanted. The member must have been unresponsive continuously for --janitor-after, and the peer metrics of a quorum
 * of voters must show it as disconnected. No voter is removed if fewer than --min-voters would remain. Only an operator
 * can declare an unresponsive machine permanently lost, and setting the flag does that. A member that returns anyway
 * finds itself removed, and follows its own --rejoin. */

struct janitor_facts {
    struct dead_facts dead;
    struct member_id ours;
    struct member_id leader; /* according to the local etcd */
    size_t min_voters;       /* 0 is taken as 1 */
    /* By index in the view's list: the member was just probed and did not respond, and the local etcd has been leader
     * and received no traffic from it since the last round. */
    bool is_down[MEMBERS_MAX];
};

/* Returns the watch's target while it is down and removable, otherwise the first such member. Returns 0 if there is
 * none, if we are not the leader, or if anything is unknown. */
struct member_id janitor_choose(const struct dead_watch *watch, const struct janitor_facts *facts);

/* Runs one round for `target`. A target of 0 resets the watch. */
struct dead_decision janitor_decide(struct dead_watch *watch, struct member_id target,
                                    const struct janitor_facts *facts, int64_t after_ms);

/* What one iteration of the sidecar's loop observed. Tasks get it read-only: it is written by the poll
 * (agent/member/tasks/poll.c), the loop, and the functions of task.h. */
#pragma once

#include "usher/cluster/plan_state.h"
#include "usher/member/tasks/rules/leave_decision.h"
#include "usher/member/usher.h"

/* The state of our member: its membership, its start, and its entry in the set record. The state persists across
 * iterations, and changes only through the transitions below. */
struct member_state {
    bool removal_was_asked; /* by this agent: a member list without our member means that it has left */
    bool has_left;          /* removed by this agent's own leave */
    bool was_removed;       /* removed by anything else */
    /* Removed before this pod's etcd was seen in the member list, so it rejoins even with --rejoin=at-start. */
    bool rejoins;
    bool start_is_settled; /* the plan says `existing`, and the nonce is marked as used */
    bool is_recorded;      /* the set record has our cluster, or there is no set record */
    bool other_cluster_is_recorded;
    bool pod_is_terminating; /* our pod is terminating, as the Kubernetes API reported during a leave request */
};

enum member_state_change {
    MEMBER_STATE_UNCHANGED = 0,
    MEMBER_STATE_REMOVAL_ASKED, /* etcd accepted our removal, or may have */
    MEMBER_STATE_REMOVAL_OVER,  /* it did not: our member is still listed */
    MEMBER_STATE_LEFT,
    MEMBER_STATE_REMOVED,        /* while this pod was running */
    MEMBER_STATE_REMOVED_BEFORE, /* before this pod's etcd was seen in the member list */
    MEMBER_STATE_JOINS,          /* a new join decision supersedes the removal */
    MEMBER_STATE_BOOTSTRAPS,     /* bootstraps a cluster that is not recorded yet, even if an earlier one was */
    MEMBER_STATE_START_SETTLED,
    MEMBER_STATE_START_OPEN, /* etcd is down or on hold: its next start is treated like the first */
    MEMBER_STATE_RECORDED,
    MEMBER_STATE_OTHER_RECORDED, /* the set record has another cluster */
    MEMBER_STATE_OTHER_GONE,
    MEMBER_STATE_POD_TERMINATES,
    MEMBER_STATE_POD_STAYS,
};

void member_state_change(struct member_state *state, enum member_state_change change);

/* The state of the local etcd in this iteration. */
struct own_etcd {
    bool answered;   /* it reported its member and cluster IDs */
    bool has_quorum; /* a linearizable read through it succeeded in this iteration */
    enum tri port_accepts;
    bool is_learner; /* as it reports itself; valid only if `answered` */
    struct member_id leader;
    uint64_t raft_term;
};

struct sidecar;

struct iteration {
    /* Access to etcd, usher.json, the set record and the Kubernetes API. Its `view` is from this iteration's poll. */
    struct usher *usher;
    struct sidecar *sidecar; /* for the functions of task.h */

    /* -- our member -- */
    struct own_etcd own;
    struct cluster_id cluster; /* from the WAL, or from the join record until there is a WAL */
    struct member_id id;
    enum membership membership;      /* from the last linearizable list; keeps its last known value */
    bool was_learner;                /* in any list of this cluster that this sidecar has read */
    bool is_last_voter;              /* from the last linearizable list */
    bool is_corrupt;                 /* our etcd last reported a CORRUPT alarm */
    struct member_id corrupt_member; /* the member that the alarm names; 0 = none in particular */
    enum reason access; /* Why a running cluster has denied us access for two iterations; UNKNOWN = it has not. */
    struct member_state state;

    /* -- the start plan in --plan-dir -- */
    enum plan_state plan;
    bool plan_bootstraps; /* the plan says `new`, and the launcher runs it only once */

    bool snapshot_is_requested;    /* by shipping_task.c */
    bool ghost_check_is_requested; /* by scale_down.c */
    bool is_prompted; /* Since the last iteration, another agent or a command has asked us to read the set record. */
    uint64_t prompt_count; /* of those taken so far, for the tasks that run later */

    /* -- requests to leave or stop -- */
    enum leave_asked asked; /* the strongest kind of pending request */
    bool is_stopping;       /* a stop signal was received */
    int64_t leave_limit_ms; /* --leave-timeout, or what the grace period allows */

    /* -- timestamps (monotonic; -1 = never) -- */
    int64_t started_at_ms, iterated_at_ms, port_accepted_at_ms, quorum_read_at_ms, list_read_at_ms;
    int64_t three_voters_at_ms;     /* when the member list last had three or more voters */
    int64_t etcd_expected_since_ms; /* since when the plan says `start` */
    int64_t stopping_since_ms;
    int64_t leaving_since_ms; /* start of the pending leave request, from which its time limit counts */
    /* Presumed start of the pod's termination: the last preStop hook, or a stop signal without one. */
    int64_t end_since_ms;
    int64_t record_again_at_ms; /* when the set record is next updated (reconcile.c) */
};

static inline int64_t iteration_now_ms(const struct iteration *iteration)
{
    return world_now_ms(iteration->usher->world);
}

/* Returns true if the time `*at_ms` has come, and then moves it `interval_ms` into the future. */
bool iteration_is_due(const struct iteration *iteration, int64_t *at_ms, int64_t interval_ms);

/* Returns for how long our etcd has served no linearizable read, or since the sidecar's start if it never has. Returns
 * 0 if it served one in this iteration. */
int64_t iteration_without_quorum_ms(const struct iteration *iteration);

/* Returns true if this iteration's poll has read a linearizable member list of our cluster. */
bool iteration_has_member_list(const struct iteration *iteration);
/* Returns true if our member is a voter, and our etcd served a linearizable read in this iteration. */
bool iteration_is_serving_voter(const struct iteration *iteration);
/* Returns true if this agent is in a position to remove the scaled-down members of its set: it has the Kubernetes API,
 * its member is a serving voter, the set record names its cluster, and it is not about to exit. */
bool iteration_may_remove_scaled_down(const struct iteration *iteration);
/* Returns true if a pending restore request needs our etcd to be down. */
bool iteration_stops_for_restore(const struct iteration *iteration);
/* Returns true if the start plan, or a restore request, forbids our etcd to run. */
bool iteration_forbids_etcd(const struct iteration *iteration);
/* Returns true if our etcd reports itself as the leader. */
bool iteration_is_leader(const struct iteration *iteration);
/* Returns true if a linearizable member list of our cluster contains our member, and our etcd responds. State outside
 * of etcd may then be updated from that list. */
bool iteration_is_listed(const struct iteration *iteration);

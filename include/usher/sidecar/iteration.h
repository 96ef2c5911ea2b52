/* What a turn of the sidecar's loop saw: `const` for every duty. The look (agent/sidecar/poll.c) and the loop alone
 * write it. */
#ifndef USHER_SIDECAR_ITERATION_H
#define USHER_SIDECAR_ITERATION_H

#include "usher/core/join/plan.h"
#include "usher/core/sidecar/leave_decision.h"
#include "usher/join/usher.h"
#include "usher/sidecar/member_state.h"

enum membership {
    MEMBERSHIP_UNKNOWN = 0,
    MEMBERSHIP_NONE, /* a barrier read does not list us */
    MEMBERSHIP_LEARNER,
    MEMBERSHIP_VOTER,
};

/* What our own etcd showed in this turn. */
struct own_etcd {
    bool answered;   /* it said who it is (serving, or a learner) */
    bool has_quorum; /* a quorum read through it was answered in this turn */
    enum tri port_accepts;
    bool is_learner; /* its own word; valid when answered */
    struct member_id leader;
    uint64_t raft_term;
};

struct sidecar;

struct turn {
    struct usher
        *usher; /* our way to etcd, the notes, the set record and the API; `view` is what this turn's look brought */
    struct sidecar *sidecar; /* for the functions of task.h */

    /* -- our member -- */
    struct own_etcd own;
    struct cluster_id cluster; /* ours: the WAL's, before there is one the join record's */
    struct member_id id;
    enum membership membership;      /* by the last barrier read; keeps its last known value */
    bool is_last_voter;              /* by the last barrier read */
    bool is_corrupt;                 /* our etcd last told of an alarm CORRUPT */
    struct member_id corrupt_member; /* about whom; 0 = nobody in particular */
    enum reason access;              /* what keeps us out of a cluster that lives, for two turns; UNKNOWN = nothing */
    struct standing standing;

    /* -- the start plan, as it lies in --plan-dir -- */
    enum plan_state plan;
    bool plan_founds; /* it says `new`: the launcher starts it once */

    bool is_prompted; /* since the last turn, another agent or a command has asked us to read the set record */

    /* -- who wants us to leave, or to stop -- */
    enum leave_asked asked; /* the strongest way */
    bool is_stopping;       /* a stop signal came */
    int64_t leave_limit_ms; /* --leave-timeout, or what the grace period leaves */

    /* -- since when, or when last (monotonic, -1 = never) -- */
    int64_t started_at_ms, turned_at_ms, port_accepted_at_ms, quorum_read_at_ms, list_read_at_ms;
    int64_t three_voters_at_ms;     /* the member list last had three voters or more */
    int64_t etcd_expected_since_ms; /* the plan says `start` */
    int64_t stopping_since_ms;
    int64_t leaving_since_ms;   /* somebody waits for a verdict: the time that it may take is counted from here */
    int64_t end_since_ms;       /* the last hook, or a stop signal without one: its pod ends, for all that we know */
    int64_t record_again_at_ms; /* when the set record is brought up to date (reconcile.c) */
};

/* A barrier read of our cluster lists our member, and our etcd answers: what is kept true outside of etcd may follow
 * it. */
bool turn_is_listed(const struct turn *turn);

#endif

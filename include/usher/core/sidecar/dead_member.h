/* Decides whether an agent may remove another member that appears dead. Both removal tasks (ghost_decision.h,
 * janitor_decision.h) share this rule: the member was down in every round for long enough, the peer metrics of a quorum
 * of voters show it as disconnected, and enough healthy voters remain without it. */
#ifndef USHER_CORE_DEAD_MEMBER_H
#define USHER_CORE_DEAD_MEMBER_H

#include "usher/core/join/join_facts.h"
#include "usher/core/reasons/reason.h"
#include "usher/core/sidecar/quorum.h"

/* A longer gap between two rounds restarts the timer, because the member may have been up in between. */
enum { DEAD_GAP_MS = 100 * 1000 };

/* State kept between rounds, for one member at a time. Zeroed = no member is tracked. */
struct dead_watch {
    struct member_id target; /* a new target resets the state */
    bool was_seen;
    int64_t since_ms, seen_ms; /* first and last consecutive round that saw it down; valid if was_seen */
};

struct dead_facts {
    const struct cluster_view *view; /* from a linearizable read */
    enum peer_connectivity gauge;    /* the target's connectivity, by the peer metrics */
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

/* Makes the watch track `target`. Any state about another member is dropped. */
void dead_watch_set_target(struct dead_watch *watch, struct member_id target);

/* Records a round in which `target` was down, and returns the next step. Removal is due after `after_ms`. */
struct dead_decision dead_decide(struct dead_watch *watch, struct member_id target, const struct dead_facts *facts,
                                 int64_t after_ms, const struct dead_reasons *reasons);

#endif

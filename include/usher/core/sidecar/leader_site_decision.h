/* Decides whether to transfer the leadership to our member (`--leader-side=ours`; docs/design.md, Leader placement).
 * Restarts and elections can move the leadership anywhere, and every write pays the round trip to the leader. Only the
 * operator knows where the clients are, so the leadership returns to the configured site once the cluster has been
 * stable for a minute. */
#ifndef USHER_CORE_LEADER_SITE_DECISION_H
#define USHER_CORE_LEADER_SITE_DECISION_H

#include "usher/core/cluster/pod_end.h"
#include "usher/core/sidecar/leave_decision.h"

struct lead_facts {
    const struct leave_facts *seen; /* a fresh poll of all members: view, cluster, ours, leader, health */
    const struct told_end *told;    /* what each member's agent reports, by index in the view's list */
    int64_t led_for_ms;             /* how long leader and term have been unchanged while the local etcd had a quorum */
};

enum lead_verdict {
    LEAD_LATER = 0, /* decide again later */
    LEAD_STAYS,     /* no transfer until the leader changes */
    LEAD_UNTOLD,    /* like LEAD_LATER: the leader's agent has not reported whether its site wants to lead */
    LEAD_COMES,
};

enum { LEAD_CALM_MS = 60 * 1000 };

enum lead_verdict lead_decide(const struct lead_facts *facts);

#endif

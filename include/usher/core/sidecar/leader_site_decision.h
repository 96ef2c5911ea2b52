/* Does the leadership come to our member (`--leader-side=ours`; docs/design.md, Who leads)? Restarts, and elections
 * after a failure, take it wherever they like, and each write of a client pays for the way to the leader. Where the
 * clients are only a person knows; so it comes back to the side that was named, in a calm minute. */
#ifndef USHER_CORE_LEADER_SITE_DECISION_H
#define USHER_CORE_LEADER_SITE_DECISION_H

#include "usher/core/cluster/pod_end.h"
#include "usher/core/sidecar/leave_decision.h"

struct lead_facts {
    const struct leave_facts *seen; /* a fresh look at all members: view, cluster, ours, leader, health */
    const struct told_end *told;    /* what the etcd-usher beside each says, by index in the view's list */
    int64_t led_for_ms;             /* the same member leads, in the same term, and our etcd has a quorum */
};

enum lead_verdict {
    LEAD_LATER = 0, /* ask again in a while */
    LEAD_STAYS,     /* until another one leads */
    LEAD_UNTOLD,    /* as LATER: whether the leader's side wants it, too, nobody says */
    LEAD_COMES,
};

enum { LEAD_CALM_MS = 60 * 1000 };

enum lead_verdict lead_decide(const struct lead_facts *facts);

#endif

/* The state of our member: its membership, its start, and its entry in the set record. The state persists across
 * iterations, and changes only through the transitions below. */
#ifndef USHER_SIDECAR_MEMBER_STATE_H
#define USHER_SIDECAR_MEMBER_STATE_H

#include <stdbool.h>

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

void member_state_change(struct member_state *standing, enum member_state_change change);

#endif

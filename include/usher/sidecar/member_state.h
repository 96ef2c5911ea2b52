/*
 * The state of our member: its membership, its start, and its entry in the set record. The state persists across
 * iterations, and changes only through the transitions below.
 */
#ifndef USHER_SIDECAR_MEMBER_STATE_H
#define USHER_SIDECAR_MEMBER_STATE_H

#include <stdbool.h>

struct standing {
    bool removal_was_asked; /* by this agent: a member list without our member means that it has left */
    bool has_left;          /* removed by this agent's own leave */
    bool was_removed;       /* removed by anything else */
    /* Removed before this pod's etcd was seen in the member list, so it rejoins even with --rejoin=at-start. */
    bool rejoins;
    bool start_is_settled; /* the plan says `existing`, and the nonce is marked as used */
    bool is_recorded;      /* the set record has our cluster, or there is no set record */
    bool other_cluster_is_recorded;
    bool pod_ends; /* our pod is terminating, as the Kubernetes API reported during a leave request */
};

enum standing_change {
    STANDING_UNCHANGED = 0,
    STANDING_REMOVAL_ASKED, /* etcd accepted our removal, or may have */
    STANDING_REMOVAL_OVER,  /* it did not: our member is still listed */
    STANDING_LEFT,
    STANDING_REMOVED,        /* while this pod was running */
    STANDING_REMOVED_BEFORE, /* before this pod's etcd was seen in the member list */
    STANDING_JOINS,          /* a new join decision supersedes the removal */
    STANDING_FOUNDS,         /* bootstraps a cluster that is not recorded yet, even if an earlier one was */
    STANDING_START_SETTLED,
    STANDING_START_OPEN, /* etcd is down or on hold: its next start is treated like the first */
    STANDING_RECORDED,
    STANDING_OTHER_RECORDED, /* the set record has another cluster */
    STANDING_OTHER_GONE,
    STANDING_POD_ENDS,
    STANDING_POD_STAYS,
};

void standing_change(struct standing *standing, enum standing_change change);

#endif

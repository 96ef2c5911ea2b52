/* How our member stands: in the list, at its start, in the set record. It keeps from turn to turn, and changes in these
 * ways alone. */
#ifndef USHER_SIDECAR_MEMBER_STATE_H
#define USHER_SIDECAR_MEMBER_STATE_H

#include <stdbool.h>

struct standing {
    bool removal_was_asked; /* by us: a list without us means that we have left */
    bool has_left;          /* by our own leave */
    bool was_removed;       /* by somebody else */
    bool rejoins; /* removed before this pod's etcd was seen in the list: it joins anew, whatever --rejoin=at-start
                     holds back */
    bool start_is_settled; /* the plan says `existing`, the nonce is used */
    bool is_recorded;      /* our cluster stands in the set record, or there is none to stand in */
    bool other_cluster_is_recorded;
    bool pod_ends; /* as the Kubernetes API last told who asked us to leave */
};

enum standing_change {
    STANDING_UNCHANGED = 0,
    STANDING_REMOVAL_ASKED, /* etcd took it, or may have */
    STANDING_REMOVAL_OVER,  /* it did not: the list goes on holding us */
    STANDING_LEFT,
    STANDING_REMOVED,        /* while this pod ran */
    STANDING_REMOVED_BEFORE, /* before this pod's etcd was seen in the list */
    STANDING_JOINS,          /* the join table has decided anew: that removal is over */
    STANDING_FOUNDS,         /* a cluster that no record names yet, whatever was recorded before */
    STANDING_START_SETTLED,
    STANDING_START_OPEN, /* etcd is down, or held back: the next one is looked at as at its first start */
    STANDING_RECORDED,
    STANDING_OTHER_RECORDED, /* another cluster stands where ours should */
    STANDING_OTHER_GONE,
    STANDING_POD_ENDS,
    STANDING_POD_STAYS,
};

void standing_change(struct standing *standing, enum standing_change change);

#endif

/* What an empty volume is told by the other machines before it founds a cluster (docs/design.md, Founding). Gathered by
 * join/observe_bootstrap.c, only where everything else says that this one founds. Zeroed = nobody was asked. */
#ifndef USHER_CORE_BOOTSTRAP_FACTS_H
#define USHER_CORE_BOOTSTRAP_FACTS_H

#include "usher/core/cluster/ids.h"
#include "usher/core/cluster/member_list.h"

/* The word of the etcd-usher beside another machine's etcd, whether that etcd runs or not. */
enum neighbour_word {
    NEIGHBOUR_UNKNOWN = 0, /* it took the connection, and nothing came that one can go by: a cluster may be there */
    NEIGHBOUR_ABSENT,      /* no etcd-usher listens there */
    NEIGHBOUR_NO_CLUSTER,  /* it knows of none; an older program says no more */
    NEIGHBOUR_EMPTY,      /* "my volume is empty, too", from whose etcd has that very URL: behind a balancer anybody may
                             answer, we too */
    NEIGHBOUR_OF_CLUSTER, /* its volume holds a member of `cluster` */
};

enum { READER_BYTES = 17, READERS_BYTES = 2048 };

struct neighbour {
    enum neighbour_word word;
    struct cluster_id cluster;
    char client_url[URL_BYTES];              /* of its etcd */
    char name[NAME_BYTES], slot[NAME_BYTES]; /* as it calls itself; "" = it did not say */
    enum tri stands_first;     /* nobody stands before it in its own --endpoints; unknown: it has not looked yet; no: an
                                  older program, which does not say */
    char reader[READER_BYTES]; /* it may found by its set record, and signed there so; "" = it does not say */
};

/* Who may found by a set record signs beside it: who reads the same one stands there, too. Each process has a signature
 * of its own, so that a copy of that file names nobody who runs. */
struct record_readers {
    bool know_ours; /* since an earlier look: the others can have heard of it */
    char ids[READERS_BYTES];
};

struct founding_facts {
    struct cluster_id remembered; /* nobody of it answers, and a neighbour's volume is of it; 0 = none is known */
    char silent[URL_BYTES];  /* beside this one something took our connection that may know of a cluster, and has said
                                nothing yet; "" = nobody */
    char founder[URL_BYTES]; /* outside Kubernetes: who stands before us in --endpoints, and may found; "" = nobody */
    bool has_elder;          /* another pod's volume is older than ours, and nobody has said what it holds */
    int64_t elder;           /* that pod's ordinal */
    char rival[URL_BYTES];   /* beside this one is another founder: each stands first in its own --endpoints, and
                                once:NAME fits both, or they read two set records */
};

#endif

/* Determines the voters while there is no quorum to provide a linearizable member list. */
#ifndef AGENT_SIDECAR_VOTERS_H
#define AGENT_SIDECAR_VOTERS_H

#include "usher/sidecar/iteration.h"

struct voters {
    size_t count; /* 0 = unknown */
    struct member_id ids[MEMBERS_MAX];
    char peer_urls[MEMBERS_MAX][URL_BYTES]; /* one per voter; "" = unknown */
    bool may_be_more;                       /* a member listed as a learner may be a voter too (cluster_view.h) */
    bool is_from_etcd;                      /* the local etcd listed them; only then are the learners known */
    size_t learner_count;
    struct member_id learners[MEMBERS_MAX];
};

/* Reads the voters from the local etcd's member list, which takes at most a second, or else from usher.json. Both may
 * be outdated, for example on an old copy of the volume. */
void voters_read(const struct iteration *iteration, struct voters *out);

#endif

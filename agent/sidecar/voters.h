/* Who has to be a quorum, while no quorum says so. */
#ifndef AGENT_SIDECAR_VOTERS_H
#define AGENT_SIDECAR_VOTERS_H

#include "usher/sidecar/iteration.h"

struct voters {
    size_t count; /* 0 = not known */
    struct member_id ids[MEMBERS_MAX];
    char peer_urls[MEMBERS_MAX][URL_BYTES]; /* one of each; "" = not known */
    bool may_be_more;                       /* beside them there is a learner that may vote (cluster_view.h) */
};

/* In our etcd's own word, which takes a second at most, and while it says none as remembered beside the data. Both may
 * be a volume's of another day. */
void voters_read(const struct turn *turn, struct voters *out);

#endif

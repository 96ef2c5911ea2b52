/* The results of this process's membership changes. agent/join/apply.c writes them; other modules only read. */
#pragma once

#include "usher/core/cluster/ids.h"
#include "usher/util/message.h"

struct apply_history {
    struct member_id added; /* the member that this process added, which SIGTERM may remove again */
    /* It was added as the second voter: the cluster has no quorum, and clients wait, until its etcd runs. */
    bool is_awaited;
    int64_t our_removal_at_ms; /* our last REMOVE of our own entry; -1 = none */
    unsigned attempts;         /* consecutive refusals by etcd, for the backoff */
    /* The number of learners when etcd last refused our ADD for its learner limit; 0 = it did not. */
    size_t learners_refused;
    int64_t learners_refused_at_ms;
    bool is_unhealthy;          /* etcd refused our last ADD because a voter is unavailable */
    struct message unavailable; /* describes the unavailable voters; empty = not checked yet */
    int64_t unavailable_checked_at_ms;
};

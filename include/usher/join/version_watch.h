/* Caches the etcd version that each member last reported, across polls (observe_version.c). */
#ifndef USHER_JOIN_VERSION_WATCH_H
#define USHER_JOIN_VERSION_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "usher/core/cluster/member_list.h"

/* One member of the last list. An unresponsive member is assumed to run the version that it last reported. */
struct reported_version {
    struct member_id member;
    char version[VERSION_BYTES]; /* "" = never reported */
    bool was_asked;              /* it has reported, or was queried directly, outside a poll */
    char answers_at[URL_BYTES];  /* where it responded to that query; "" = it did not */
    int64_t at_ms;               /* when it last reported, or was queried */
};

/* Initially zeroed. */
struct version_watch {
    bool was_warned; /* the warning that the local version is unknown was logged */
    struct cluster_id cluster;
    char downgrade_to[VERSION_BYTES]; /* last reported downgrade target (3.6 and later); "" = none */
    size_t count;
    struct reported_version reported[MEMBERS_MAX];
};

#endif

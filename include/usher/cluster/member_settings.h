/* What a member's etcd reports in addition to its status, for the checks before a join. */
#pragma once

#include "usher/cluster/etcd_flags.h"
#include "usher/cluster/member_list.h"

/* The round-trip times that the member measures to its peers' URLs: network only, without disk latency. Each is an
 * average since the member started, and is too low in the first minutes. Removed members may be included. */
struct member_round_trips {
    size_t count;
    struct {
        struct member_id to;
        int64_t round_trip_ms; /* rounded up */
    } of[MEMBERS_MAX];
};

struct member_settings {
    int64_t quota_bytes; /* 0 = not known */
    struct etcd_flags flags;
    /* The executable's path is that of Bitnami's image, so the image's scripts started it, not our launcher. */
    bool is_bitnami;
    struct member_round_trips round_trips;
};

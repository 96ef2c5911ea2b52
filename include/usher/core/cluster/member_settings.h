/* What a member's own etcd tells of itself to whoever prepares a join, beside its status. */
#ifndef USHER_CORE_MEMBER_SETTINGS_H
#define USHER_CORE_MEMBER_SETTINGS_H

#include "usher/core/cluster/etcd_flags.h"
#include "usher/core/cluster/member_list.h"

/* How far the others are from it, as it measures them itself at their peer URLs: the way alone, no disk. An average
 * since it started; in its first minutes it says less than it is. Those whom it no longer has may be among them. */
struct member_ways {
    size_t count;
    struct {
        struct member_id to;
        int64_t round_trip_ms; /* rounded up */
    } of[MEMBERS_MAX];
};

struct started_how {
    int64_t quota_bytes; /* 0 = not known */
    struct etcd_flags flags;
    bool is_of_bitnami; /* its program is that of bitnami's image, by its path: the image's scripts started it, not our
                           launcher */
    struct member_ways ways;
};

#endif

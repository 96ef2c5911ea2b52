/* A snapshot that lies whole where it belongs: what the set record, /status and `etcd-usher snapshot --output=json`
 * tell of it. Zeroed = none. */
#ifndef USHER_CORE_TAKEN_SNAPSHOT_H
#define USHER_CORE_TAKEN_SNAPSHOT_H

#include "usher/core/cluster/ids.h"

/* An object's name has 1024 bytes at most, a bucket's 63. */
enum { SHA256_TEXT_BYTES = 65, PLACE_TEXT_BYTES = 1152 };

struct taken_snapshot {
    int64_t at_s; /* by the clock of who took it, since 1970; 0 = there is none */
    uint64_t revision, bytes;
    struct cluster_id cluster; /* 0 = not told */
    struct member_id member;   /* whom it was read from */
    char sha256[SHA256_TEXT_BYTES];
    char place[PLACE_TEXT_BYTES];
};

#endif

/* A snapshot that was stored completely, as described in the set record, /status and `etcd-usher snapshot
 * --output=json`. Zeroed = none. */
#pragma once

#include "usher/cluster/ids.h"

/* An S3 object key has at most 1024 bytes, and a bucket name 63. */
enum { SHA256_TEXT_BYTES = 65, LOCATION_TEXT_BYTES = 1152 };

struct taken_snapshot {
    int64_t at_s; /* Unix time, by the clock of the agent that took it; 0 = no snapshot */
    uint64_t revision, bytes;
    struct cluster_id cluster; /* 0 = not reported */
    struct member_id member;   /* the member that it was read from */
    uint64_t server;           /* location_server_id(); 0 = not reported */
    char sha256[SHA256_TEXT_BYTES];
    char location[LOCATION_TEXT_BYTES];
};

/* One member's hash of all its keys at a revision (etcd's HashKV). */
#pragma once

#include <stdint.h>

enum keys_answer {
    KEYS_UNKNOWN = 0, /* no valid response */
    KEYS_HASHED,
    KEYS_NOT_OFFERED, /* the gateway of etcd 3.4, and of 3.5 before 3.5.10, lacks this call, and gRPC is unavailable */
    KEYS_NO_REVISION, /* the revision is compacted, or this member has not reached it */
};

struct key_hash {
    enum keys_answer answer;
    uint32_t hash;
    uint64_t compacted; /* the compact revision: hashes are comparable only if it is equal */
};

/* The result of a mutating etcd call: member add, promote, remove or update, or a leadership transfer. */
#pragma once

#include <stdint.h>

#include "usher/cluster/cluster_view.h"

enum call_outcome {
    /* Sent, but without a usable response, so it may still be applied. Read the state again before the next write
     * (measured: a removal that was abandoned after 2 s was applied in 3 of 3 trials). */
    CALL_UNKNOWN = 0,
    CALL_NOT_SENT, /* the request certainly did not reach etcd */
    CALL_OK,       /* the intended member reported success */
    CALL_REFUSED,  /* etcd rejected the request; see `refusal` */
};

/* etcd's errors. They are identified by message text, because the HTTP status differs between builds. */
enum etcd_refusal {
    REFUSAL_UNKNOWN = 0, /* an unrecognized message */
    REFUSAL_NOT_FOR_LEARNER,
    REFUSAL_TOO_MANY_LEARNERS,
    REFUSAL_ID_EXISTS,
    REFUSAL_PEER_URL_EXISTS,
    REFUSAL_LEARNER_NOT_READY,
    REFUSAL_NOT_A_LEARNER,
    REFUSAL_NOT_ENOUGH_STARTED,
    REFUSAL_UNHEALTHY_CLUSTER,
    REFUSAL_MEMBER_NOT_FOUND,
    REFUSAL_BAD_URLS,
    REFUSAL_NO_LEADER,
    REFUSAL_LEADER_CHANGED,
    REFUSAL_TIMED_OUT, /* a timeout inside etcd: the outcome of a write is CALL_UNKNOWN */
    REFUSAL_STOPPED,
    REFUSAL_NOT_LEADER,
    REFUSAL_BAD_TRANSFEREE,
    REFUSAL_CLUSTER_ID_MISMATCH,
    REFUSAL_USER_EMPTY,
    REFUSAL_BAD_TOKEN,
    REFUSAL_PERMISSION_DENIED,
    REFUSAL_AUTH_FAILED,
    REFUSAL_AUTH_NOT_ENABLED,
    REFUSAL_NO_SPACE,
    REFUSAL_CORRUPT,
    REFUSAL_GATEWAY,     /* the gateway could not reach its own etcd (EKU of the server certificate, dial, TLS) */
    REFUSAL_NO_REVISION, /* the revision is compacted, or is a future revision */
    REFUSAL_CN_GATEWAY,  /* client certificate with a CN while etcd auth is on */
};

struct etcd_answer {
    enum call_outcome outcome;
    enum etcd_refusal refusal;
    struct cluster_id cluster;   /* header of the reply, when there was one */
    struct member_id added;      /* member add: the new ID */
    char message[PROBLEM_BYTES]; /* the error text from etcd or libcurl */
};

/* One member's hash of all its keys at a revision (etcd's HashKV). */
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
    uint64_t newest;    /* the member's revision when it hashed; 0 = unknown */
};

/* etcd's maintenance and authentication requests, and raw requests. */
#pragma once

#include "usher/cluster/alarms.h"
#include "usher/cluster/etcd_answer.h"
#include "usher/util/bounded_text.h"
#include "usher/util/byte_sink.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

/* A member's raw HTTP response. */
struct plain_response {
    long status;              /* HTTP status; 0 = no complete response, and `text` has the error */
    bool is_too_large;        /* that error is the response's size, so a retry would fail too */
    struct bounded_text text; /* the caller releases it with bounded_text_done() */
    /* Optional, for a GET: receives the body of a 200 response in pieces, in place of `text`. False ends the call. */
    bool (*take_piece)(void *self, const char *piece, size_t bytes);
    void *self;
};

struct maintenance_api {
    /* Streams a snapshot, byte for byte what `etcdctl snapshot save` writes. For admin commands only. Aborts after 30 s
     * without data, or on a stop request. Returns true only if the checksum is correct; otherwise sets err, and the
     * received data is not a snapshot. */
    USHER_MUST_CHECK bool (*snapshot)(void *self, const char *address, const struct snapshot_sink *sink,
                                      struct deadline deadline, struct usher_error *err);
    /* Hashes all keys at `revision`. The member applies no writes meanwhile, so never ask a quorum at once. */
    void (*hash_keys)(void *self, const char *address, uint64_t revision, struct deadline deadline,
                      struct key_hash *out);
    /* Makes all members update their count of free pages shortly afterwards. They do that on a write, so this grants a
     * lease without keys that expires by itself. */
    void (*refresh_free_pages)(void *self, const char *address, struct deadline, struct etcd_answer *out);
    /* Defragments the member's database, for admin commands only. The member serves no requests meanwhile. That takes
     * minutes on a large database, and the call returns early on a signal. etcd then continues, as it does after any
     * outcome other than OK or REFUSED. */
    void (*defragment)(void *self, const char *address, struct deadline, struct etcd_answer *out);
    /* Clears one alarm; etcd refuses writes until all are cleared. */
    void (*disarm_alarm)(void *self, const char *address, struct alarm alarm, struct deadline, struct etcd_answer *out);
    /* Checks whether any member has keys in the v2 API. TRI_NO if one responds and has none. TRI_UNKNOWN if that API is
     * disabled (the default), even if v2 data remains. */
    enum tri (*has_v2_keys)(void *self, const char *const *addresses, size_t count, struct deadline deadline);
    /* Sends one request to one member in etcd's own JSON, including a login within `deadline`. A NULL `body` is a
     * GET on the v2 API, which may return the whole store. It may be sent twice, so writes must be idempotent.
     * It cannot change the membership or compact: only requests about keys, leases and users are sent. */
    void (*raw_request)(void *self, const char *address, const char *path, const char *body, struct deadline deadline,
                        struct plain_response *out);
    /* Is etcd's authentication enabled? Sends no credentials. */
    enum tri (*auth_is_enabled)(void *self, const char *address, struct deadline deadline);
    /* Later calls to this address use a token from the etcd there, if that requires one. */
    void (*renew_token)(void *self, const char *address, struct deadline deadline);
};

/* Maintenance calls: snapshot, key hash, compaction and defragmentation. See struct world. */
#pragma once

#include "usher/etcd/etcd_client.h"

/* When to abort a snapshot. `silence_ms`: abort if no data arrives for this long, regardless of the deadline. `is_over`
 * is called a few times a second, and aborts by returning true; it may be NULL. */
struct snapshot_limits {
    struct deadline deadline;
    int64_t silence_ms;
    bool (*is_over)(void *self);
    void *self;
};

USHER_MUST_CHECK bool etcd_client_snapshot(struct etcd_client *client, const char *address,
                                           const struct snapshot_sink *sink, const struct snapshot_limits *limits,
                                           struct usher_error *err);
void etcd_client_hash_keys(struct etcd_client *client, const char *address, uint64_t revision, struct deadline deadline,
                           struct key_hash *out);

enum { SNAPSHOT_SILENCE_MS = 30 * 1000 };

void etcd_client_compact(struct etcd_client *client, const char *address, uint64_t revision, struct deadline deadline,
                         struct etcd_answer *out);
void etcd_client_defragment(struct etcd_client *client, const char *address, struct deadline deadline,
                            struct etcd_answer *out);

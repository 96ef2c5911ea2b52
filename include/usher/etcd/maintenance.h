/* What a person's orders ask of one member: all that it holds, and a hash of it. As in struct world. */
#ifndef USHER_ETCD_MAINTENANCE_H
#define USHER_ETCD_MAINTENANCE_H

#include "usher/etcd/etcd_client.h"

/* `silence_ms`: it ends when nothing came for so long, whatever the deadline is. `is_over`, asked a few times a second,
 * ends it as well; NULL = nobody does. */
struct snapshot_limits {
    struct deadline deadline;
    int64_t silence_ms;
    bool (*is_over)(void *self);
    void *self;
};

USHER_MUST_CHECK bool etcd_client_snapshot(struct etcd_client *client, const char *address,
                                           const struct snapshot_taker *taker, const struct snapshot_limits *limits,
                                           struct usher_error *err);
void etcd_client_hash_keys(struct etcd_client *client, const char *address, uint64_t revision, struct deadline deadline,
                           struct key_hash *out);

enum { SNAPSHOT_SILENCE_MS = 30 * 1000 };

#endif

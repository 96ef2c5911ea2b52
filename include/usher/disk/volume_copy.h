/* The database on a volume as a snapshot: what `etcdctl snapshot save` would write, made without any etcd. */
#ifndef USHER_DISK_VOLUME_COPY_H
#define USHER_DISK_VOLUME_COPY_H

#include <stddef.h>
#include <stdint.h>

#include "usher/util/deadline.h"
#include "usher/util/error.h"

struct volume_taker {
    void *self;
    /* The next piece; `left_bytes` of the database are still to come. The last piece is the SHA-256 of all before it.
     * False ends it, and err says why. */
    bool (*take)(void *self, const void *piece, size_t bytes, uint64_t left_bytes, struct usher_error *err);
};

/* An etcd may run on it, as long as it writes nothing: without a quorum it does not. False, and no checksum was given:
 * the database is damaged, or was written to. */
USHER_MUST_CHECK bool volume_copy(const char *data_dir, const struct volume_taker *taker, struct deadline deadline,
                                  struct usher_error *err);

#endif

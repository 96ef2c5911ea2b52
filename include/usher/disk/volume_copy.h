/* Copies the database on a volume into the format of `etcdctl snapshot save`, without a running etcd. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "usher/util/deadline.h"
#include "usher/util/error.h"

struct volume_sink {
    void *self;
    /* Receives the next chunk; `left_bytes` of the database remain. The last chunk is the SHA-256 of all earlier ones.
     * To abort, set err and return false. */
    bool (*take)(void *self, const void *chunk, size_t bytes, uint64_t left_bytes, struct usher_error *err);
};

/* etcd may be running on the volume as long as it does not write, which is the case without a quorum. Returns false,
 * without delivering the checksum, if the database is corrupt or changed during the copy. */
USHER_MUST_CHECK bool volume_copy(const char *data_dir, const struct volume_sink *sink, struct deadline deadline,
                                  struct usher_error *err);

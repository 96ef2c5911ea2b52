/* Receivers of a stream that is too large for memory. A piece is valid only during the call. To abort the stream,
 * `take` sets err and returns false. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "usher/util/error.h"

struct byte_sink {
    void *self;
    bool (*take)(void *self, const void *piece, size_t bytes, struct usher_error *err);
};

/* Receives a snapshot, from etcd or from a volume. `left_bytes` of the database will follow the piece, so that the
 * receiver can check its free space early. The stream ends with the SHA-256 of the database. */
struct snapshot_sink {
    void *self;
    bool (*take)(void *self, const void *piece, size_t bytes, uint64_t left_bytes, struct usher_error *err);
};

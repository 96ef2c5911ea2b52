/* Extracts the database from a stream that may be compressed (gzip, zlib) or a zip archive. Any other stream that is
 * not a known foreign format passes through unchanged. Memory is constant, and the input is read once, in order. */
#pragma once

#include "usher/store/store.h"

struct unpack;

struct unpack_sink {
    bool (*take)(void *self, const void *piece, size_t bytes, struct usher_error *err);
    void *self;
};

/* Returns NULL if out of memory. `label` names the source in messages; it and `limits` are borrowed. */
struct unpack *unpack_new(const char *label, const struct store_limits *limits, struct unpack_sink sink);
USHER_MUST_CHECK bool unpack_add(struct unpack *unpack, const void *piece, size_t bytes, struct usher_error *err);
/* Ends the input. False if the container is incomplete or holds no database. */
USHER_MUST_CHECK bool unpack_end(struct unpack *unpack, struct usher_error *err);
/* Why the input was rejected; REASON_UNKNOWN if it was not, or if the sink or the limits caused the failure. */
enum reason unpack_failure(const struct unpack *unpack);
void unpack_free(struct unpack *unpack); /* NULL is allowed */

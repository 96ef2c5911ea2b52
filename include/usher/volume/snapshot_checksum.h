/* Verifies and renews an etcd snapshot's checksum. The last 32 bytes are the SHA-256 of all bytes before them. */
#pragma once

#include <openssl/evp.h>

#include "usher/util/error.h"

enum { SNAPSHOT_CHECKSUM_BYTES = 32 };

struct snapshot_checksum {
    EVP_MD_CTX *sum; /* covers everything except `last` */
    unsigned char last[SNAPSHOT_CHECKSUM_BYTES];
    size_t last_bytes;
    uint64_t bytes; /* total added */
};

/* Call snapshot_checksum_done() afterwards, even on failure. That function also accepts a zeroed struct. */
USHER_MUST_CHECK bool snapshot_checksum_init(struct snapshot_checksum *sum, struct usher_error *err);
USHER_MUST_CHECK bool snapshot_checksum_add(struct snapshot_checksum *sum, const void *chunk, size_t bytes,
                                            struct usher_error *err);
/* Call once, after the last chunk. Returns true if the checksum matches. */
USHER_MUST_CHECK bool snapshot_checksum_matches(struct snapshot_checksum *sum);
void snapshot_checksum_done(struct snapshot_checksum *sum);

/* Rewrites the checksum of a snapshot whose database was changed, and syncs the file. `fd` is open for reading and
 * writing. */
USHER_MUST_CHECK bool snapshot_checksum_renew(int fd, struct usher_error *err);

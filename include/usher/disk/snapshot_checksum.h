/* Verifies an etcd snapshot's checksum incrementally. The last 32 bytes are the SHA-256 of all bytes before them. */
#ifndef USHER_DISK_SNAPSHOT_CHECKSUM_H
#define USHER_DISK_SNAPSHOT_CHECKSUM_H

#include <openssl/evp.h>

#include "usher/util/error.h"

enum { TRAILING_SUM_BYTES = 32 };

struct trailing_sum {
    EVP_MD_CTX *sum; /* covers everything except `last` */
    unsigned char last[TRAILING_SUM_BYTES];
    size_t last_bytes;
    uint64_t bytes; /* total added */
};

/* Call trailing_sum_done() afterwards, even on failure. That function also accepts a zeroed struct. */
USHER_MUST_CHECK bool trailing_sum_init(struct trailing_sum *sum, struct usher_error *err);
USHER_MUST_CHECK bool trailing_sum_add(struct trailing_sum *sum, const void *piece, size_t bytes,
                                       struct usher_error *err);
/* Call once, after the last chunk. Returns true if the checksum matches. */
USHER_MUST_CHECK bool trailing_sum_is_right(struct trailing_sum *sum);
void trailing_sum_done(struct trailing_sum *sum);

#endif

/* What a snapshot of etcd ends with: the last 32 bytes are the SHA-256 of all before them. Pieces of any size. */
#ifndef USHER_DISK_SNAPSHOT_CHECKSUM_H
#define USHER_DISK_SNAPSHOT_CHECKSUM_H

#include <openssl/evp.h>

#include "usher/util/error.h"

enum { TRAILING_SUM_BYTES = 32 };

struct trailing_sum {
    EVP_MD_CTX *sum; /* of all but the last bytes */
    unsigned char last[TRAILING_SUM_BYTES];
    size_t last_bytes;
    uint64_t bytes; /* in all */
};

/* Give it back with trailing_sum_done() either way; a zeroed one may be given back, too. */
USHER_MUST_CHECK bool trailing_sum_init(struct trailing_sum *sum, struct usher_error *err);
USHER_MUST_CHECK bool trailing_sum_add(struct trailing_sum *sum, const void *piece, size_t bytes,
                                       struct usher_error *err);
/* Nothing more comes: are the last bytes what they should be? */
USHER_MUST_CHECK bool trailing_sum_is_right(struct trailing_sum *sum);
void trailing_sum_done(struct trailing_sum *sum);

#endif

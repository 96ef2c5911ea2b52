/* Distinguishes a bare database (a copy of member/snap/db, which never had a checksum) from a snapshot that lost its
 * checksum in transit. */
#ifndef USHER_STORE_BARE_DATABASE_H
#define USHER_STORE_BARE_DATABASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { BARE_META_BYTES = 80, BARE_TAIL_BYTES = 32 };

/* Starts zeroed. */
struct bare_database {
    uint64_t bytes;
    unsigned char metas[2][BARE_META_BYTES]; /* the start of bbolt's two meta pages */
    unsigned char tail[BARE_TAIL_BYTES];     /* what follows the last page in use */
};

/* Observes the next piece of the file. */
void bare_database_add(struct bare_database *file, const void *piece, size_t bytes);
/* After the last piece, returns true for a bbolt file that has only complete pages, contains every page in use, and did
 * not come from etcd's Snapshot call. */
bool bare_database_detected(const struct bare_database *file);

#endif

/* What bounds the memory of `etcd-usher import-v2`: values go to a temporary file, names are packed, and the rest is
 * checked against the memory limit before anything is written to etcd. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "usher/util/error.h"

/* --- Memory budget --- */
/* The memory that one list (keys, progress records or nodes) accounts for at the peak of a pass. The estimate for a key
 * includes its progress record, and vice versa, so each list is checked separately. Starts zeroed. */
struct import_usage {
    uint64_t entries, name_bytes;
    uint64_t largest_value_bytes;
    uint64_t file_bytes; /* of temporary files that are in memory */
};

void import_usage_add(struct import_usage *usage, size_t name_bytes, size_t value_bytes);
/* The lowest known limit (memory_limit.h). Logs a warning if the cgroup's limit cannot be read. */
uint64_t import_memory_limit(const char *root);
/* False, with exit REFUSED, if the usage does not fit into `limit_bytes` (memory_limit.h). */
USHER_MUST_CHECK bool import_usage_fits(const struct import_usage *usage, uint64_t limit_bytes,
                                        struct usher_error *err);
/* The largest node that can be parsed, even if it is not imported. */
size_t import_largest_node_bytes(uint64_t limit_bytes);

/* --- Arena for key names --- */
/* An arena without a header per name. Starts zeroed. */
struct import_arena {
    struct import_block *last;
};

/* Valid until import_arena_done(), and not aligned. NULL without memory. */
char *import_arena_allocate(struct import_arena *arena, size_t bytes);
void import_arena_done(struct import_arena *arena);

/* --- Temporary files --- */
/* A file without a name, so it disappears with the process. It is in the first of $TMPDIR, /var/tmp, /tmp and
 * $USHER_DATA_DIR that is writable and on a disk; if none is, it is in memory. Starts zeroed. */
struct import_spool {
    bool is_open;
    int fd;
    const char *directory; /* NULL = in memory */
    uint64_t bytes, synced_bytes;
};

/* Does nothing if it is open. */
USHER_MUST_CHECK bool import_spool_open(struct import_spool *spool, struct usher_error *err);
/* Appends at spool->bytes, opening the file if needed. Refuses to leave less than ATOMIC_FILE_SPARE_BYTES free. */
USHER_MUST_CHECK bool import_spool_add(struct import_spool *spool, const char *data, size_t bytes,
                                       struct usher_error *err);
/* For a file that another process writes: updates spool->bytes, and checks the free space in the same way. */
USHER_MUST_CHECK bool import_spool_refresh(struct import_spool *spool, struct usher_error *err);
/* Returns a copy of that range, to be freed, or NULL with err set. */
char *import_spool_read(const struct import_spool *spool, uint64_t offset, size_t bytes, struct usher_error *err);
uint64_t import_spool_memory_bytes(const struct import_spool *spool); /* 0 on a disk */
void import_spool_done(struct import_spool *spool);

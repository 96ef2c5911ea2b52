/* Sorts any number of fixed-size items in constant memory: sorted runs go to a temporary file, and are then merged. */
#pragma once

#include "work_file.h"

enum { SORT_MEMORY_BYTES = 4 * 1024 * 1024, SORT_RUNS_MAX = 16 * 1024, SORT_ITEM_BYTES_MAX = 64 };

/* A zeroed struct is closed. */
struct disk_sort {
    struct work_file file;
    int (*compare)(const void *a, const void *b);
    size_t item_bytes, filled_bytes, share_bytes, run_count;
    struct sort_run {
        uint64_t at, end;     /* its unread part of the file */
        uint8_t *share;       /* its part of `memory` */
        size_t next, fetched; /* offsets in `share` */
    } runs[SORT_RUNS_MAX];    /* while merging: a heap, ordered by each run's next item */
    _Alignas(uint64_t) uint8_t memory[SORT_MEMORY_BYTES];
};

/* The temporary file is created in the directory of `path`. Always call disk_sort_close() afterwards. */
USHER_MUST_CHECK bool disk_sort_open(struct disk_sort *sort, const char *path, size_t item_bytes,
                                     int (*compare)(const void *a, const void *b), struct usher_error *err);
USHER_MUST_CHECK bool disk_sort_add(struct disk_sort *sort, const void *item, struct usher_error *err);
/* Call once, after the last disk_sort_add(). */
USHER_MUST_CHECK bool disk_sort_finish(struct disk_sort *sort, struct usher_error *err);
/* The smallest remaining item, valid until disk_sort_pop(); NULL = none. */
const void *disk_sort_peek(const struct disk_sort *sort);
/* Removes that item, which must exist. */
USHER_MUST_CHECK bool disk_sort_pop(struct disk_sort *sort, struct usher_error *err);
void disk_sort_close(struct disk_sort *sort);

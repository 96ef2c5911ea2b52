/* Reads a cluster's history from a backup: its snapshots, and the segments of its continuous backup. The store's
 * location may also be a single snapshot, whose history then ends with that snapshot. */
#pragma once

#include "usher/disk/change.h"
#include "usher/store/store.h"

struct timeline_request {
    struct store *store;
    const struct store_limits *limits;
    struct history_target target;
    struct cluster_id cluster; /* chooses between clusters that both have the target; 0 = unknown */
};

struct timeline_result {
    uint64_t revision;           /* that the target stands for */
    int64_t time_ms;             /* when that revision was received; 0 = unknown */
    struct cluster_id cluster;   /* 0 = unknown */
    char base[STORE_TEXT_BYTES]; /* the location of the snapshot that was read */
    size_t segment_count;        /* of the segments that were read */
    bool is_folded;              /* false: the file is the base, unchanged, with its history */
};

/* Writes a verified standard snapshot whose newest revision is the target, or leaves `path` unchanged. Fails if the
 * backup does not reach the target; err then names the ranges that it does reach. Never passes over a gap. */
USHER_MUST_CHECK bool timeline_fetch(const struct timeline_request *request, const char *path,
                                     struct timeline_result *out, struct usher_error *err);

/* Delivers the changes from the revision `first` (0 = the oldest that the backup has without a gap) to the target, each
 * once. Sets *out_first to the first revision that it covered. Temporary files are created in `directory`. */
USHER_MUST_CHECK bool timeline_replay(const struct timeline_request *request, uint64_t first, const char *directory,
                                      const struct change_sink *sink, uint64_t *out_first, struct usher_error *err);

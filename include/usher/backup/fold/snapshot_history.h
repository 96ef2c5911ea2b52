/* The history in a standard snapshot file, and the fold: a snapshot and later changes go in, and a standard snapshot of
 * one revision comes out. No etcd runs for either. Memory does not grow with the number of keys. */
#pragma once

#include "usher/volume/change.h"

struct snapshot_history {
    uint64_t revision;  /* the newest */
    uint64_t compacted; /* the oldest revision whose keys are known; 0 = never compacted */
};

/* Polled several times a second during a long call. To abort, it sets err and returns true. */
struct history_cancel {
    void *self;
    bool (*is_over)(void *self, struct usher_error *err); /* NULL = never */
};

USHER_MUST_CHECK bool snapshot_history_read(const char *path, struct snapshot_history *out, struct usher_error *err);

/* Delivers the snapshot's leases, and then its records of the revisions `first` to `last`. Up to the compacted
 * revision they are incomplete: the last put of each key that existed then remains, and possibly older records and
 * deletes. Applied in order, they give the keys of that revision. */
USHER_MUST_CHECK bool snapshot_history_replay(const char *path, uint64_t first, uint64_t last,
                                              const struct change_sink *sink, struct usher_error *err);

/* The TTL of a lease that a key uses at the target, but that had ended before the backup recorded it. Its owner has
 * given it up, so a long TTL would keep a stale lock. This is the default of etcd's client sessions. */
enum { FOLD_UNKNOWN_TTL_S = 60 };

struct fold_request {
    const char *base_path;             /* a verified standard snapshot */
    const struct change_source *later; /* the revisions after the base's; NULL = none */
    uint64_t revision;                 /* the target: from the base's compacted revision to the last of `later` */
    const char *out_path;              /* may equal base_path. Temporary files are created in its directory */
    struct history_cancel cancel;
    uint64_t *out_unknown_ttls; /* the number of leases that got FOLD_UNKNOWN_TTL_S; may be NULL */
};

/* Writes a verified standard snapshot that is compacted at the target: one put for each key that existed then. Users
 * and roles are the base's. The leases are the base's and those that the keys use, each with its full TTL. The same
 * input always gives the same file.
 *
 * `out_path` is replaced atomically, or left unchanged. Fails if the changes do not continue the base's keys. `later`
 * is replayed once, or twice if a copy of it would take over a quarter of the free space. */
USHER_MUST_CHECK bool snapshot_fold(const struct fold_request *request, struct usher_error *err);

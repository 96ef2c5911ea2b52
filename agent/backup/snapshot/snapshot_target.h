/* Where `etcd-usher snapshot` writes: a file, standard output, or a backup location. The database is verified as it
 * passes. Its trailing checksum is held back until snapshot_target_commit(), so not even a reader of standard output
 * gets a rejected snapshot that looks complete. */
#pragma once

#include "backup/format/bolt_stream.h"
#include "usher/backup/store/store.h"
#include "usher/util/atomic_file.h"

enum snapshot_target_kind { TO_UNKNOWN = 0, TO_OUTPUT, TO_FILE, TO_STORE };

struct snapshot_target {
    enum snapshot_target_kind kind;
    const char *path; /* borrowed */
    struct atomic_file file;
    struct store *store;
    struct store_limits limits; /* the caller sets these two before the first piece */
    struct snapshot_name name;
    unsigned name_count; /* names that other snapshots had taken */
    struct bolt_stream *check;
    uint64_t bytes, database_bytes; /* received; announced, without the checksum */
    unsigned char sum[STORE_SUM_BYTES];
    bool has_write_failed; /* in this attempt: the backup location is at fault, and not the member */
    bool shows_progress;
    int64_t shown_at_ms;
};

/* Release it with snapshot_target_close(), whatever the result. */
USHER_MUST_CHECK bool snapshot_target_open(struct snapshot_target *target, const char *path,
                                           const struct settings *settings, struct usher_error *err);
/* Discards what was not kept. */
void snapshot_target_close(struct snapshot_target *target);

/* The `take` of a struct snapshot_sink. */
bool snapshot_target_take(void *self, const void *piece, size_t bytes, uint64_t left_bytes, struct usher_error *err);
/* Call once after the last piece. As bolt_stream_end(). */
USHER_MUST_CHECK enum data_health snapshot_target_verify(struct snapshot_target *target, struct usher_error *err);
/* Writes the checksum, and makes the snapshot visible under its name. */
USHER_MUST_CHECK bool snapshot_target_commit(struct snapshot_target *target, struct usher_error *err);

/* Discards what was written, for another attempt. False if that is impossible, as on standard output. */
USHER_MUST_CHECK bool snapshot_target_restart(struct snapshot_target *target);
/* After a failed write: if the name was taken or the upload must restart, restarts under a later name; true if so. */
bool snapshot_target_rename(struct snapshot_target *target);
void snapshot_target_clear_progress(const struct snapshot_target *target);

/* Is it a folder of snapshots, in which the new one will count as the newest backup? */
bool snapshot_target_is_series(const struct snapshot_target *target);
/* Returns the target's name for messages: the file, the object, or "standard output". */
const char *snapshot_target_text(const struct snapshot_target *target);

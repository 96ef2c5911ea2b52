/* An open snapshot location: an S3 prefix or a directory.
 *
 * A write is atomic, does not replace an existing snapshot, and succeeds only if the store acknowledged it. A read
 * accepts an etcd snapshot or a bare member/snap/db, either of them plain, gzip or zip, and perhaps encrypted with age.
 * It verifies the checksum and the database's structure. Transient S3 errors are retried with back-off. Every call
 * fails at its deadline, after STORE_SILENCE_MS without progress (retried once for S3), or when `is_over` cancels it.
 * Not thread-safe. */
#pragma once

#include <stdio.h>

#include "usher/backup/rules/snapshot_series.h"
#include "usher/backup/store/location.h"
#include "usher/reasons/reason.h"
#include "usher/settings/settings.h"
#include "usher/util/deadline.h"

enum { STORE_SILENCE_MS = 60 * 1000, STORE_SUM_BYTES = 32 };

struct store; /* opaque; supports one transfer at a time */

struct store_limits {
    struct deadline deadline;
    /* Cancellation callback, polled a few times per second; true aborts the call. May be NULL. */
    bool (*is_over)(void *self);
    void *self;
    int64_t silence_ms; /* idle timeout; 0 = STORE_SILENCE_MS */
    /* Called whenever the store has accepted or returned data. May be NULL. */
    void (*on_progress)(void *progress_self);
    void *progress_self;
};

/* Calls limits->on_progress, if that is set. */
void store_note_progress(const struct store_limits *limits);

/* Opens the location `text`. This validates its syntax and checks that credentials are configured, but does not access
 * the location. Only `s3`, `encoding` and `history.cluster` of `settings` are used. Secrets come from `environment` (a
 * NULL-terminated KEY=VALUE array) or the file that it names: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY,
 * AWS_SESSION_TOKEN, AWS_SHARED_CREDENTIALS_FILE, or a mounted Secret. They are read once, so open a store for each
 * use. Without static credentials, the first request obtains temporary ones for the pod's identity, and later requests
 * renew them. A metadata service is contacted only if settings->s3.identity selects it. Release the store with
 * store_close(). */
USHER_MUST_CHECK bool store_open(const char *text, const struct settings *settings, char *const environment[],
                                 struct store **out_store, struct usher_error *err);
/* Like store_open() with this process's environment, but also accepts the path of an existing file or directory. */
USHER_MUST_CHECK bool store_open_argument(const char *argument, const struct settings *settings,
                                          struct store **out_store, struct usher_error *err);
void store_close(struct store *store); /* erases the secrets from memory; accepts NULL */
const struct store_location *store_location(const struct store *store);

/* The free space that a directory needs for its next snapshot, if the last one has `bytes`. It allows for growth. */
uint64_t store_space_for_snapshot(uint64_t bytes);

/* --- writing ------------------------------------------------------------------------------------------------------ */
/* How snapshots will be stored: by the settings in a folder, and by its name for a single snapshot. Fails with a usage
 * error if that name contradicts --snapshot-recipients. */
USHER_MUST_CHECK bool store_choose_encoding(const struct store *store, enum snapshot_encoding *out,
                                            struct usher_error *err);
/* Starts writing a snapshot of exactly `bytes` bytes, before any compression. The file name is generated from
 * `name`, whose cluster and time must be set, unless the location names a single snapshot. An existing snapshot of that
 * name is preserved, and the write fails, at the latest in store_write_commit(). */
USHER_MUST_CHECK bool store_write_begin(struct store *store, const struct snapshot_name *name, uint64_t bytes,
                                        const struct store_limits *limits, struct usher_error *err);
/* Appends data. Blocks until the data has been written, sent or buffered, so the caller may reuse `data`. */
USHER_MUST_CHECK bool store_write_add(struct store *store, const void *data, size_t bytes, struct usher_error *err);
/* Makes the snapshot visible to readers. Call it after all data has been added and its checksum has been verified. */
USHER_MUST_CHECK bool store_write_commit(struct store *store, struct usher_error *err);
/* After a failed write, returns true if the caller should write the snapshot again from its first byte, with a later
 * time in its name. That is the case if the name was taken, if the server needs another kind of upload, or if a
 * streamed upload failed transiently; in the last case this call sleeps for the back-off. Call it once per failure. */
bool store_write_may_restart(struct store *store);
/* Ends a write, and discards any uncommitted data. Call it after every store_write_begin(), even one that failed. */
void store_write_end(struct store *store);
/* Returns the location of the snapshot that is being written or was written last, such as
 * "s3://BUCKET/PREFIX/etcd-...db". Before the first write, returns the store's own location. */
const char *store_written(const struct store *store);
uint64_t store_written_bytes(const struct store *store); /* its size as stored, so possibly compressed */

struct store_deletions {
    uint64_t snapshots, other_files; /* other files: segments and markers */
};
/* Returns what store_prune() has deleted since the store was opened, also before a failure. */
struct store_deletions store_deleted(const struct store *store);
/* Deletes only the snapshots that snapshot_retention_decide() selects, their markers, and the segments of their
 * clusters that end before snapshot_retention_oldest_kept(). A file that cannot be deleted is skipped, and makes
 * the call fail at its end. A failed listing, or a server that is out of order, ends it at once. In a
 * bucket it does nothing without `keep_for_s`. */
USHER_MUST_CHECK bool store_prune(struct store *store, const struct snapshot_retention *retention,
                                  const struct store_limits *limits, struct usher_error *err);

/* --- reading ------------------------------------------------------------------------------------------------------ */
/* If `key_file` (--decryption-key) is "-", reads standard input up to the end of the first line with a private key,
 * once per process. Call it before anything else reads standard input. Any other key file is read when it is needed. */
USHER_MUST_CHECK bool store_read_key_input(const char *key_file, const struct store_limits *limits,
                                           struct usher_error *err);
/* Names the caller's own cluster (0 = none), whose history is read unless --from-cluster names another. The record adds
 * the restores that the location has no marker of. It is not kept. */
void store_set_own_cluster(struct store *store, struct cluster_id cluster, const struct set_record *record);
/* Finds the snapshot that the location names, or else the newest one of the history that lineage_choose() selects.
 * Also fails if there is no snapshot or the choice is ambiguous; err says which. */
USHER_MUST_CHECK bool store_find_newest(struct store *store, const struct store_limits *limits,
                                        char out_text[STORE_TEXT_BYTES], struct usher_error *err);
/* Saves the snapshot that store_find_newest() would select. `path` becomes a verified standard snapshot (the database
 * followed by its SHA-256), whatever the source's format, or is left unchanged. Fails rather than leave less than
 * ATOMIC_FILE_SPARE_BYTES free on the volume. With `path` NULL, it only verifies the snapshot. */
USHER_MUST_CHECK bool store_fetch(struct store *store, const struct store_limits *limits, const char *path,
                                  struct usher_error *err);
const char *store_fetched(const struct store *store); /* the location that the last store_fetch() read */

struct store_result {
    enum reason reason;        /* one of reason_store.h; on success REASON_STORE_VERIFIED or REASON_STORE_UNVERIFIED */
    bool is_partial;           /* store_list() failed after it had seen some files */
    struct cluster_id cluster; /* whose backup does not reach the target, if that is the reason; 0 = unknown */
    /* On success only: */
    uint64_t bytes; /* of the standard snapshot */
    unsigned char sum[STORE_SUM_BYTES];
    bool is_bare; /* the source was a database without a checksum */
};

/* The result of the last store_fetch(), or the reason why the last store_find_newest() or store_list() failed. */
const struct store_result *store_result(const struct store *store);
/* True if the last read or listing failed because the server did not respond, or was out of order. */
bool store_is_unavailable(const struct store *store);
/* Like store_fetch(), but reads `fd` (a pipe or a file, which stays open) to its end. `label` names it in messages, and
 * `key_file` is --decryption-key. Sets *out_result even on failure. Unless `data_dir` is NULL, requires enough free
 * space for a restore there. */
USHER_MUST_CHECK bool store_receive(int fd, const char *label, const char *key_file, const struct store_limits *limits,
                                    const char *path, const char *data_dir, struct store_result *out_result,
                                    struct usher_error *err);

/* --- listing ------------------------------------------------------------------------------------------------------ */
enum { STORE_LIST_MAX = 10 * 1000 };

struct store_entry {
    const char *location; /* as store_open() accepts it; part of the array's allocation */
    /* name.time always matches time_s; revision and cluster are 0 (unknown) unless has_our_name. */
    struct snapshot_name name;
    bool has_our_name; /* false: any other file or object, which need not be a snapshot at all */
    bool is_copy;      /* its cluster is a copy (rules/lineage.h) */
    int64_t time_s;    /* Unix time: from our name, else the modification time; 0 = unknown */
    uint64_t bytes;    /* as stored, so possibly compressed */
};

/* Lists the files or objects directly in the location, oldest first, or the single one that it names. An empty folder
 * gives 0 entries. Of a folder with more than STORE_LIST_MAX, that many are returned: the newest, and the one with the
 * highest revision. The caller releases everything with one free(*out_entries). An incomplete listing is an error. */
USHER_MUST_CHECK bool store_list(struct store *store, const struct store_limits *limits,
                                 struct store_entry **out_entries, size_t *out_count, struct usher_error *err);
/* The clusters that store_list() has found (rules/lineage.h), until the next call on the store. It may be NULL if the
 * location has no markers. */
const struct lineage *store_listed_lineage(const struct store *store);

/* The result of reading a snapshot, as the one JSON line of `snapshot --check`, `snapshot --list` and `receive`. */
enum { STORE_SUM_TEXT_BYTES = 2 * STORE_SUM_BYTES + 1 };

/* Writes the checksum in hexadecimal, and returns `out`. */
const char *store_sum_text(const unsigned char sum[STORE_SUM_BYTES], char out[STORE_SUM_TEXT_BYTES]);

/* Prints {"ok", "place", "bytes", "sha256", "reason", "bare_database"}, and "space_warning" unless that is NULL,
 * and "restorable_revision" unless that is 0. Returns false if the line cannot be written. */
USHER_MUST_CHECK bool store_print_result(FILE *to, const char *location, const struct store_result *result,
                                         const char *space_warning, uint64_t restorable_revision,
                                         struct usher_error *err);
/* Prints {"ok", "place", "reason", "message"}. Best effort: the exit code reports the failure too. */
void store_print_failure(FILE *to, const char *location, enum reason reason, const char *message);

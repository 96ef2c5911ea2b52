/* An open snapshot location: an S3 prefix or a directory.
 *
 * A write is atomic, does not replace an existing snapshot, and succeeds only if the store acknowledged it. A read
 * accepts an etcd snapshot or a bare member/snap/db, either of them plain, gzip or zip, and verifies the checksum and
 * the database's structure. Transient S3 errors are retried with back-off. Every call ends at its deadline, after
 * STORE_SILENCE_MS of silence (retried once for S3), or when `is_over` says so. Not thread-safe. */
#ifndef USHER_STORE_STORE_H
#define USHER_STORE_STORE_H

#include "usher/core/operate/snapshot_retention.h"
#include "usher/core/reasons/reason.h"
#include "usher/settings/settings.h"
#include "usher/store/location.h"
#include "usher/util/deadline.h"

enum { STORE_SILENCE_MS = 60 * 1000, STORE_SUM_BYTES = 32 };

struct store; /* one transfer at a time */

struct store_limits {
    struct deadline deadline;
    bool (*is_over)(void *self); /* asked a few times a second: does somebody want an end? NULL = nobody does */
    void *self;
    int64_t silence_ms; /* 0 = STORE_SILENCE_MS */
};

/* Nothing is asked of the place yet; that it can be meant, and that its credentials are there, is looked at. Of
 * `settings` the s3_ fields count; the secrets come from `environment` (a NULL-terminated KEY=VALUE array) or the file
 * that it names: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN, AWS_SHARED_CREDENTIALS_FILE, or a mounted
 * Secret. They are read once, so open a store for each use. Without those, the first request obtains temporary
 * credentials for the pod's identity, and later ones renew them. A metadata service is contacted only if
 * settings->s3.identity selects it. */
USHER_MUST_CHECK bool store_open(const char *text, const struct settings *settings, char *const environment[],
                                 struct store **out_store, struct usher_error *err);
void store_close(struct store *store); /* cleanses the secrets; NULL is fine */
const struct store_place *store_place(const struct store *store);

/* --- a new snapshot
 * ----------------------------------------------------------------------------------------------------------------------
 */
/* `bytes`: of the whole of it, known before (the place is told). It gets the name that `name` makes, or the one that
 * the place names; where that exists already it stays, and this fails, at the latest when it is kept. The name's
 * cluster and time are known. */
USHER_MUST_CHECK bool store_write_begin(struct store *store, const struct snapshot_name *name, uint64_t bytes,
                                        const struct store_limits *limits, struct usher_error *err);
/* Returns when the place has taken it, or this process holds it: a few KB at most. */
USHER_MUST_CHECK bool store_write_add(struct store *store, const void *data, size_t bytes, struct usher_error *err);
/* All has come, and its checksum is right: from now on it is there. Until then nobody sees anything of it. */
USHER_MUST_CHECK bool store_write_keep(struct store *store, struct usher_error *err);
/* After a failed write: is it worth writing the snapshot again from its first byte, with a later time in its name? That
 * is so if the name was taken, if the server needs another kind of upload, or if a streamed upload failed transiently;
 * then this call sleeps for the back-off. Ask once per failure. */
bool store_write_may_restart(struct store *store);
/* Ends each write that was begun, also one that failed: what was not kept is gone. */
void store_write_drop(struct store *store);
/* The name of the snapshot that is written, or was written last: "s3://BUCKET/PREFIX/etcd-...db"; before, the place's
 * own. */
const char *store_written(const struct store *store);
/* In a directory, deletes the snapshots that snapshot_retention_decide() selects, and no other file. Does nothing in a
 * bucket. */
USHER_MUST_CHECK bool store_tidy(struct store *store, const struct snapshot_retention *retention,
                                 struct usher_error *err);

/* --- an old one
 * --------------------------------------------------------------------------------------------------------------------------
 */
/* The newest in the place by its name, or the one that the place names. False also when there is none, or nobody can
 * tell whose is wanted: err says which. */
USHER_MUST_CHECK bool store_find_newest(struct store *store, const struct store_limits *limits,
                                        char out_text[STORE_TEXT_BYTES], struct usher_error *err);
/* Saves that snapshot. `path` becomes a verified standard snapshot (the database followed by its SHA-256), whatever the
 * source's format, or stays as it was. Fails rather than leave less than WHOLE_FILE_SPARE_BYTES free on the volume.
 * store_fetched() names the source. */
USHER_MUST_CHECK bool store_fetch(struct store *store, const struct store_limits *limits, const char *path,
                                  struct usher_error *err);
/* Verifies that snapshot without saving it. Gives the size and the checksum of the file that store_fetch() would write.
 */
USHER_MUST_CHECK bool store_check(struct store *store, const struct store_limits *limits, uint64_t *out_bytes,
                                  unsigned char out_sum[STORE_SUM_BYTES], struct usher_error *err);
const char *store_fetched(const struct store *store);

struct store_result {
    enum reason reason; /* one of reason_store.h; on success REASON_STORE_VERIFIED or REASON_STORE_UNVERIFIED */
    /* On success only: */
    uint64_t bytes; /* of the standard snapshot */
    unsigned char sum[STORE_SUM_BYTES];
    bool is_bare; /* the source was a database without a checksum */
};

/* The result of the last store_fetch() or store_check(), or the reason why the last store_find_newest() or store_list()
 * failed. */
const struct store_result *store_result(const struct store *store);
/* Like store_fetch(), but reads `fd` (a pipe or a file, which stays open) to its end. `label` names the source in
 * messages. */
USHER_MUST_CHECK bool store_fetch_fd(int fd, const char *label, const struct store_limits *limits, const char *path,
                                     struct usher_error *err);
/* The same, with the result, which is set on failure too. Unless `data_dir` is NULL, it also requires the space to
 * restore there. */
USHER_MUST_CHECK bool store_receive(int fd, const char *label, const struct store_limits *limits, const char *path,
                                    const char *data_dir, struct store_result *out_result, struct usher_error *err);

/* --- listing
 * -----------------------------------------------------------------------------------------------------------------------------
 */
enum { STORE_LIST_MAX = 10 * 1000 };

struct store_entry {
    const char *location; /* as store_open() accepts it; part of the array's allocation */
    struct snapshot_name
        name;          /* name.time is always time_s; revision and cluster are 0 (unknown) unless has_our_name */
    bool has_our_name; /* false: any other file or object, which need not be a snapshot at all */
    int64_t time_s;    /* Unix time: from our name, else the modification time; 0 = unknown */
    uint64_t bytes;    /* as stored, so possibly compressed */
};

/* Lists the files or objects directly in the location, oldest first, or the single one that it names. An empty folder
 * gives 0 entries. Of a folder with more than STORE_LIST_MAX, that many are returned: the newest, and the one with the
 * highest revision. The caller releases everything with one free(*out_entries). An incomplete listing is an error. */
USHER_MUST_CHECK bool store_list(struct store *store, const struct store_limits *limits,
                                 struct store_entry **out_entries, size_t *out_count, struct usher_error *err);

#endif

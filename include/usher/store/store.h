/* A place for snapshots that is open: S3, or a directory. What is written there is whole or not there, and never replaces anything; what is fetched is whole and has the right
 * checksum, or is not there. Every call ends: at its deadline, when the other side kept silent for STORE_SILENCE_MS, or when somebody wants an end; the
 * message says which side it was. One thread. */
#ifndef USHER_STORE_STORE_H
#define USHER_STORE_STORE_H

#include "usher/core/order/snapshot_retention.h"
#include "usher/host/deadline.h"
#include "usher/host/settings.h"
#include "usher/store/place.h"

enum { STORE_SILENCE_MS = 60 * 1000, STORE_SUM_BYTES = 32 };

struct store; /* one transfer at a time */

struct store_limits {
    struct deadline deadline;
    bool (*is_over)(void *self); /* asked a few times a second: does somebody want an end? NULL = nobody does */
    void *self;
    int64_t silence_ms; /* 0 = STORE_SILENCE_MS */
};

/* Nothing is asked of the place yet; that it can be meant, and that its credentials are there, is looked at. Of `settings` the s3_ fields count; the secrets come from
 * `environment` (a NULL-terminated KEY=VALUE array) or the file that it names: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN,
 * AWS_SHARED_CREDENTIALS_FILE. No metadata service is ever asked. */
USHER_MUST_CHECK bool store_open(const char *text, const struct settings *settings, char *const environment[], struct store **out_store,
                                 struct usher_error *err);
void store_close(struct store *store); /* cleanses the secrets; NULL is fine */
const struct store_place *store_place(const struct store *store);

/* --- a new snapshot ---------------------------------------------------------------------------------------------------------------------- */
/* `bytes`: of the whole of it, known before (the place is told). It gets the name that `name` makes, or the one that the place names; where that exists already it stays, and
 * this fails, at the latest when it is kept. The name's cluster and time are known. */
USHER_MUST_CHECK bool store_write_begin(struct store *store, const struct snapshot_name *name, uint64_t bytes,
                                        const struct store_limits *limits, struct usher_error *err);
/* Returns when the place has taken it, or this process holds it: a few KB at most. */
USHER_MUST_CHECK bool store_write_add(struct store *store, const void *data, size_t bytes, struct usher_error *err);
/* All has come, and its checksum is right: from now on it is there. Until then nobody sees anything of it. */
USHER_MUST_CHECK bool store_write_keep(struct store *store, struct usher_error *err);
/* Of a write that failed: another snapshot of the same second and revision has the name that `name` made. With a later time it can be written. */
bool store_name_is_taken(const struct store *store);
/* Ends each write that was begun, also one that failed: what was not kept is gone. */
void store_write_drop(struct store *store);
/* The name of the snapshot that is written, or was written last: "s3://BUCKET/PREFIX/etcd-...db"; before, the place's own. */
const char *store_written(const struct store *store);
/* In a directory, deletes the snapshots that snapshot_retention_decide() selects, and no other file. Does nothing in a bucket. */
USHER_MUST_CHECK bool store_tidy(struct store *store, const struct snapshot_retention *retention, struct usher_error *err);

/* --- an old one -------------------------------------------------------------------------------------------------------------------------- */
/* The newest in the place by its name, or the one that the place names. False also when there is none, or nobody can tell whose is wanted: err says which. */
USHER_MUST_CHECK bool store_find_newest(struct store *store, const struct store_limits *limits, char out_text[STORE_TEXT_BYTES],
                                        struct usher_error *err);
/* That one, as a file: `path` is whole (its last 32 bytes are the SHA-256 of all before them) or as it was. What was fetched stands in store_fetched(). */
USHER_MUST_CHECK bool store_fetch(struct store *store, const struct store_limits *limits, const char *path, struct usher_error *err);
/* The same, and nothing of it is kept: its length, and its last bytes, the checksum. */
USHER_MUST_CHECK bool store_check(struct store *store, const struct store_limits *limits, uint64_t *out_bytes,
                                  unsigned char out_sum[STORE_SUM_BYTES], struct usher_error *err);
const char *store_fetched(const struct store *store);
/* Like store_fetch(), but reads `fd` (a pipe or a file, which stays open) to its end. `label` names the source in messages. */
USHER_MUST_CHECK bool store_fetch_fd(int fd, const char *label, const struct store_limits *limits, const char *path,
                                     struct usher_error *err);

/* --- listing ----------------------------------------------------------------------------------------------------------------------------- */
enum { STORE_LIST_MAX = 10 * 1000 };

struct store_entry {
    const char *location;      /* as store_open() accepts it; part of the array's allocation */
    struct snapshot_name name; /* name.time is always time_s; revision and cluster are 0 (unknown) unless has_our_name */
    bool has_our_name;         /* false: any other file or object, which need not be a snapshot at all */
    int64_t time_s;            /* Unix time: from our name, else the modification time; 0 = unknown */
    uint64_t bytes;            /* as stored, so possibly compressed */
};

/* Lists the files or objects directly in the location, oldest first, or the single one that it names. An empty folder gives 0 entries.
 * Of a folder with more than STORE_LIST_MAX, that many are returned: the newest, and the one with the highest revision.
 * The caller releases everything with one free(*out_entries). An incomplete listing is an error. */
USHER_MUST_CHECK bool store_list(struct store *store, const struct store_limits *limits, struct store_entry **out_entries,
                                 size_t *out_count, struct usher_error *err);

#endif

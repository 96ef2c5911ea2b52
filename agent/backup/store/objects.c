#include "objects.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/store/s3/s3.h"
#include "usher/util/text_file.h"
#include "usher/volume/data_dir.h"

enum { PIECE_BYTES = 32 * 1024 };

const char *store_object_suffix(const struct store *store)
{
    return store->encoding.recipients[0] != '\0' ? ".gz.age" : ".gz";
}

static bool locate(const struct store *store, const char *folder, const char *name, struct store_location *out_folder,
                   struct store_location *out_object, struct usher_error *err)
{
    *out_folder = store->location;
    return (folder[0] == '\0' || store_location_join(&store->location, folder, out_folder, err)) &&
           (name == NULL || store_location_join(out_folder, name, out_object, err));
}

/* --- writing ------------------------------------------------------------------------------------------------------ */
/* The location itself is not created: a missing one usually means that a volume is not mounted. */
static bool create_folder(const struct store *store, const char *path, struct usher_error *err)
{
    int parent;
    bool is_synced;

    if (mkdir(path, 0777) != 0)
        return errno == EEXIST || store_file_directory_error(store->location.path, errno, err);
    parent = open(store->location.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    is_synced = (parent >= 0 && text_file_sync_directory(parent)) ||
                usher_error_errno(err, errno, "cannot sync %s to disk", store->location.path);
    if (parent >= 0)
        close(parent);
    return is_synced;
}

struct latest_snapshot {
    struct snapshot_name name;
    uint64_t bytes;
};

static bool note_snapshot(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct latest_snapshot *latest = self;
    struct snapshot_name name;

    (void)err;
    if (!item->is_folder && snapshot_name_read(item->name, &name) && snapshot_name_compare(&name, &latest->name) > 0)
        *latest = (struct latest_snapshot){name, item->bytes};
    return true;
}

/* Retention runs only after a snapshot, so a directory without the space for one would never be freed. */
static bool leaves_space_for_snapshot(const struct store *store, uint64_t bytes, struct usher_error *err)
{
    struct latest_snapshot latest = {0};
    const struct folder_visitor visitor = {.prefix = "etcd-", .visit = note_snapshot, .self = &latest};
    int64_t free_bytes = data_dir_free_bytes(store->location.path);
    uint64_t kept_bytes;

    if (!store_file_walk(store->location.path, &visitor, err))
        return false;
    kept_bytes = store_space_for_snapshot(latest.bytes);
    if (latest.bytes == 0 || free_bytes < 0 || (uint64_t)free_bytes >= bytes + kept_bytes)
        return true;
    usher_error_set(err, "the remaining space in %s is reserved for the next snapshot", store->location.path);
    usher_error_seen(err, "%" PRId64 " MB are free, and %" PRIu64 " MB are reserved", free_bytes >> 20,
                     kept_bytes >> 20);
    return usher_error_next(
        err, "enlarge that volume, or lower --snapshot-keep or --snapshot-every (chart: snapshots.keep and every)");
}

static bool upload(struct store *store, int fd, uint64_t bytes, struct usher_error *err)
{
    char piece[PIECE_BYTES];

    if (!store_begin_target(store, true, true, bytes, err))
        return false;
    for (uint64_t at = 0; at < bytes;) {
        ssize_t now = pread(fd, piece, bytes - at < sizeof piece ? (size_t)(bytes - at) : sizeof piece, (off_t)at);
        if (now <= 0)
            return usher_error_errno(err, now == 0 ? ENODATA : errno, "cannot read the content for %s", store->written);
        if (!store_write_add(store, piece, (size_t)now, err))
            return false;
        at += (uint64_t)now;
    }
    return store_write_commit(store, err);
}

/* Only 412 proves that the object exists. After a 409, the other writer's upload may still fail. */
static bool exists(const struct store *store)
{
    struct folder_item item;

    return store->s3 != NULL ? store->s3->write.is_taken && store->s3->status == 412
                             : store_file_stat(store->target.path, &item, NULL);
}

/* A create-only store refuses an existing name as it refuses wrong credentials. The name is all of an empty object, so
 * it does not matter who wrote that. Any other may not have our content. */
static bool is_denied_but_exists(struct store *store)
{
    struct folder_item item;

    return store_object_is_forbidden(store) &&
           s3_stat(store->s3, &store->target, &store->limits, &item, &(struct usher_error){0});
}

bool store_object_write(struct store *store, const char *folder, const char *name, int fd, uint64_t bytes,
                        const struct store_limits *limits, struct usher_error *err)
{
    struct store_location parent;
    struct s3_retry retry = {0};
    bool is_done, should_retry;

    store->limits = *limits;
    if (store->s3 != NULL)
        store->s3->mode.may_be_stored = false; /* that was about another name */
    if (!locate(store, folder, name, &parent, &store->target, err) ||
        (store->s3 == NULL && folder[0] != '\0' && !create_folder(store, parent.path, err)) ||
        (store->s3 == NULL && bytes > 0 && !leaves_space_for_snapshot(store, bytes, err)))
        return false;
    do {
        is_done = upload(store, fd, bytes, err) || exists(store);
        store_write_end(store);
        should_retry =
            !is_done && store->s3 != NULL &&
            s3_retry_wait(&retry, store->s3->write.is_taken ? S3_FAILURE_TRANSIENT : store->s3->write.failure,
                          store->s3->backoff_ms, limits);
    } while (should_retry);
    return is_done || (bytes == 0 && is_denied_but_exists(store));
}

bool store_object_is_forbidden(const struct store *store) { return store->s3 != NULL && store->s3->write.is_forbidden; }

/* --- reading ------------------------------------------------------------------------------------------------------ */
static bool decode(struct store *store, const struct store_location *object, const struct age_source *source,
                   struct unpack *unpack, struct usher_error *err)
{
    struct age_reader *age = age_reader_new(source, (struct byte_sink){unpack, unpack_add});
    const struct source_sink sink = {.name = source->label, .content = {age, age_reader_add}};
    bool is_read, is_done;

    if (age == NULL)
        return usher_error_set(err, "out of memory");
    is_read = store_read(store, object, source->limits, &sink, err);
    is_done = is_read && age_reader_end(age, err) && unpack_end(unpack, err);
    if (age_reader_failure(age) != REASON_UNKNOWN)
        store->result.reason = age_reader_failure(age);
    else if (unpack_failure(unpack) != REASON_UNKNOWN)
        store->result.reason = unpack_failure(unpack);
    else if (!is_read && store_is_absent(store, object))
        store->result.reason = REASON_STORE_NOT_FOUND;
    age_reader_free(age);
    return is_done;
}

bool store_object_read(struct store *store, const char *folder, const char *name, const struct byte_sink *sink,
                       const struct store_limits *limits, struct usher_error *err)
{
    struct store_location parent, object;
    char label[STORE_TEXT_BYTES];
    const struct store_result before = store->result;
    struct unpack *unpack;
    bool is_done;

    store->result.reason = REASON_STORE_UNREADABLE;
    if (!locate(store, folder, name, &parent, &object, err))
        return false;
    store_location_format(&object, label);
    unpack = unpack_new(label, limits, *sink);
    if (unpack == NULL)
        return usher_error_set(err, "out of memory");
    unpack_expect_object(unpack);
    is_done = decode(store, &object, &(struct age_source){label, true, store->encoding.key_file, limits}, unpack, err);
    unpack_free(unpack);
    if (is_done)
        store->result = before;
    return is_done;
}

/* --- listing ------------------------------------------------------------------------------------------------------ */
struct walk {
    const struct folder_visitor *visitor;
    const struct store_limits *limits;
};

static bool visit(void *self, const struct folder_item *item, struct usher_error *err)
{
    const struct walk *walk = self;

    return !store_should_abort(walk->limits, err) && walk->visitor->visit(walk->visitor->self, item, err);
}

bool store_object_list(struct store *store, const char *folder, const struct folder_visitor *visitor,
                       const struct store_limits *limits, struct usher_error *err)
{
    struct walk walk = {visitor, limits};
    const struct folder_visitor each = {.prefix = visitor->prefix,
                                        .visit = visit,
                                        .self = &walk,
                                        .after = visitor->after,
                                        .has_enough = visitor->has_enough};
    struct store_location parent;
    struct stat entry;

    if (store->location.is_single)
        return true;
    if (!locate(store, folder, NULL, &parent, NULL, err))
        return false;
    if (store->s3 != NULL)
        return s3_walk(store->s3, &parent, limits, &each, err);
    if (stat(parent.path, &entry) == 0 ? !S_ISDIR(entry.st_mode) : errno == ENOENT || errno == ENOTDIR)
        return true;
    return store_file_walk_sorted(parent.path, &each, err);
}

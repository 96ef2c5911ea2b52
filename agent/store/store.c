#include "usher/store/store.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "s3.h"
#include "usher/disk/snapshot_file.h"

static bool open_s3(struct store *store, const struct settings *settings, char *const environment[],
                    struct usher_error *err)
{
    store->s3 = calloc(1, sizeof *store->s3);
    if (store->s3 == NULL)
        return usher_error_set(err, "out of memory");
    store->s3->single_bytes = S3_SINGLE_BYTES;
    store->s3->part_bytes = S3_PART_BYTES;
    store->s3->backoff_ms = S3_BACKOFF_MS;
    return s3_access_read(store->location.bucket, &settings->s3, environment, &store->s3->access, err);
}

bool store_open(const char *text, const struct settings *settings, char *const environment[], struct store **out_store,
                struct usher_error *err)
{
    struct store *store = calloc(1, sizeof *store);

    if (store == NULL)
        return usher_error_set(err, "out of memory");
    store->file = (struct atomic_file){.fd = -1, .directory = -1};
    if (!store_location_parse(text, &store->location, err) ||
        (store->location.kind == STORE_S3 && !open_s3(store, settings, environment, err))) {
        store_close(store);
        return false;
    }
    store_location_format(&store->location, store->written);
    *out_store = store;
    return true;
}

void store_close(struct store *store)
{
    if (store == NULL)
        return;
    store_write_end(store);
    if (store->s3 != NULL)
        s3_access_erase(&store->s3->access);
    free(store->s3);
    free(store);
}

const struct store_location *store_location(const struct store *store) { return &store->location; }
const char *store_written(const struct store *store) { return store->written; }
const char *store_fetched(const struct store *store) { return store->fetched; }
const struct store_result *store_result(const struct store *store) { return &store->result; }

/* --- writing ------------------------------------------------------------------------------------------------------ */
bool store_write_begin(struct store *store, const struct snapshot_name *name, uint64_t bytes,
                       const struct store_limits *limits, struct usher_error *err)
{
    char text[SNAPSHOT_NAME_BYTES];

    snapshot_name_write(name, text);
    store->limits = *limits;
    store->target = store->location;
    store->announced_bytes = bytes;
    store->given_bytes = 0;
    if (!store->location.is_single && !store_location_join(&store->location, text, &store->target, err))
        return false;
    store_location_format(&store->target, store->written);
    return store->s3 != NULL
               ? s3_write_begin(store->s3, &store->target, !store->location.is_single, bytes, &store->limits, err)
               : store_file_begin(store, bytes, err);
}

bool store_write_add(struct store *store, const void *data, size_t bytes, struct usher_error *err)
{
    if (bytes > store->announced_bytes - store->given_bytes)
        return usher_error_set(err, "etcd sent more than the %" PRIu64 " bytes that it announced",
                               store->announced_bytes);
    store->given_bytes += bytes;
    return store->s3 != NULL
               ? s3_write_add(store->s3, data, bytes, err)
               : !store_should_abort(&store->limits, err) && atomic_file_write(&store->file, data, bytes, err);
}

bool store_write_commit(struct store *store, struct usher_error *err)
{
    if (store->given_bytes != store->announced_bytes)
        return usher_error_set(err, "etcd sent %" PRIu64 " of the %" PRIu64 " bytes that it announced",
                               store->given_bytes, store->announced_bytes);
    return store->s3 != NULL ? s3_write_commit(store->s3, err) : atomic_file_commit_new(&store->file, err);
}

void store_write_end(struct store *store)
{
    if (store->s3 != NULL)
        s3_write_end(store->s3);
    atomic_file_close(&store->file);
}

bool store_write_may_restart(struct store *store)
{
    struct stat entry;

    return store->s3 != NULL ? s3_write_may_restart(store->s3)
                             : !store->location.is_single && lstat(store->target.path, &entry) == 0;
}

static bool delete_snapshot(const struct store *store, const struct snapshot_name *snapshot, struct usher_error *err)
{
    char name[SNAPSHOT_NAME_BYTES], path[STORE_PATH_BYTES + SNAPSHOT_NAME_BYTES];

    snapshot_name_write(snapshot, name);
    snprintf(path, sizeof path, "%s/%s", store->location.path, name);
    return unlink(path) == 0 || errno == ENOENT ||
           usher_error_errno(err, errno, "cannot delete the old snapshot %s", path);
}

bool store_prune(struct store *store, const struct snapshot_retention *retention, struct usher_error *err)
{
    struct name_list list = {0};
    bool is_done, *deletes;

    if (store->location.kind != STORE_FILE || store->location.is_single || retention->keep == 0)
        return true;
    is_done = store_list_names(store, &list, err);
    deletes = calloc(list.count + 1, sizeof *deletes);
    if (deletes == NULL) {
        free(list.names);
        return usher_error_set(err, "out of memory");
    }
    snapshot_retention_decide(retention, list.names, list.count, deletes);
    for (size_t i = 0; i < list.count && is_done; i++) {
        is_done = !deletes[i] || delete_snapshot(store, &list.names[i], err);
        store_note_progress(&store->limits);
    }
    free(deletes);
    free(list.names);
    return is_done;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */
bool store_find_newest(struct store *store, const struct store_limits *limits, char out_text[STORE_TEXT_BYTES],
                       struct usher_error *err)
{
    struct store_location found;

    store->limits = *limits;
    if (!store_find(store, &found, err))
        return false;
    store_location_format(&found, out_text);
    return true;
}

static bool read_source(const struct store *store, const struct store_location *source, struct snapshot_reader *reader,
                        struct usher_error *err)
{
    const char *slash = strrchr(source->path, '/');
    struct snapshot_name name;

    reader->needs_checksum = snapshot_name_read(slash != NULL ? slash + 1 : source->path, &name);
    if (store->s3 != NULL ? s3_read(store->s3, source, &store->limits, reader, err)
                          : store_file_read(store, source->path, reader, err))
        return true;
    if (store_is_absent(store, source))
        reader->result.reason = REASON_STORE_NOT_FOUND;
    return false;
}

bool store_fetch(struct store *store, const struct store_limits *limits, const char *path, struct usher_error *err)
{
    struct store_location found;
    struct snapshot_reader reader;
    bool is_done;

    store->limits = *limits;
    store_location_format(&store->location, store->fetched);
    if (!store_find(store, &found, err))
        return false;
    store_location_format(&found, store->fetched);
    is_done = snapshot_reader_begin(&reader, store->fetched, limits, path, err) &&
              read_source(store, &found, &reader, err) && snapshot_reader_verify(&reader, err) &&
              snapshot_reader_commit(&reader, err);
    store->result = reader.result;
    snapshot_reader_done(&reader);
    return is_done;
}

bool store_receive(int fd, const char *label, const struct store_limits *limits, const char *path, const char *data_dir,
                   struct store_result *out_result, struct usher_error *err)
{
    struct snapshot_reader reader;
    bool is_done = snapshot_reader_begin(&reader, label, limits, path, err) &&
                   store_file_copy(fd, limits, &reader, err) && snapshot_reader_verify(&reader, err);

    if (is_done && data_dir != NULL && !restore_space_is_sufficient(data_dir, reader.result.bytes, err)) {
        reader.result.reason = REASON_STORE_NO_SPACE;
        is_done = false;
    }
    is_done = is_done && snapshot_reader_commit(&reader, err);
    *out_result = reader.result;
    snapshot_reader_done(&reader);
    return is_done;
}

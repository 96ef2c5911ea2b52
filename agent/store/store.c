#include "usher/store/store.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "s3.h"
#include "usher/host/text_parts.h"

static bool open_s3(struct store *store, const struct settings *settings, char *const environment[], struct usher_error *err)
{
    store->s3 = calloc(1, sizeof *store->s3);
    if (store->s3 == NULL)
        return usher_error_set(err, "out of memory");
    store->s3->single_bytes = S3_SINGLE_BYTES;
    store->s3->part_bytes = S3_PART_BYTES;
    return s3_access_read(store->place.bucket, &settings->s3, environment, &store->s3->access, err);
}

bool store_open(const char *text, const struct settings *settings, char *const environment[], struct store **out_store,
                struct usher_error *err)
{
    struct store *store = calloc(1, sizeof *store);

    if (store == NULL)
        return usher_error_set(err, "out of memory");
    store->file = (struct whole_file){.fd = -1, .directory = -1};
    if (!store_place_parse(text, &store->place, err) || (store->place.kind == STORE_S3 && !open_s3(store, settings, environment, err))) {
        store_close(store);
        return false;
    }
    store_place_write(&store->place, store->written);
    *out_store = store;
    return true;
}

void store_close(struct store *store)
{
    if (store == NULL)
        return;
    store_write_drop(store);
    if (store->s3 != NULL)
        s3_access_forget(&store->s3->access);
    free(store->s3);
    free(store);
}

const struct store_place *store_place(const struct store *store) { return &store->place; }
const char *store_written(const struct store *store) { return store->written; }
const char *store_fetched(const struct store *store) { return store->fetched; }

/* --- a new snapshot ---------------------------------------------------------------------------------------------------------------------- */
bool store_write_begin(struct store *store, const struct snapshot_name *name, uint64_t bytes, const struct store_limits *limits,
                       struct usher_error *err)
{
    char text[SNAPSHOT_NAME_BYTES];

    snapshot_name_write(name, text);
    store->limits = *limits;
    store->target = store->place;
    store->announced_bytes = bytes;
    store->given_bytes = 0;
    if (!store->place.is_one && !store_place_in(&store->place, text, &store->target, err))
        return false;
    store_place_write(&store->target, store->written);
    return store->s3 != NULL ? s3_write_begin(store->s3, &store->target, !store->place.is_one, bytes, &store->limits, err)
                             : store_file_begin(store, bytes, err);
}

bool store_write_add(struct store *store, const void *data, size_t bytes, struct usher_error *err)
{
    if (bytes > store->announced_bytes - store->given_bytes)
        return usher_error_set(err, "etcd sends more than the %" PRIu64 " bytes that it announced", store->announced_bytes);
    store->given_bytes += bytes;
    return store->s3 != NULL ? s3_write_add(store->s3, data, bytes, err)
                             : !store_limits_are_over(&store->limits, err) && whole_file_add(&store->file, data, bytes, err);
}

bool store_write_keep(struct store *store, struct usher_error *err)
{
    if (store->given_bytes != store->announced_bytes)
        return usher_error_set(err, "etcd sent %" PRIu64 " of the %" PRIu64 " bytes that it announced", store->given_bytes,
                               store->announced_bytes);
    return store->s3 != NULL ? s3_write_keep(store->s3, err) : whole_file_keep_new(&store->file, err);
}

void store_write_drop(struct store *store)
{
    if (store->s3 != NULL)
        s3_write_drop(store->s3);
    whole_file_drop(&store->file);
}

bool store_name_is_taken(const struct store *store)
{
    struct stat entry;

    return !store->place.is_one && (store->s3 != NULL ? store->s3->is_taken : lstat(store->target.path, &entry) == 0);
}

/* --- an old one -------------------------------------------------------------------------------------------------------------------------- */
bool store_find_newest(struct store *store, const struct store_limits *limits, char out_text[STORE_TEXT_BYTES], struct usher_error *err)
{
    struct store_place found;

    store->limits = *limits;
    if (!store_find(store, &found, err))
        return false;
    store_place_write(&found, out_text);
    return true;
}

/* `path` NULL = nowhere. */
static bool bring(struct store *store, const struct store_limits *limits, const char *path, struct arrival *arrival,
                  struct usher_error *err)
{
    struct store_place found;

    store->limits = *limits;
    if (!store_find(store, &found, err))
        return false;
    store_place_write(&found, store->fetched);
    return arrival_begin(arrival, store->fetched, path, err) &&
           (store->s3 != NULL ? s3_read(store->s3, &found, &store->limits, arrival, err)
                              : store_file_read(store, found.path, arrival, err)) &&
           arrival_keep(arrival, err);
}

bool store_fetch(struct store *store, const struct store_limits *limits, const char *path, struct usher_error *err)
{
    struct arrival arrival = {.file = {.fd = -1, .directory = -1}};
    bool is_whole = bring(store, limits, path, &arrival, err);

    arrival_done(&arrival);
    return is_whole;
}

bool store_fetch_fd(int fd, const char *label, const struct store_limits *limits, const char *path, struct usher_error *err)
{
    struct arrival arrival;
    bool is_whole = arrival_begin(&arrival, label, path, err) && store_file_copy(fd, limits, &arrival, err) && arrival_keep(&arrival, err);

    arrival_done(&arrival);
    return is_whole;
}

bool store_check(struct store *store, const struct store_limits *limits, uint64_t *out_bytes, unsigned char out_sum[STORE_SUM_BYTES],
                 struct usher_error *err)
{
    struct arrival arrival = {.file = {.fd = -1, .directory = -1}};
    bool is_whole = bring(store, limits, NULL, &arrival, err);

    if (is_whole) {
        *out_bytes = arrival.sum.bytes;
        memcpy(out_sum, arrival.sum.last, STORE_SUM_BYTES);
    }
    arrival_done(&arrival);
    return is_whole;
}

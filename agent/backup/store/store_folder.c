/* What a folder contains, whether it is a directory or a prefix in a bucket. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "backup/store/s3/s3.h"

enum {
    NAME_LIST_MAX = 1000 * 1000,
    YEAR_2020_S = 1577836800, /* no backup is that old, so an earlier date is a placeholder */
    CLOCK_SKEW_S = 60,
    SECTOR_BYTES = 512,
    PACKED_LEAST_BYTES = 100, /* less than the meta pages and the checksum of an empty database take */
};

int64_t folder_item_stored_s(const struct folder_item *item)
{
    return item->modified_s >= YEAR_2020_S && item->modified_s <= UINT32_MAX ? item->modified_s : 0;
}

bool store_location_join(const struct store_location *folder, const char *name, struct store_location *out,
                         struct usher_error *err)
{
    const char *slash = folder->path[0] == '\0' || strcmp(folder->path, "/") == 0 ? "" : "/";
    int length;

    *out = *folder;
    out->is_single = true;
    length = snprintf(out->path, sizeof out->path, "%s%s%s", folder->path, slash, name);
    return (length > 0 && (size_t)length < sizeof out->path) ||
           usher_error_set(err, "the backup location is too long to append a snapshot name");
}

bool store_walk(const struct store *store, const struct folder_visitor *visitor, struct usher_error *err)
{
    return store->s3 != NULL ? s3_walk(store->s3, &store->location, &store->limits, visitor, err)
                             : store_file_walk(store->location.path, visitor, err);
}

bool store_stat(const struct store *store, struct folder_item *out, struct usher_error *err)
{
    return store->s3 != NULL ? s3_stat(store->s3, &store->location, &store->limits, out, err)
                             : store_file_stat(store->location.path, out, err);
}

bool store_is_absent(const struct store *store, const struct store_location *location)
{
    return store->s3 != NULL ? store->s3->is_absent : access(location->path, F_OK) != 0 && errno == ENOENT;
}

bool store_is_unavailable(const struct store *store) { return store->s3 != NULL && store->s3->is_unavailable; }

/* Credentials may be allowed to read and not to list. A policy for "PREFIX/" and below denies reading the object
 * "PREFIX". */
bool store_probe_single(const struct store *store, bool is_listed, bool *out_is_single, struct folder_item *out,
                        struct usher_error *err)
{
    const struct s3 *s3 = store->s3;
    struct usher_error problem = {0};

    *out_is_single = false;
    if (store->location.path[0] == '\0' || (!is_listed && s3 != NULL && s3->status != 403))
        return is_listed;
    *out_is_single = store_stat(store, out, &problem);
    if (*out_is_single || !is_listed)
        return *out_is_single;
    if (s3 == NULL || s3->status == 404 || s3->status == 403)
        return true;
    if (err != NULL)
        *err = problem;
    return false;
}

/* --- the generated snapshot names -----------------------------------------------------------------------------------
 */
static bool ensure_capacity(struct name_list *list, struct usher_error *err)
{
    size_t capacity = list->capacity == 0 ? 64 : 2 * list->capacity;
    struct snapshot_name *names;

    if (list->count < list->capacity)
        return true;
    names = capacity <= NAME_LIST_MAX ? reallocarray(list->names, capacity, sizeof *names) : NULL;
    if (names == NULL)
        return usher_error_set(err, "the backup location has more than %zu snapshots, too many to list", list->count);
    list->names = names;
    list->capacity = capacity;
    return true;
}

static bool is_truncated(const struct folder_item *item, enum snapshot_encoding encoding)
{
    if (!item->has_size)
        return false;
    return encoding == SNAPSHOT_PLAIN ? item->bytes % SECTOR_BYTES != SNAPSHOT_CHECKSUM_BYTES
                                      : item->bytes < PACKED_LEAST_BYTES;
}

static bool name_list_add(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct name_list *list = self;
    struct snapshot_name name;

    if (item->is_folder || !snapshot_name_read(item->name, &name))
        return true;
    if (!ensure_capacity(list, err))
        return false;
    name.stored_s = folder_item_stored_s(item);
    name.is_future = backup_date_s(name.time, name.stored_s) > (int64_t)time(NULL) + CLOCK_SKEW_S;
    name.is_truncated = is_truncated(item, name.encoding);
    list->names[list->count++] = name;
    return true;
}

bool store_list_names(const struct store *store, struct name_list *out, struct usher_error *err)
{
    const struct folder_visitor visitor = {.prefix = "etcd-", .visit = name_list_add, .self = out};
    bool is_listed = store_walk(store, &visitor, err);

    if (out->count > 1)
        qsort(out->names, out->count, sizeof *out->names, snapshot_name_compare);
    return is_listed;
}

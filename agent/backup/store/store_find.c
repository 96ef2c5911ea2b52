/* Resolves a location to one snapshot: the file or object that it names, or the newest snapshot in the folder. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/continuous/segment.h"
#include "backup/store/s3/s3.h"
#include "usher/util/bounded_text.h"

enum { SHOWN_MAX = 5, SHOWN_NAME_BYTES = 200, NAME_LIST_MAX = 1000 * 1000 };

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
    return store->s3 != NULL ? store->s3->status == 404 : access(location->path, F_OK) != 0 && errno == ENOENT;
}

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

/* --- a folder without generated snapshot names -------------------------------------------------------------------- */
/* The most recently modified items, newest first. Subfolders come last. */
struct sample {
    struct {
        char name[SHOWN_NAME_BYTES];
        int64_t rank;
    } items[SHOWN_MAX + 1];
    size_t shown_count, count;
    bool has_segments;
};

static bool add_to_sample(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct sample *sample = self;
    int64_t rank = item->is_folder ? -1 : item->modified_s;
    size_t at = sample->shown_count;

    (void)err;
    if (item->is_folder && segment_folder_read(item->name, &(struct cluster_id){0})) {
        sample->has_segments = true;
        return true;
    }
    for (; at > 0 && sample->items[at - 1].rank <= rank; at--)
        sample->items[at] = sample->items[at - 1];
    snprintf(sample->items[at].name, SHOWN_NAME_BYTES, "%s%s", item->name, item->is_folder ? "/" : "");
    sample->items[at].rank = rank;
    sample->shown_count += sample->shown_count < SHOWN_MAX ? 1 : 0;
    sample->count++;
    return true;
}

/* Other tools keep deltas, metadata and other clusters' snapshots side by side, so the newest file is not safe to pick.
 */
static bool explain_no_snapshot(struct store *store, struct usher_error *err)
{
    char location[STORE_TEXT_BYTES], names[SHOWN_MAX * (SHOWN_NAME_BYTES + 2)] = "";
    struct sample sample = {0};
    const struct folder_visitor visitor = {.prefix = "", .visit = add_to_sample, .self = &sample};
    bool is_denied = store->s3 != NULL && store->s3->status == 403; /* by the probe for a single object */

    if (!store_walk(store, &visitor, err))
        return false;
    store_location_format(&store->location, location);
    store->result.reason = sample.count == 0 ? REASON_STORE_NOT_FOUND : REASON_STORE_AMBIGUOUS;
    if (sample.count == 0) {
        usher_error_set(err, "there is no snapshot in %s", location);
        usher_error_seen(err, "%s",
                         sample.has_segments ? "it has only the segments of a continuous backup"
                                             : "the location is empty");
        if (sample.has_segments)
            return usher_error_next(err, "segments cannot be restored without the snapshot that they continue. If "
                                         "the cluster still runs, take a snapshot now");
        return usher_error_next(
            err, "check it for typos%s",
            is_denied ? "; if it names one object, the credentials may not read that, or it is archived" : "");
    }
    for (size_t i = 0; i < sample.shown_count; i++)
        text_append(names, sizeof names, ", ", "%s", sample.items[i].name);
    usher_error_set(err, "cannot choose a snapshot in %s: none of its files has a name that etcd-usher generates",
                    location);
    usher_error_seen(err, "newest first (%zu of %zu): %s", sample.shown_count, sample.count, names);
    return usher_error_next(
        err, "append the name of the one to use, as in %s/%s; `etcd-usher snapshot %s --list` shows all files",
        location, sample.items[0].name, location);
}

/* --- a folder with generated snapshot names ----------------------------------------------------------------------- */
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

static bool name_list_add(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct name_list *list = self;
    struct snapshot_name name;

    if (item->is_folder || !snapshot_name_read(item->name, &name))
        return true;
    if (!ensure_capacity(list, err))
        return false;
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

static bool location_of(const struct store *store, const struct snapshot_name *name, struct store_location *out,
                        struct usher_error *err)
{
    char text[SNAPSHOT_NAME_BYTES];

    snapshot_name_write(name, text);
    return store_location_join(&store->location, text, out, err);
}

/* Only the user can choose between the two candidates. */
static bool refuse_ambiguous(struct store *store, const struct snapshot_name *at, const struct snapshot_name *other,
                             bool are_two_clusters, struct usher_error *err)
{
    char location[STORE_TEXT_BYTES], other_location[STORE_TEXT_BYTES];
    struct store_location found, another;

    if (!location_of(store, at, &found, err) || !location_of(store, other, &another, err))
        return false;
    store_location_format(&found, location);
    store_location_format(&another, other_location);
    store->result.reason = REASON_STORE_AMBIGUOUS;
    if (are_two_clusters) {
        usher_error_set(err, "two clusters write their snapshots to the same backup location");
        usher_error_seen(err, "the newest of each are %s and %s", location, other_location);
        usher_error_next(err, "specify the snapshot to use, and give each cluster its own backup location");
    } else {
        usher_error_set(err, "the latest snapshot has a lower revision than an earlier one");
        usher_error_seen(err,
                         "%s has a higher revision than the latest, %s: a new cluster was bootstrapped without the old "
                         "data, or a clock was wrong",
                         other_location, location);
        usher_error_next(err, "specify the snapshot to use. For the old data, that is %s", other_location);
    }
    return usher_error_exit(err, USHER_EXIT_REFUSED);
}

static bool choose(struct store *store, const struct name_list *list, struct store_location *out,
                   struct usher_error *err)
{
    size_t at = 0, other = 0;

    switch (snapshot_series_newest(list->names, list->count, &at, &other)) {
    case SNAPSHOT_NEWEST_FOUND: return location_of(store, &list->names[at], out, err);
    case SNAPSHOT_NEWEST_OF_TWO: return refuse_ambiguous(store, &list->names[at], &list->names[other], true, err);
    case SNAPSHOT_NEWEST_LACKS_WRITES:
        return refuse_ambiguous(store, &list->names[at], &list->names[other], false, err);
    case SNAPSHOT_NEWEST_UNKNOWN: break;
    }
    return explain_no_snapshot(store, err);
}

/* Other tools' snapshots need not end in .db, so such a name is tried as a folder, then as a single snapshot. */
bool store_find(struct store *store, struct store_location *out, struct usher_error *err)
{
    struct name_list list = {0};
    struct folder_item single;
    bool is_single = store->location.is_single, is_found = is_single || store_list_names(store, &list, err);

    store->result = (struct store_result){.reason = !is_found && store_is_absent(store, &store->location)
                                                        ? REASON_STORE_NOT_FOUND
                                                        : REASON_STORE_UNREADABLE};
    if (!is_single && list.count == 0)
        is_found = store_probe_single(store, is_found, &is_single, &single, err);
    if (is_single)
        *out = store->location;
    else
        is_found = is_found && choose(store, &list, out, err);
    free(list.names);
    return is_found;
}

/* Retention in a directory: deletes old snapshots, and the segments that only they needed. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/continuous/segment.h"
#include "store_parts.h"

struct sweep {
    const struct store *store;
    struct store_location folder;
    uint64_t before;   /* deletes the segments that end before this revision */
    uint64_t out_last; /* the highest revision of any segment */
};

static bool delete_file(const struct store *store, const struct store_location *folder, const char *name,
                        struct usher_error *err)
{
    struct store_location file;

    store_note_progress(&store->limits);
    return store_location_join(folder, name, &file, err) &&
           (unlink(file.path) == 0 || errno == ENOENT ||
            usher_error_errno(err, errno, "cannot delete the old backup %s", file.path));
}

static bool visit_segment(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct sweep *sweep = self;
    struct segment_name name;

    store_note_progress(&sweep->store->limits);
    if (item->is_folder || !segment_name_read(item->name, &name))
        return true;
    sweep->out_last = name.last > sweep->out_last ? name.last : sweep->out_last;
    return name.last >= sweep->before || delete_file(sweep->store, &sweep->folder, item->name, err);
}

static bool sweep_segments(struct sweep *sweep, struct cluster_id cluster, struct usher_error *err)
{
    const struct folder_visitor visitor = {.prefix = "", .visit = visit_segment, .self = sweep};
    char name[SEGMENT_NAME_BYTES];

    segment_folder_write(cluster, name);
    if (!store_location_join(&sweep->store->location, name, &sweep->folder, err))
        return false;
    if (!store_is_absent(sweep->store, &sweep->folder) && !store_file_walk(sweep->folder.path, &visitor, err))
        return false;
    if (sweep->before == UINT64_MAX)
        (void)rmdir(sweep->folder.path); /* it stays if it has other files */
    return true;
}

/* Segments that cannot be listed may hold any write. */
static void find_last_changes(const struct store *store, struct snapshot_retention *retention)
{
    for (size_t i = 0; retention->record != NULL && i < retention->record->replaced_count; i++) {
        struct sweep sweep = {.store = store};
        retention->last_changes[i] =
            sweep_segments(&sweep, retention->record->replaced[i], NULL) ? sweep.out_last : UINT64_MAX;
    }
}

/* Segments go first, so that an interrupted run is completed by the next. A failure does not keep the others. */
static bool delete_selected(const struct store *store, const struct name_list *list, const bool *deletes,
                            struct usher_error *err)
{
    struct cluster_id swept = {0};
    char name[SNAPSHOT_NAME_BYTES];
    bool is_done = true;

    for (size_t i = 0; i < list->count; i++) {
        if (!deletes[i])
            continue;
        if (!cluster_id_equals(swept, list->names[i].cluster)) {
            struct sweep sweep = {.store = store};
            swept = list->names[i].cluster;
            sweep.before = snapshot_retention_oldest_kept(list->names, list->count, deletes, swept);
            is_done = sweep_segments(&sweep, swept, err) && is_done;
        }
        snapshot_name_write(&list->names[i], name);
        is_done = delete_file(store, &store->location, name, err) && is_done;
    }
    return is_done;
}

bool store_prune(struct store *store, const struct snapshot_retention *retention, struct usher_error *err)
{
    struct snapshot_retention facts = *retention;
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
    find_last_changes(store, &facts);
    snapshot_retention_decide(&facts, list.names, list.count, deletes);
    is_done = is_done && delete_selected(store, &list, deletes, err);
    free(deletes);
    free(list.names);
    return is_done;
}

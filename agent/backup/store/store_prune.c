/* Retention: deletes old snapshots, and the segments and markers that only they needed. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/continuous/segment.h"
#include "backup/store/s3/s3.h"
#include "objects.h"
#include "store_lineage.h"
#include "usher/backup/rules/timeline_plan.h"

/* `folder` "" is the location itself. An absent file is a success. */
static bool delete_file(struct store *store, const char *folder, const char *name, struct usher_error *err)
{
    struct store_location parent = store->location, file;

    store_note_progress(&store->limits);
    if ((folder[0] != '\0' && !store_location_join(&store->location, folder, &parent, err)) ||
        !store_location_join(&parent, name, &file, err))
        return false;
    if (store->s3 != NULL && !s3_delete(store->s3, &file, &store->limits, err))
        return false;
    if (store->s3 == NULL && unlink(file.path) != 0)
        return errno == ENOENT || usher_error_errno(err, errno, "cannot delete the old backup %s", file.path);
    if (folder[0] == '\0')
        store->deleted.snapshots++;
    else
        store->deleted.other_files++;
    return true;
}

struct store_deletions store_deleted(const struct store *store) { return store->deleted; }

/* --- segments --- */
struct sweep {
    struct store *store;
    char folder[SEGMENT_NAME_BYTES];
    uint64_t before;   /* deletes the segments that end before this revision; 0 = only lists them */
    uint64_t out_last; /* the highest revision of the segments that were listed */
    bool has_enough;
};

static bool visit_segment(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct sweep *sweep = self;
    struct segment_name name;

    store_note_progress(&sweep->store->limits);
    if (item->is_folder || !segment_name_read(item->name, &name))
        return true;
    sweep->out_last = name.last > sweep->out_last ? name.last : sweep->out_last;
    sweep->has_enough |= sweep->before > 0 && name.first >= sweep->before;
    return name.last >= sweep->before || delete_file(sweep->store, sweep->folder, item->name, err);
}

/* Visits the segments that begin at the revision `from` or later. */
static bool sweep_segments(struct store *store, struct cluster_id cluster, uint64_t from, struct sweep *sweep,
                           struct usher_error *err)
{
    char after[SEGMENT_NAME_BYTES];
    const struct folder_visitor visitor = {.prefix = "",
                                           .self = sweep,
                                           .visit = visit_segment,
                                           .after = from > 0 ? after : NULL,
                                           .has_enough = &sweep->has_enough};

    sweep->store = store;
    segment_folder_write(cluster, sweep->folder);
    segment_name_start(from, after);
    return store_object_list(store, sweep->folder, &visitor, &store->limits, err);
}

/* A cluster without a snapshot has nothing to hold. */
static bool find_last_changes(struct store *store, const struct name_list *list, struct snapshot_retention *retention,
                              struct usher_error *err)
{
    for (size_t i = 0; retention->record != NULL && i < retention->record->replaced_count; i++) {
        struct cluster_id cluster = retention->record->replaced[i];
        struct sweep sweep = {0};
        uint64_t latest = 0;

        for (size_t at = 0; at < list->count; at++)
            latest = cluster_id_equals(list->names[at].cluster, cluster) ? list->names[at].revision : latest;
        if (latest > 0 && !sweep_segments(store, cluster, timeline_listing_start(latest), &sweep, err))
            return false;
        retention->last_changes[i] = sweep.out_last;
    }
    return true;
}

/* --- markers --- */
/* The newest of each kind always stays, because it links the cluster's successors with its ancestors. */
struct marker_sweep {
    struct store *store;
    struct cluster_id cluster;
    int64_t until_s;                    /* deletes its markers up to this time */
    char expired[2][MARKER_NAME_BYTES]; /* by is_copy: deleted once a later one is listed; "" = none */
};

static bool visit_marker(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct marker_sweep *sweep = self;
    struct lineage_marker marker;
    char *expired;

    if (item->is_folder || !marker_name_read(item->name, &marker) || !cluster_id_equals(marker.cluster, sweep->cluster))
        return true;
    expired = sweep->expired[marker.is_copy ? 1 : 0];
    if (expired[0] != '\0' && !delete_file(sweep->store, LINEAGE_FOLDER, expired, err))
        return false;
    snprintf(expired, MARKER_NAME_BYTES, "%s", marker.at_s <= sweep->until_s ? item->name : "");
    return true;
}

/* --- snapshots --- */
static void remove_empty_directory(const struct store *store, const char *name)
{
    struct store_location folder;

    if (store->s3 == NULL && store_location_join(&store->location, name, &folder, NULL))
        (void)rmdir(folder.path); /* it stays if it has other files */
}

/* Segments go first, so that an interrupted run is completed by the next. Markers go last, so that no snapshot is
 * left without one. */
static bool prune_cluster(struct store *store, const struct name_list *list, const bool *deletes,
                          struct cluster_id cluster, struct usher_error *err)
{
    struct sweep segments = {.before = snapshot_retention_oldest_kept(list->names, list->count, deletes, cluster)};
    struct marker_sweep markers = {.store = store, .cluster = cluster};
    char name[SNAPSHOT_NAME_BYTES];

    if (!sweep_segments(store, cluster, 0, &segments, err))
        return false;
    if (segments.before == UINT64_MAX)
        remove_empty_directory(store, segments.folder);
    for (size_t i = 0; i < list->count; i++) {
        if (!deletes[i] || !cluster_id_equals(list->names[i].cluster, cluster))
            continue;
        snapshot_name_write(&list->names[i], name);
        if (!delete_file(store, "", name, err))
            return false;
        markers.until_s = segments.before == UINT64_MAX ? INT64_MAX : snapshot_time_to_unix(list->names[i].time);
    }
    return store_object_list(store, LINEAGE_FOLDER,
                             &(struct folder_visitor){.prefix = "", .self = &markers, .visit = visit_marker},
                             &store->limits, err);
}

static bool is_first_deleted(const struct name_list *list, const bool *deletes, size_t at)
{
    for (size_t i = 0; deletes[at] && i < at; i++)
        if (deletes[i] && cluster_id_equals(list->names[i].cluster, list->names[at].cluster))
            return false;
    return deletes[at];
}

static bool delete_selected(struct store *store, const struct name_list *list,
                            const struct snapshot_retention *retention, struct usher_error *err)
{
    bool is_done = true, *deletes = calloc(list->count + 1, sizeof *deletes);

    if (deletes == NULL)
        return usher_error_set(err, "out of memory");
    snapshot_retention_decide(retention, list->names, list->count, deletes);
    for (size_t i = 0; is_done && i < list->count; i++)
        is_done =
            !is_first_deleted(list, deletes, i) || prune_cluster(store, list, deletes, list->names[i].cluster, err);
    free(deletes);
    return is_done;
}

bool store_prune(struct store *store, const struct snapshot_retention *retention, const struct store_limits *limits,
                 struct usher_error *err)
{
    struct snapshot_retention facts = *retention;
    struct name_list list = {0};
    bool is_done;

    if (store->location.is_single || (retention->keep_for_s == 0 && (retention->keep == 0 || store->s3 != NULL)))
        return true;
    store->limits = *limits;
    is_done = store_list_names(store, &list, err) && find_last_changes(store, &list, &facts, err) &&
              delete_selected(store, &list, &facts, err);
    free(list.names);
    return is_done;
}

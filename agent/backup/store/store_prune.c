/* Retention: deletes old snapshots, and the segments and markers that only they needed. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/continuous/segment.h"
#include "backup/store/s3/s3.h"
#include "objects.h"
#include "store_lineage.h"
#include "usher/backup/rules/timeline_plan.h"

/* Each refusal is an entry in an audit log, and credentials that may not delete get one for every file. */
enum { REFUSALS_MAX = 64 };

struct pruning {
    struct store *store;
    struct store_location queue[S3_DELETES_MAX]; /* files of one kind */
    size_t queued;
    uint64_t *counter;        /* of that kind, in store->deleted */
    unsigned refusals;        /* consecutive, of that kind */
    uint64_t remaining;       /* files that were refused or skipped */
    struct usher_error cause; /* of the first refusal */
};

/* An absent file is a success. */
static bool delete_file(struct store *store, const struct store_location *file, struct usher_error *err)
{
    if (store->s3 != NULL)
        return s3_delete(store->s3, file, &store->limits, err);
    return unlink(file->path) == 0 || errno == ENOENT ||
           usher_error_errno(err, errno, "cannot delete the old backup %s", file->path);
}

/* Fails only if no further delete could succeed. */
static bool delete_queued(struct pruning *pruning, struct usher_error *err)
{
    struct store *store = pruning->store;
    bool is_deleted[S3_DELETES_MAX] = {0};
    size_t count = pruning->queued;

    pruning->queued = 0;
    if (store->s3 != NULL)
        s3_try_deletes(store->s3, pruning->queue, count, &store->limits, is_deleted);
    for (size_t i = 0; i < count; i++) {
        store_note_progress(&store->limits);
        if (is_deleted[i] || delete_file(store, &pruning->queue[i], err)) {
            ++*pruning->counter;
            pruning->refusals = 0;
            continue;
        }
        if (store_is_unavailable(store) || store_should_abort(&store->limits, err))
            return false;
        if (pruning->remaining++ == 0)
            pruning->cause = *err;
        pruning->refusals++;
    }
    return true;
}

/* `folder` "" is the location itself. Call delete_queued() after the last file of a kind. */
static bool enqueue(struct pruning *pruning, const char *folder, const char *name, struct usher_error *err)
{
    struct store *store = pruning->store;
    struct store_location parent = store->location;

    if (pruning->refusals >= REFUSALS_MAX) {
        pruning->remaining++;
        return true;
    }
    if ((folder[0] != '\0' && !store_location_join(&store->location, folder, &parent, err)) ||
        !store_location_join(&parent, name, &pruning->queue[pruning->queued], err))
        return false;
    return ++pruning->queued < S3_DELETES_MAX || delete_queued(pruning, err);
}

static void begin_kind(struct pruning *pruning, uint64_t *counter)
{
    pruning->counter = counter;
    pruning->refusals = 0;
}

struct store_deletions store_deleted(const struct store *store) { return store->deleted; }

/* --- segments --- */
struct sweep {
    struct pruning *pruning;
    char folder[SEGMENT_NAME_BYTES];
    uint64_t before;   /* deletes the segments that end before this revision; 0 = only lists them */
    uint64_t out_last; /* the highest revision of the segments that were listed */
    bool has_enough;
};

static bool visit_segment(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct sweep *sweep = self;
    struct segment_name name;

    store_note_progress(&sweep->pruning->store->limits);
    if (item->is_folder || !segment_name_read(item->name, &name))
        return true;
    sweep->out_last = name.last > sweep->out_last ? name.last : sweep->out_last;
    sweep->has_enough |= (sweep->before > 0 && name.first >= sweep->before) || sweep->pruning->refusals >= REFUSALS_MAX;
    return name.last >= sweep->before || enqueue(sweep->pruning, sweep->folder, item->name, err);
}

/* Visits the segments that begin at the revision `from` or later. */
static bool sweep_segments(struct pruning *pruning, struct cluster_id cluster, uint64_t from, struct sweep *sweep,
                           struct usher_error *err)
{
    char after[SEGMENT_NAME_BYTES];
    const struct folder_visitor visitor = {.prefix = "",
                                           .self = sweep,
                                           .visit = visit_segment,
                                           .after = from > 0 ? after : NULL,
                                           .has_enough = &sweep->has_enough};

    sweep->pruning = pruning;
    segment_folder_write(cluster, sweep->folder);
    segment_name_start(from, after);
    return store_object_list(pruning->store, sweep->folder, &visitor, &pruning->store->limits, err);
}

/* A cluster without a snapshot has nothing to hold. */
static bool find_last_changes(struct pruning *pruning, const struct name_list *list,
                              struct snapshot_retention *retention, struct usher_error *err)
{
    for (size_t i = 0; retention->record != NULL && i < retention->record->replaced_count; i++) {
        struct cluster_id cluster = retention->record->replaced[i];
        struct sweep sweep = {0};
        uint64_t latest = 0;

        for (size_t at = 0; at < list->count; at++)
            latest = cluster_id_equals(list->names[at].cluster, cluster) ? list->names[at].revision : latest;
        if (latest > 0 && !sweep_segments(pruning, cluster, timeline_listing_start(latest), &sweep, err))
            return false;
        retention->last_changes[i] = sweep.out_last;
    }
    return true;
}

/* --- markers --- */
/* The newest of each kind always stays, because it links the cluster's successors with its ancestors. The first stays
 * too, because it dates the restore. */
struct marker_sweep {
    struct pruning *pruning;
    struct cluster_id cluster;
    int64_t until_s;                    /* deletes its markers up to this time */
    char expired[3][MARKER_NAME_BYTES]; /* by kind: deleted once a later one is listed; "" = none */
    bool has_first;
};

static bool visit_marker(void *self, const struct folder_item *item, struct usher_error *err)
{
    struct marker_sweep *sweep = self;
    struct lineage_marker marker;
    char *expired;

    if (item->is_folder || !marker_name_read(item->name, &marker) || !cluster_id_equals(marker.cluster, sweep->cluster))
        return true;
    if (!sweep->has_first) {
        sweep->has_first = true;
        return true;
    }
    expired = sweep->expired[marker.is_copy ? 2 : cluster_id_is_known(marker.origin.source) ? 1 : 0];
    if (strcmp(item->name, expired) < 0) /* the server does not sort */
        return enqueue(sweep->pruning, LINEAGE_FOLDER, item->name, err);
    if (expired[0] != '\0' && !enqueue(sweep->pruning, LINEAGE_FOLDER, expired, err))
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
static bool prune_cluster(struct pruning *pruning, const struct name_list *list, const bool *deletes,
                          struct cluster_id cluster, struct usher_error *err)
{
    struct store *store = pruning->store;
    struct sweep segments = {.before = snapshot_retention_oldest_kept(list->names, list->count, deletes, cluster)};
    struct marker_sweep markers = {.pruning = pruning, .cluster = cluster};
    const struct folder_visitor visitor = {.prefix = "", .self = &markers, .visit = visit_marker};
    uint64_t remaining = pruning->remaining;
    char name[SNAPSHOT_NAME_BYTES];

    begin_kind(pruning, &store->deleted.other_files);
    if (!sweep_segments(pruning, cluster, 0, &segments, err) || !delete_queued(pruning, err))
        return false;
    if (segments.before == UINT64_MAX && pruning->remaining > remaining)
        return true; /* without a snapshot, no later run would look at this cluster */
    if (segments.before == UINT64_MAX)
        remove_empty_directory(store, segments.folder);
    begin_kind(pruning, &store->deleted.snapshots);
    for (size_t i = 0; i < list->count; i++) {
        if (!deletes[i] || !cluster_id_equals(list->names[i].cluster, cluster))
            continue;
        snapshot_name_write(&list->names[i], name);
        if (!enqueue(pruning, "", name, err))
            return false;
        markers.until_s = segments.before == UINT64_MAX ? INT64_MAX : snapshot_time_to_unix(list->names[i].time);
    }
    if (!delete_queued(pruning, err))
        return false;
    begin_kind(pruning, &store->deleted.other_files);
    return store_object_list(store, LINEAGE_FOLDER, &visitor, &store->limits, err) && delete_queued(pruning, err);
}

static bool is_first_deleted(const struct name_list *list, const bool *deletes, size_t at)
{
    for (size_t i = 0; deletes[at] && i < at; i++)
        if (deletes[i] && cluster_id_equals(list->names[i].cluster, list->names[at].cluster))
            return false;
    return deletes[at];
}

static bool delete_selected(struct pruning *pruning, const struct name_list *list,
                            const struct snapshot_retention *retention, struct usher_error *err)
{
    bool is_done = true, *deletes = calloc(list->count + 1, sizeof *deletes);

    if (deletes == NULL)
        return usher_error_set(err, "out of memory");
    snapshot_retention_decide(retention, list->names, list->count, deletes);
    for (size_t i = 0; is_done && i < list->count; i++)
        is_done =
            !is_first_deleted(list, deletes, i) || prune_cluster(pruning, list, deletes, list->names[i].cluster, err);
    free(deletes);
    return is_done;
}

bool store_prune(struct store *store, const struct snapshot_retention *retention, const struct store_limits *limits,
                 struct usher_error *err)
{
    struct snapshot_retention facts = *retention;
    struct pruning pruning = {.store = store};
    struct name_list list = {0};
    bool is_done;

    if (store->location.is_single || (retention->keep_for_s == 0 && (retention->keep == 0 || store->s3 != NULL)))
        return true;
    store->limits = *limits;
    is_done = store_list_names(store, &list, err) && find_last_changes(&pruning, &list, &facts, err) &&
              delete_selected(&pruning, &list, &facts, err);
    free(list.names);
    if (!is_done || pruning.remaining == 0)
        return is_done;
    usher_error_message(err, &pruning.cause.message);
    return usher_error_wrap(err, "at least %llu remain", (unsigned long long)pruning.remaining);
}

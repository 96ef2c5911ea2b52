#include "location_check.h"

#include <stdlib.h>

#include "backup/continuous/timeline_parts.h"
#include "backup/store/store_lineage.h"
#include "usher/io/job_api.h"
#include "usher/record/saved_origin.h"

/* From the snapshot that a restore of the newest change would use. */
static uint64_t restorable_revision(const struct name_list *snapshots, const struct timeline *segments,
                                    struct cluster_id cluster)
{
    uint64_t highest = 0;

    for (size_t i = 0; i < snapshots->count; i++)
        if (cluster_id_equals(snapshots->names[i].cluster, cluster) && snapshots->names[i].revision > highest)
            highest = snapshots->names[i].revision;
    return highest > 0 ? timeline_reach(segments, cluster, highest) : 0;
}

static void describe_writers(const struct lineage *lineage, struct cluster_id cluster, struct location_finding *out)
{
    const struct lineage_cluster *own = lineage_find(lineage, cluster), *other = lineage_other_writer(lineage, cluster);

    if (own != NULL && own->is_copy && own->parent != NULL)
        out->copy_of = own->parent->id;
    if (other == NULL)
        return;
    out->other = other->id;
    out->other_wrote_at_s = other->last_write_s;
    out->is_other_a_copy = other->is_copy;
}

static void mark(struct store *store, const struct store_limits *limits, const struct lineage_marker *marker)
{
    struct usher_error why = {0};

    if (!store_write_marker(store, marker, limits, &why))
        fprintf(stderr, JOB_WARNING_PREFIX "cannot record the origin of a cluster in the backup location: %s\n",
                why.text);
}

/* An older agent may have taken this cluster's snapshots, and a copy may have only write-only credentials. */
void location_add_missing_markers(struct store *store, const struct store_limits *limits, const char *data_dir)
{
    const struct lineage *lineage = store->lineage;
    const struct lineage_cluster *own = lineage_find(lineage, store->running);
    struct cluster_origin origin;

    if (lineage == NULL)
        return;
    if (own != NULL && own->last_write_s > 0 && !cluster_origin_is_known(&own->origin) &&
        saved_origin_read(data_dir, store->running, &origin, NULL) && cluster_origin_is_known(&origin))
        mark(store, limits, &(struct lineage_marker){own->id, own->last_write_s, origin, .is_copy = false});
    for (const struct lineage_cluster *one = lineage->of; one < lineage->of + lineage->count; one++)
        if (lineage_needs_copy_marker(one))
            mark(store, limits, &(struct lineage_marker){one->id, one->last_write_s, one->origin, .is_copy = true});
}

static bool inspect(struct store *store, const struct store_limits *limits, const struct name_list *snapshots,
                    struct location_finding *out, struct usher_error *err)
{
    struct timeline segments;

    if (!store_read_markers(store, snapshots, err) || !timeline_list(store, limits, TIMELINE_TAILS, &segments, err))
        return false;
    timeline_add_to_lineage(&segments, store->lineage);
    out->revision = restorable_revision(snapshots, &segments, store->running);
    describe_writers(store->lineage, store->running, out);
    timeline_free(&segments);
    return true;
}

bool location_check(struct store *store, const struct store_limits *limits, struct cluster_id cluster,
                    struct location_finding *out, struct usher_error *err)
{
    struct location_finding finding = {0};
    struct name_list snapshots = {0};
    bool is_checked;

    store->limits = *limits;
    store_set_running_cluster(store, cluster);
    if (store_list_names(store, &snapshots, err))
        is_checked = snapshots.count == 0 || inspect(store, limits, &snapshots, &finding, err);
    else /* a directory or bucket that was deleted has no backup */
        is_checked = snapshots.count == 0 && store_is_absent(store, &store->location);
    free(snapshots.names);
    if (is_checked)
        *out = finding;
    return is_checked;
}

/* `etcd-usher check-location LOCATION CLUSTER_ID`: the job that lists a backup location for a running cluster. It
 * reports what can be restored and who else writes there, and adds the markers that are missing. */
#include <stdlib.h>

#include "backup/continuous/timeline_parts.h"
#include "backup/store/store_lineage.h"
#include "location_finding.h"
#include "location_job.h"
#include "usher/backup/entry_points.h"
#include "usher/io/job_api.h"
#include "usher/record/origin_json.h"
#include "usher/util/json_fields.h"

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
static void add_missing_markers(const struct settings *settings, struct store *store, const struct store_limits *limits,
                                struct cluster_id cluster)
{
    const struct lineage *lineage = store->lineage;
    const struct lineage_cluster *own = lineage_find(lineage, cluster);
    const struct cluster_origin origin = origin_file_read(settings->data_dir, cluster);

    if (own != NULL && own->last_write_s > 0 && !cluster_origin_is_known(&own->origin) &&
        cluster_origin_is_known(&origin))
        mark(store, limits, &(struct lineage_marker){cluster, own->last_write_s, origin, .is_copy = false});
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

static bool check(const struct settings *settings, struct store *store, struct usher_error *err)
{
    const struct store_limits limits = location_job_limits(settings);
    struct location_finding finding = {0};
    struct name_list snapshots = {0};
    struct cluster_id cluster;
    bool is_checked;

    if (!location_job_read_cluster(settings->operands[1], &cluster, err))
        return false;
    if (settings->is_scheduled)
        fprintf(stderr, JOB_PROGRESS_PREFIX "listing %.300s\n", settings->operands[0]);
    store->limits = limits;
    store_set_running_cluster(store, cluster);
    if (store_list_names(store, &snapshots, err))
        is_checked = snapshots.count == 0 || inspect(store, &limits, &snapshots, &finding, err);
    else /* a directory or bucket that was deleted has no backup */
        is_checked = snapshots.count == 0 && store_is_absent(store, &store->location);
    free(snapshots.names);
    if (is_checked && store->lineage != NULL && settings->is_scheduled)
        add_missing_markers(settings, store, &limits, cluster);
    return is_checked &&
           (json_print_line(stdout, location_finding_new(&finding)) || usher_error_set(err, "cannot print the result"));
}

enum usher_exit command_check_location(const struct command *command, int argc, char *argv[])
{
    return location_job_run(command, argc, argv, &(struct location_job){.operand_count = 2, .attempt = check});
}

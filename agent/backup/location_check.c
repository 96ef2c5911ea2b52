#include "location_check.h"

#include "backup/store/store_lineage.h"
#include "usher/backup/continuous/timeline.h"
#include "usher/io/job_api.h"
#include "usher/record/saved_origin.h"

static void describe_others(const struct lineage *lineage, struct cluster_id cluster, struct location_finding *out)
{
    const struct lineage_cluster *own = lineage_find(lineage, cluster), *other = lineage_other_head(lineage, cluster);
    const struct lineage_cluster *recovered;

    if (own == NULL || !own->has_files || other == NULL)
        return;
    if (own->is_copy && own->parent != NULL)
        out->copy_of = own->parent->id;
    out->other = other->id;
    out->other_wrote_at_s = other->last_write_s;
    out->is_other_a_copy = other->is_copy;
    recovered = lineage_choose(lineage, (struct lineage_reader){0}).head;
    if (recovered != NULL)
        out->recovered = recovered->id;
}

/* An older agent may have taken this cluster's snapshots. */
void location_add_missing_marker(struct store *store, const struct store_limits *limits, const char *data_dir)
{
    const struct lineage_cluster *own = lineage_find(store->lineage, store->reader.named);
    struct lineage_marker marker = {.cluster = store->reader.named};
    struct usher_error why = {0};

    if (own == NULL || !own->has_files || cluster_origin_is_known(&own->origin) ||
        !saved_origin_read(data_dir, own->id, &marker.origin, NULL) || !cluster_origin_is_known(&marker.origin))
        return;
    marker.at_s = own->last_write_s;
    if (!store_write_marker(store, &marker, limits, &why))
        fprintf(stderr, JOB_WARNING_PREFIX "cannot record the origin of this cluster in the backup location: %s\n",
                why.text);
}

bool location_check(struct store *store, const struct store_limits *limits, struct cluster_id cluster,
                    struct location_finding *out, struct usher_error *err)
{
    struct timeline_survey survey;

    store->reader.named = cluster;
    if (!timeline_survey(&(struct timeline_request){.store = store, .limits = limits}, &survey, err))
        return false;
    *out = (struct location_finding){.revision = survey.newest,
                                     .oldest_revision = survey.oldest,
                                     .oldest_s = survey.oldest_s,
                                     .newest_s = survey.newest_s};
    /* Its snapshots contradict each other. No file is missing, so another snapshot would not help. */
    if (store->result.reason == REASON_STORE_AMBIGUOUS && store->choice.latest != NULL)
        out->revision = store->choice.latest->newest;
    message_quote(&survey.refusal, out->refusal, sizeof out->refusal);
    describe_others(store->lineage, cluster, out);
    return true;
}

#include "usher/backup/rules/lineage.h"

#include "schedule_decision.h"
#include "usher/cluster/record_restore.h"

/* Lifecycle rules count whole days, so a more recent marker would gain little. */
enum { COPY_MARKER_AGAIN_S = 60 * 60 };

static int64_t later(int64_t a, int64_t b) { return a > b ? a : b; }

/* Returns `count` if the cluster is not listed. */
static size_t index_of(const struct lineage *lineage, struct cluster_id cluster)
{
    size_t at = 0;

    while (at < lineage->count && !cluster_id_equals(lineage->of[at].id, cluster))
        at++;
    return at;
}

static struct lineage_cluster *find_or_add(struct lineage *lineage, struct cluster_id cluster)
{
    size_t at = index_of(lineage, cluster);

    if (at == LINEAGE_MAX || !cluster_id_is_known(cluster))
        return NULL;
    if (at == lineage->count)
        lineage->of[lineage->count++].id = cluster;
    return &lineage->of[at];
}

void lineage_add_write(struct lineage *lineage, struct cluster_id cluster, int64_t at_s)
{
    struct lineage_cluster *entry = find_or_add(lineage, cluster);

    if (entry == NULL)
        return;
    if (entry->first_write_s == 0 || at_s < entry->first_write_s)
        entry->first_write_s = at_s;
    entry->last_write_s = later(entry->last_write_s, at_s);
}

static bool add_if_known(struct lineage *lineage, struct cluster_id cluster)
{
    return !cluster_id_is_known(cluster) || find_or_add(lineage, cluster) != NULL;
}

bool lineage_add_marker(struct lineage *lineage, const struct lineage_marker *marker)
{
    struct lineage_cluster *entry = find_or_add(lineage, marker->cluster);

    if (entry == NULL || !add_if_known(lineage, marker->origin.replaced) ||
        !add_if_known(lineage, marker->origin.source))
        return false;
    (void)cluster_origin_merge(&entry->origin, &marker->origin);
    if (marker->is_copy)
        entry->marked_as_copy_s = later(entry->marked_as_copy_s, marker->at_s);
    lineage_add_write(lineage, marker->cluster, marker->at_s);
    return true;
}

/* --- the judgement ------------------------------------------------------------------------------------------------ */
/* Anyone who may write to the location can name a cycle, so every walk over the ancestors counts its steps. */
static bool is_or_replaced(const struct lineage *lineage, const struct lineage_cluster *cluster,
                           struct cluster_id other)
{
    for (size_t steps = 0; cluster != NULL && steps < lineage->count; steps++) {
        if (cluster_id_equals(cluster->id, other))
            return true;
        cluster = lineage_find(lineage, cluster->origin.replaced);
    }
    return false;
}

/* Production may be restored from its own copy, and is still production. */
static bool has_own_data(const struct lineage *lineage, const struct lineage_cluster *cluster)
{
    const struct lineage_cluster *source = lineage_find(lineage, cluster->origin.source);

    for (size_t steps = 0; source != NULL && steps < lineage->count; steps++) {
        const struct cluster_origin *origin = &source->origin;
        if (is_or_replaced(lineage, cluster, source->id))
            return true;
        source = lineage_find(lineage, cluster_id_is_known(origin->source) ? origin->source : origin->replaced);
    }
    return false;
}

/* A source without files here, such as one in another location, says nothing about this one. */
static void find_parent(const struct lineage *lineage, struct lineage_cluster *cluster)
{
    const struct lineage_cluster *source = lineage_find(lineage, cluster->origin.source);

    cluster->has_replaced_parent = cluster_id_is_known(cluster->origin.replaced) &&
                                   (source == NULL || source->last_write_s == 0 || has_own_data(lineage, cluster));
    cluster->parent = cluster->has_replaced_parent ? lineage_find(lineage, cluster->origin.replaced) : source;
}

static void extend_life_of_predecessors(struct lineage *lineage, struct lineage_cluster *cluster)
{
    int64_t alive_s = cluster_id_equals(cluster->id, lineage->running) ? INT64_MAX : cluster->last_write_s;

    for (size_t steps = 0; steps < lineage->count; steps++) {
        cluster->alive_s = later(cluster->alive_s, alive_s);
        if (!cluster->has_replaced_parent || cluster->parent == NULL)
            return;
        cluster = &lineage->of[cluster->parent - lineage->of];
    }
}

static bool has_branched_off(const struct lineage_cluster *cluster)
{
    return cluster->marked_as_copy_s > 0 || (!cluster->has_replaced_parent && cluster->parent != NULL &&
                                             cluster->parent->alive_s > cluster->origin.restored_at_s);
}

static bool descends_from_a_branch(const struct lineage *lineage, const struct lineage_cluster *cluster)
{
    for (size_t steps = 0; cluster != NULL && steps < lineage->count; steps++, cluster = cluster->parent)
        if (has_branched_off(cluster))
            return true;
    return false;
}

void lineage_judge(struct lineage *lineage)
{
    (void)find_or_add(lineage, lineage->running);
    for (size_t i = 0; i < lineage->count; i++)
        find_parent(lineage, &lineage->of[i]);
    for (size_t i = 0; i < lineage->count; i++)
        extend_life_of_predecessors(lineage, &lineage->of[i]);
    for (size_t i = 0; i < lineage->count; i++)
        lineage->of[i].is_copy = descends_from_a_branch(lineage, &lineage->of[i]);
}

/* --- questions ---------------------------------------------------------------------------------------------------- */
const struct lineage_cluster *lineage_find(const struct lineage *lineage, struct cluster_id cluster)
{
    size_t at = lineage != NULL ? index_of(lineage, cluster) : 0;

    return lineage != NULL && at < lineage->count ? &lineage->of[at] : NULL;
}

bool lineage_is_copy(const struct lineage *lineage, struct cluster_id cluster)
{
    const struct lineage_cluster *entry = lineage_find(lineage, cluster);

    return entry != NULL && entry->is_copy;
}

static const struct lineage_cluster *root_of(const struct lineage *lineage, const struct lineage_cluster *cluster)
{
    for (size_t steps = 0; cluster->parent != NULL && steps < lineage->count; steps++)
        cluster = cluster->parent;
    return cluster;
}

/* A recovery may be given up, and repeated from an earlier snapshot. */
bool lineage_supersedes(const struct lineage *lineage, struct cluster_id cluster, struct cluster_id other)
{
    const struct lineage_cluster *entry = lineage_find(lineage, cluster), *earlier = lineage_find(lineage, other);
    bool is_related = entry != NULL && earlier != NULL && root_of(lineage, entry) == root_of(lineage, earlier);

    if (entry == NULL || earlier == NULL || entry == earlier)
        return false;
    if (is_or_replaced(lineage, entry, other))
        return true;
    for (size_t steps = 0; is_related && entry != NULL && steps < lineage->count; steps++, entry = entry->parent)
        if (entry->parent == earlier || earlier->last_write_s < entry->origin.restored_at_s)
            return true;
    return false;
}

bool lineage_is_open(const struct lineage *lineage)
{
    for (size_t i = 0; lineage != NULL && i < lineage->count; i++) {
        const struct lineage_cluster *entry = &lineage->of[i];
        if (!entry->has_replaced_parent && !entry->is_copy && entry->parent != NULL && entry->parent->alive_s > 0)
            return true;
    }
    return false;
}

const struct lineage_cluster *lineage_other_writer(const struct lineage *lineage, struct cluster_id cluster)
{
    const struct lineage_cluster *own = lineage_find(lineage, cluster), *latest = NULL;

    for (size_t i = 0; own != NULL && own->first_write_s > 0 && i < lineage->count; i++) {
        const struct lineage_cluster *other = &lineage->of[i];
        if (other != own && other->last_write_s > own->first_write_s &&
            (latest == NULL || other->last_write_s > latest->last_write_s) &&
            !lineage_supersedes(lineage, cluster, other->id))
            latest = other;
    }
    return latest;
}

bool lineage_needs_copy_marker(const struct lineage_cluster *cluster)
{
    return cluster->is_copy && cluster_origin_is_known(&cluster->origin) &&
           cluster->last_write_s - cluster->marked_as_copy_s >= COPY_MARKER_AGAIN_S;
}

/* The permit forget= after a restore leaves the list `replaced` as it is, and adds to `forgotten`. */
struct cluster_origin lineage_recorded_origin(const struct set_record *record, struct cluster_id cluster)
{
    enum restore_phase phase = set_record_restore_phase(record);
    struct cluster_id source = schedule_cluster_in_name(record->restore.location);
    struct cluster_origin origin = {0};

    if (record->state != RECORD_CLUSTER || !cluster_id_equals(record->cluster, cluster) ||
        record->forgotten_count == 0 || !set_record_replaced(record, record->forgotten[record->forgotten_count - 1]))
        return origin;
    origin.replaced = record->forgotten[record->forgotten_count - 1];
    if ((phase == RESTORE_PHASE_JOINING || phase == RESTORE_PHASE_COMPLETE) && cluster_id_differs(source, cluster) &&
        !set_record_replaced(record, source) && record->restore.at_s > 0) {
        origin.source = source;
        origin.restored_at_s = record->restore.at_s;
    }
    return origin;
}

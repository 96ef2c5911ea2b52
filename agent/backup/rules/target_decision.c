#include "target_decision.h"

/* Without a revision bump, a revision beyond a cluster's backup may also be one that its restore gave up. */
struct timeline_choice target_choose_cluster(const struct timeline *timeline, const struct revision_target *target)
{
    bool is_preferred = target->is_named || (target->prefers_own && target->is_own);
    uint64_t revision = target->revision, newest = timeline_extent_of(timeline, target->head).newest;
    struct timeline_choice choice =
        timeline_choose_by_revision(timeline, revision, is_preferred ? target->head : (struct cluster_id){0});

    if (newest == 0) /* it has no backup yet */
        newest = target->own_start;
    if (newest == 0 || newest >= revision || cluster_id_equals(choice.cluster, target->head))
        return choice;
    if (!target->is_named && (!target->is_own || target->own_revision < revision))
        return choice;
    if (is_preferred || timeline_extent_of(timeline, choice.cluster).newest < revision)
        return (struct timeline_choice){.cluster = target->head};
    choice.rival = target->head;
    return choice;
}

/* A recovered cluster whose uploads fail has no marker in the location. Only its volume knows its parent. */
static bool had_reader_left(const struct backup_end *end)
{
    const struct cluster_origin *origin = &end->reader.origin;

    return !cluster_id_is_known(end->reader.named) && cluster_id_equals(origin->source, end->cluster) &&
           origin->restored_at_s < end->time_s;
}

static bool was_replaced_before_upload(const struct backup_end *end)
{
    const struct last_restore *restore = &end->reader.restore;

    return !cluster_id_is_known(end->reader.named) && cluster_id_equals(restore->replaced, end->cluster) &&
           restore->replaced_revision > end->revision;
}

enum end_verdict target_judge_end(const struct backup_end *end)
{
    bool is_own = cluster_id_equals(end->cluster, end->reader.own);

    if (is_own && end->own_revision > end->revision && end->confirmed != end->revision)
        return END_NOT_UPLOADED;
    if (is_own && end->has_quorum)
        return end->is_exact && end->own_revision < end->revision ? END_DIVERGED : END_IDLE;
    if (end->is_exact && (end->may_have_been_replaced || had_reader_left(end) || was_replaced_before_upload(end)))
        return END_OF_AN_ANCESTOR;
    return END_UNKNOWN;
}

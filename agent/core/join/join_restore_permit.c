/* B1: a set replaces its cluster with a snapshot. This needs both the permit restore=CLUSTER_ID in the set record and
 * --restore-from, so a leftover permit alone blocks nothing. It is the only permit that a row looks for, because it
 * stops members that would otherwise start. The cluster is not abandoned until the snapshot is on the volume. The
 * member that would bootstrap an empty set begins the restore. */
#include "join_rows.h"

/* Returns the cluster of the volume's data or, if that is unreadable, the one last stored in usher.json. */
static struct cluster_id cluster_of_data(const struct join_facts *facts)
{
    if (facts->wal.state == WAL_NONE)
        return (struct cluster_id){0};
    return facts->wal.state == WAL_IDS ? facts->wal.cluster : facts->volume.cluster;
}

/* Returns the volume's state after an archive, which clears it. A volume without data keeps its state, which may forbid
 * a bootstrap, unless that state is of a cluster that `record` has forgotten. */
static struct volume_facts volume_after_archive(const struct join_facts *facts, const struct set_record *record)
{
    struct volume_facts volume = facts->volume;

    if (facts->wal.state != WAL_NONE || set_record_forgot(record, facts->volume.cluster))
        volume = (struct volume_facts){.is_readable = facts->volume.is_readable};
    return volume;
}

/* Returns the bootstrap decision for an empty volume and the given `record`. */
static struct join_decision decide_as_if_empty(const struct join_facts *facts, const struct set_record *record)
{
    struct join_facts empty = *facts;

    empty.record = record;
    empty.wal = (struct wal_facts){.state = WAL_NONE};
    empty.volume = volume_after_archive(facts, record);
    if (set_record_forgot(record, empty.bootstrap.remembered))
        empty.bootstrap.remembered = (struct cluster_id){0};
    return bootstrap_decide(&empty);
}

/* Wait until no member of the old cluster runs: writes that it still accepts would be lost. */
static struct join_decision wait_with(const struct join_facts *facts, const struct join_decision *bootstrap)
{
    enum reason reason = REASON_RESTORE_HELD_UP;

    if (bootstrap->reason == REASON_SNAPSHOT_COMES || bootstrap->reason == REASON_NO_SNAPSHOT ||
        bootstrap->reason == REASON_SNAPSHOT_TOO_NEW || bootstrap->reason == REASON_NOTES_UNREADABLE ||
        bootstrap->reason == REASON_VOLUME_HAS_TRACE || bootstrap->reason == REASON_NONCE_USED)
        return *bootstrap;
    if (bootstrap->reason == REASON_FOUND || bootstrap->reason == REASON_FOUNDING_PLANNED ||
        bootstrap->reason == REASON_RESTORE_UNSAID)
        reason = REASON_RESTORE_UNSAID;
    else if (bootstrap->reason == REASON_NOT_THE_ONE || bootstrap->reason == REASON_CLAIMED_BY_OTHER)
        reason = REASON_RESTORE_AWAITED;
    return join_about(join_wait(reason, JOIN_AGAIN_MS), facts->wal.member, cluster_of_data(facts));
}

static struct join_decision begin(const struct join_facts *facts, const struct permit *permit)
{
    struct set_record record = *facts->record;
    struct join_decision bootstrap, decision;

    (void)set_record_replace(&record);
    bootstrap = decide_as_if_empty(facts, &record);
    if (bootstrap.reason != REASON_FOUND_FROM_SNAPSHOT)
        return wait_with(facts, &bootstrap);
    if (facts->others_may_run)
        return join_about(join_wait(REASON_RESTORE_HELD_UP, JOIN_AGAIN_MS), facts->wal.member, facts->record->cluster);
    decision = join_about(join_act(JOIN_FORGET, REASON_RESTORE_BEGINS), (struct member_id){0}, facts->record->cluster);
    decision.used_permit = *permit;
    return decision;
}

/* The restored cluster is running, but is not recorded yet. */
static bool new_cluster_responds(const struct join_facts *facts)
{
    for (size_t i = 0; i < facts->view->endpoint_count; i++)
        if (cluster_id_differs(facts->view->endpoints[i].cluster, cluster_of_data(facts)))
            return true;
    return false;
}

/* This data's cluster has been replaced. The bootstrap member archives its data first, and the others once the new
 * cluster exists. */
static struct join_decision archive_replaced(const struct join_facts *facts)
{
    struct join_decision bootstrap = {.reason = REASON_FOUND_FROM_SNAPSHOT};

    if (facts->record->state != RECORD_CLUSTER)
        bootstrap = decide_as_if_empty(facts, facts->record);
    if (bootstrap.reason != REASON_FOUND_FROM_SNAPSHOT && new_cluster_responds(facts))
        bootstrap = join_wait(REASON_CLAIMED_BY_OTHER, JOIN_AGAIN_MS);
    return bootstrap.reason == REASON_FOUND_FROM_SNAPSHOT ? join_archive_or_refuse(facts, REASON_ARCHIVE_REPLACED)
                                                          : wait_with(facts, &bootstrap);
}

bool join_follows_restore_permit(const struct join_facts *facts, struct join_decision *out)
{
    const struct set_record *record = facts->record;
    struct cluster_id ours = cluster_of_data(facts);
    const struct permit *permit;

    /* Data that this user may not read could not be archived, so do not abandon the cluster. */
    if (record == NULL || record->state < RECORD_EMPTY || facts->wal.is_denied)
        return false;
    permit = record->state == RECORD_CLUSTER && facts->settings.restores
                 ? permit_find(&record->permits, PERMIT_RESTORE, record->cluster.value, NULL)
                 : NULL;
    if (permit != NULL && !cluster_id_differs(ours, record->cluster)) {
        *out = begin(facts, permit);
        return true;
    }
    if (!set_record_replaced(record, ours))
        return false;
    /* That cluster has a quorum, whatever the record says. After a restore request, that quorum is another site's half
     * of a split brain. */
    if (join_cluster_state(facts) == LIVE_REACHABLE && cluster_id_equals(facts->view->cluster, ours) &&
        record->restore.id[0] == '\0')
        return false;
    *out = archive_replaced(facts);
    return true;
}

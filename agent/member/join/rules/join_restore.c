/* Rows R0 to R10 of the join table (agent/member/restore/rules/README.md, Restore): a member's part in a restore
 * request. The request is an explicit instruction that names the bootstrap member, so the bootstrap policy and the
 * rules that protect an ordinary bootstrap do not apply. What protects it instead is that etcd has served the restored
 * data in a trial, and that every member has confirmed its stop or was declared lost. */
#include <string.h>

#include "join_rows.h"
#include "usher/cluster/quorum.h"
#include "usher/cluster/record_restore.h"
#include "usher/member/restore/rules/restore_objection.h"

/* Our own poll intervals. The bootstrap member's adds to the time in which no client is served. */
enum { RESTORE_AGAIN_MS = 500, BOOTSTRAP_MEMBER_AGAIN_MS = 100 };

static struct join_decision about_old_cluster(const struct join_facts *facts, struct join_decision decision)
{
    return join_about(decision, facts->wal.member, facts->record->restore.replaces);
}

static struct join_decision wait_for(const struct join_facts *facts, enum reason reason)
{
    return about_old_cluster(facts,
                             join_wait(reason, join_bootstraps_restore(facts) && reason == REASON_RESTORE_STOPPING
                                                   ? BOOTSTRAP_MEMBER_AGAIN_MS
                                                   : RESTORE_AGAIN_MS));
}

static struct join_decision withdraw(const struct join_facts *facts, enum reason reason)
{
    return about_old_cluster(facts, join_act(JOIN_WITHDRAW_RESTORE, reason));
}

static bool is_declared_lost(const struct set_record *record, struct member_id id)
{
    const struct record_slot *slot = set_record_find(record, id);
    const struct restore_member *member = slot != NULL ? restore_request_find(&record->restore, slot->name) : NULL;

    return member != NULL && member->is_lost;
}

/* Members that were declared lost may keep running, unless they could still elect a leader. */
static bool old_cluster_may_serve(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;
    size_t members = 0, responding = 0;

    for (size_t i = 0; i < facts->view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &facts->view->endpoints[i];
        if (cluster_id_equals(endpoint->cluster, record->cluster) && !is_declared_lost(record, endpoint->member))
            return true;
    }
    for (size_t i = 0; i < record->slot_count; i++) {
        if (record->slots[i].has_left || !member_id_is_known(record->slots[i].id))
            continue;
        members++;
        responding += cluster_view_find_endpoint(facts->view, record->cluster, record->slots[i].id) != NULL ? 1 : 0;
    }
    return responding > 0 && responding >= quorum_size(members);
}

/* The other members keep running until the bootstrap member confirms its stop. */
static struct join_decision while_trying(const struct join_facts *facts)
{
    const struct restore_request *request = &facts->record->restore;
    const struct restore_trial *trial = &facts->trial;

    if (restore_object_beyond_trial(facts) != OBJECTION_NONE || trial->state == RESTORE_TRIAL_FAILED ||
        (trial->state == RESTORE_TRIAL_SERVED && trial->revision < restore_trial_expected_revision(facts)))
        return withdraw(facts, REASON_RESTORE_UNUSABLE);
    if (request->is_for_outage && join_has_list_of(facts, request->replaces))
        return withdraw(facts, REASON_RESTORE_CHANGED);
    if (trial->state == RESTORE_TRIAL_UNKNOWN)
        return wait_for(facts, REASON_RESTORE_TRYING);
    return about_old_cluster(facts, join_act(JOIN_CONFIRM_STOP, REASON_RESTORE_STOPPING));
}

uint64_t join_highest_old_revision(const struct join_facts *facts)
{
    uint64_t stopped = restore_request_highest_stopped(&facts->record->restore);

    return stopped > facts->lost_revision ? stopped : facts->lost_revision;
}

/* The last point at which the old cluster can continue, so every doubt is settled here. */
static struct join_decision begin(const struct join_facts *facts)
{
    const struct restore_request *request = &facts->record->restore;

    if (restore_object_beyond_trial(facts) != OBJECTION_NONE)
        return withdraw(facts, REASON_RESTORE_UNUSABLE);
    if (!request->accepts_newer_data && join_highest_old_revision(facts) > request->revision)
        return withdraw(facts, REASON_RESTORE_OLDER);
    if (set_record_restore_awaited(facts->record) != NULL)
        return wait_for(facts, REASON_RESTORE_STOPPING);
    if (join_has_list_of(facts, request->replaces))
        return withdraw(facts, REASON_RESTORE_SITE_RUNS);
    if (old_cluster_may_serve(facts))
        return wait_for(facts, REASON_RESTORE_STOPPING);
    return about_old_cluster(facts, join_act(JOIN_BEGIN_RESTORE, REASON_RESTORE_BEGINS));
}

static struct join_decision join_other_site(const struct join_facts *facts)
{
    if (facts->restored.is_given_up)
        return about_old_cluster(facts, join_act(JOIN_WITHDRAW_RESTORE, REASON_RESTORE_NOTHING_TO_JOIN));
    if (set_record_restore_awaited(facts->record) != NULL)
        return wait_for(facts, REASON_RESTORE_STOPPING);
    if (!cluster_id_is_known(facts->restored.cluster))
        return wait_for(facts, REASON_RESTORE_AWAITS_SITE);
    return join_about(join_act(JOIN_BEGIN_RESTORE, REASON_RESTORE_BEGINS), facts->wal.member, facts->restored.cluster);
}

static struct join_decision while_stopping(const struct join_facts *facts)
{
    const struct restore_request *request = &facts->record->restore;
    const struct restore_member *ours = restore_request_find(request, facts->settings.slot_name);

    if (ours == NULL || !ours->has_stopped)
        return about_old_cluster(facts, join_act(JOIN_CONFIRM_STOP, REASON_RESTORE_STOPPING));
    if (restore_request_joins(request))
        return join_other_site(facts);
    return join_bootstraps_restore(facts) ? begin(facts) : wait_for(facts, REASON_RESTORE_AWAITED);
}

static bool has_restored_data(const struct join_facts *facts)
{
    return facts->wal.state == WAL_IDS && !set_record_replaced(facts->record, facts->wal.cluster);
}

/* False: the restored data is in place, and starts like any other. */
static bool while_bootstrapping(const struct join_facts *facts, struct join_decision *out)
{
    if (!join_bootstraps_restore(facts))
        *out = wait_for(facts, REASON_RESTORE_AWAITED);
    else if (has_restored_data(facts))
        return false;
    else if (restore_object_beyond_trial(facts) != OBJECTION_NONE)
        *out = wait_for(facts, REASON_RESTORE_UNUSABLE);
    else if (facts->wal.state != WAL_NONE)
        *out = join_about_data(facts, join_act(JOIN_ARCHIVE, REASON_ARCHIVE_REPLACED));
    else
        *out = join_act(JOIN_BOOTSTRAP, REASON_BOOTSTRAP_FROM_SNAPSHOT);
    return true;
}

bool join_bootstraps_restore(const struct join_facts *facts)
{
    return set_record_is_restoring(facts->record) && facts->settings.slot_name[0] != '\0' &&
           strcmp(facts->record->restore.slot, facts->settings.slot_name) == 0;
}

bool join_restore_ignores_cluster(const struct join_facts *facts)
{
    const struct set_record *record = facts->record;
    enum restore_phase phase = set_record_restore_phase(record);

    if (!set_record_is_restoring(record) || restore_request_joins(&record->restore))
        return false;
    if (!join_bootstraps_restore(facts))
        return phase != RESTORE_PHASE_TRYING;
    if (phase == RESTORE_PHASE_TRYING)
        return facts->trial.state == RESTORE_TRIAL_UNKNOWN || !record->restore.is_for_outage;
    if (phase == RESTORE_PHASE_STOPPING)
        return set_record_restore_awaited(record) != NULL;
    return !has_restored_data(facts);
}

bool join_restore_has_polled_in_full(const struct join_facts *facts)
{
    return join_bootstraps_restore(facts) && facts->record->restore.is_for_outage &&
           set_record_restore_phase(facts->record) == RESTORE_PHASE_STOPPING;
}

/* Only the record says whether a restored cluster is this set's. It may be unrecorded and about to be superseded, or be
 * another site's. A set that has no access to its record takes no part in restores. */
static bool would_join_restored_cluster(const struct join_facts *facts)
{
    return facts->wal.state == WAL_NONE && facts->is_cluster_restored && !facts->is_record_denied &&
           our_entry_find(facts).state != OUR_ENTRY_NOT_STARTED;
}

/* We have confirmed a stop, or another agent has replaced our cluster: two such members would revive the old one. */
static bool would_revive_old_cluster(const struct join_facts *facts)
{
    return facts->volume.is_stopped_for_restore || cluster_id_is_known(facts->restored.cluster);
}

bool join_has_data_without_record(const struct join_facts *facts)
{
    return facts->wal.state == WAL_IDS && facts->record != NULL && facts->record->state == RECORD_EMPTY &&
           facts->record->forgotten_count == 0;
}

/* An emptied record has lost the restore, and so may the agents. If the serving cluster is this set's, they record it
 * within moments. Otherwise it has only taken over an address, and must not keep our cluster down. */
static bool awaits_rewritten_record(const struct join_facts *facts)
{
    if (!join_has_data_without_record(facts))
        return false;
    return cluster_id_is_known(facts->restored.cluster) ||
           (facts->restored.another_serves && facts->polled_for_ms < JOIN_POLL_WINDOW_MS);
}

bool join_follows_restore(const struct join_facts *facts, struct join_decision *out)
{
    enum restore_phase phase = set_record_restore_phase(facts->record);

    if ((facts->record == NULL || facts->record->state < RECORD_EMPTY) && facts->settings.has_set_record &&
        (would_revive_old_cluster(facts) || would_join_restored_cluster(facts))) {
        *out = join_wait(REASON_RECORD_NOT_READABLE, RESTORE_AGAIN_MS);
        return true;
    }
    if (awaits_rewritten_record(facts)) {
        *out = join_about(join_wait(REASON_CLUSTERS_DISAGREE, RESTORE_AGAIN_MS), facts->wal.member,
                          facts->restored.cluster);
        return true;
    }
    if (facts->record == NULL)
        return false;
    if (set_record_restore_stops(facts->record, facts->settings.slot_name)) {
        *out = phase == RESTORE_PHASE_TRYING ? while_trying(facts) : while_stopping(facts);
        return true;
    }
    if (facts->wal.state == WAL_IDS && facts->volume.is_of_other_slot == TRI_NO &&
        set_record_has_superseded(facts->record, facts->settings.slot_name, facts->volume.nonce, facts->wal.cluster)) {
        *out = join_about(join_act(JOIN_ARCHIVE, REASON_ARCHIVE_REPLACED), facts->wal.member, (struct cluster_id){0});
        return true;
    }
    return phase == RESTORE_PHASE_BOOTSTRAPPING && while_bootstrapping(facts, out);
}

bool join_needs_restore(const struct join_facts *facts, const struct join_decision *decision)
{
    return decision->reason == REASON_QUORUM_LOST ||
           (decision->reason == REASON_CLUSTERS_DISAGREE && cluster_id_is_known(facts->restored.cluster)) ||
           (decision->reason == REASON_RECORD_HAS_CLUSTER && decision->would_help.kind == PERMIT_UNKNOWN &&
            join_may_forget(facts));
}

/* B1: a set replaces its cluster with a snapshot. This needs both the permit restore=CLUSTER_ID in the set record and
 * --restore-from, so a leftover permit alone blocks nothing. It is the only permit that a row looks for, because it
 * stops members that would otherwise start. The cluster is not abandoned until the snapshot is on the volume. The
 * member that would bootstrap an empty set begins the restore. */

/* Returns the cluster that the WAL names, even if its database is lost. Otherwise the one last stored in usher.json. */
static struct cluster_id cluster_of_data(const struct join_facts *facts)
{
    if (facts->wal.state == WAL_NONE)
        return (struct cluster_id){0};
    return cluster_id_is_known(facts->wal.cluster) ? facts->wal.cluster : facts->volume.cluster;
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
    if (bootstrap->reason == REASON_BOOTSTRAP || bootstrap->reason == REASON_BOOTSTRAP_PLANNED ||
        bootstrap->reason == REASON_RESTORE_UNSAID)
        reason = REASON_RESTORE_UNSAID;
    else if (bootstrap->reason == REASON_NOT_THE_ONE || bootstrap->reason == REASON_CLAIMED_BY_OTHER)
        reason = REASON_RESTORE_AWAITED;
    return join_about(join_wait(reason, JOIN_AGAIN_MS), facts->wal.member, cluster_of_data(facts));
}

static struct join_decision begin_by_permit(const struct join_facts *facts, const struct permit *permit)
{
    struct set_record record = *facts->record;
    struct join_decision bootstrap, decision;

    (void)set_record_replace(&record);
    bootstrap = decide_as_if_empty(facts, &record);
    if (bootstrap.reason != REASON_BOOTSTRAP_FROM_SNAPSHOT)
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

/* This data's cluster was replaced. The bootstrap member archives first, the others once the new cluster exists. */
static struct join_decision archive_replaced(const struct join_facts *facts)
{
    struct join_decision bootstrap = {.reason = REASON_BOOTSTRAP_FROM_SNAPSHOT};

    if (facts->record->state != RECORD_CLUSTER)
        bootstrap = decide_as_if_empty(facts, facts->record);
    if (bootstrap.reason != REASON_BOOTSTRAP_FROM_SNAPSHOT && new_cluster_responds(facts))
        bootstrap = join_wait(REASON_CLAIMED_BY_OTHER, JOIN_AGAIN_MS);
    return bootstrap.reason == REASON_BOOTSTRAP_FROM_SNAPSHOT ? join_archive_or_refuse(facts, REASON_ARCHIVE_REPLACED)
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
        *out = begin_by_permit(facts, permit);
        return true;
    }
    if (!set_record_replaced(record, ours))
        return false;
    /* That cluster has a quorum, whatever the record says. After a restore request, that quorum is another site's half
     * of a split brain. */
    if (join_has_list_of(facts, ours) && record->restore.id[0] == '\0')
        return false;
    *out = archive_replaced(facts);
    return true;
}

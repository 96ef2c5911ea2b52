/* Judges a restore request that was made, up to the verified result. */
#include "restore_decision.h"
#include "usher/cluster/record_restore.h"
#include "usher/cluster/version.h"

static struct restore_decision step(enum restore_step next, enum reason reason, const char *slot)
{
    return (struct restore_decision){.step = next, .reason = reason, .slot = slot};
}

/* Only the member that ran the restore tool knows whether revisions could be raised. */
static uint64_t expected_revision(const struct restore_progress *progress)
{
    const struct set_record *record = progress->record;
    const struct endpoint_view *bootstrapped =
        cluster_view_find_endpoint(progress->view, record->cluster, set_record_slot(record, record->restore.slot));
    bool was_raised = progress->raises_revisions && !restore_request_joins(&record->restore) && bootstrapped != NULL &&
                      etcd_has(version_parse(bootstrapped->version), ETCD_BUMPS_REVISION);

    return was_raised ? record->restore.min_revision : record->restore.revision;
}

static bool is_healthy_voter(const struct restore_progress *progress, const char *slot)
{
    const struct member_list *list = &progress->view->list;
    const struct member *member = member_list_find(list, set_record_slot(progress->record, slot));

    return member != NULL && !member->is_learner && progress->health.is_healthy[member - list->members];
}

/* Waiting does not help: an operator has to change something in that pod. */
static bool cannot_join(const struct volume_report *report, const struct restore_request *request)
{
    static const enum reason lasting[] = {REASON_ETCD_CANNOT_START, REASON_VOLUME_TOO_SMALL, REASON_QUOTA_TOO_SMALL,
                                          REASON_VERSION_TOO_OLD,   REASON_VERSION_TOO_NEW,  REASON_VERSION_NEEDS_PATCH,
                                          REASON_DOWNGRADE_IS_ON,   REASON_NOTES_UNREADABLE};

    if (report == NULL || !volume_report_replaced(report, request->replaces) || report->is_restoring)
        return false;
    for (size_t i = 0; i < sizeof lasting / sizeof lasting[0]; i++)
        if (report->waits_for == lasting[i])
            return true;
    return report->is_refused || report->abilities.is_writable == TRI_NO;
}

/* STEP_UNKNOWN: all are voters. A member that cannot join is reported once the others have joined. */
static struct restore_decision await_voters(const struct restore_progress *progress)
{
    const struct restore_request *request = &progress->record->restore;
    struct restore_decision decision = step(STEP_UNKNOWN, REASON_UNKNOWN, NULL);

    for (size_t i = 0; i < request->member_count; i++) {
        const char *slot = request->members[i].slot;
        if (request->members[i].is_lost || progress->is_unwanted[i] || is_healthy_voter(progress, slot))
            continue;
        if (!cannot_join(progress->reports[i], request))
            return step(STEP_WAIT, REASON_RESTORE_JOINING, slot);
        decision = step(STEP_FAIL, REASON_RESTORE_CANNOT_JOIN, slot);
    }
    return decision;
}

/* Success is a new cluster ID, the expected revision, every member a healthy voter, and a write. Once verified, a
 * restore stays complete whatever happens to the members later. */
static struct restore_decision verify(const struct restore_progress *progress, bool was_verified)
{
    uint64_t revision = cluster_view_revision(progress->view, progress->record->cluster);
    struct restore_decision voters = await_voters(progress);

    if (revision == 0)
        return step(STEP_WAIT, REASON_RESTORE_JOINING, NULL);
    if (!was_verified && voters.step != STEP_UNKNOWN)
        return voters;
    if (!was_verified && revision < expected_revision(progress))
        return step(STEP_FAIL, REASON_RESTORE_REVISION_LOW, NULL);
    if (progress->accepts_writes != TRI_YES)
        return step(progress->accepts_writes == TRI_UNKNOWN ? STEP_PROBE : STEP_WAIT, REASON_RESTORE_JOINING, NULL);
    return step(STEP_DONE, REASON_RESTORE_COMPLETE, NULL);
}

struct restore_decision restore_follow(const struct restore_progress *progress)
{
    const struct set_record *record = progress->record;
    enum restore_phase phase = set_record_restore_phase(record);
    const char *awaited;

    if (record == NULL || record->state == RECORD_UNKNOWN || record->state == RECORD_UNREADABLE)
        return step(STEP_WAIT, REASON_RECORD_NOT_READABLE, NULL);
    switch (phase) {
    case RESTORE_PHASE_TRYING: return step(STEP_WAIT, REASON_RESTORE_TRYING, record->restore.slot);
    case RESTORE_PHASE_STOPPING:
        awaited = set_record_restore_awaited(record);
        if (awaited == NULL && restore_request_joins(&record->restore))
            return step(STEP_PAUSE, REASON_RESTORE_AWAITS_SITE, NULL);
        return step(STEP_WAIT, REASON_RESTORE_STOPPING, awaited != NULL ? awaited : record->restore.slot);
    case RESTORE_PHASE_BOOTSTRAPPING: return step(STEP_WAIT, REASON_RESTORE_AWAITED, record->restore.slot);
    case RESTORE_PHASE_JOINING:
    case RESTORE_PHASE_COMPLETE: return verify(progress, phase == RESTORE_PHASE_COMPLETE);
    case RESTORE_PHASE_WITHDRAWN: return step(STEP_FAIL, REASON_RESTORE_WITHDRAWN, NULL);
    case RESTORE_PHASE_NONE: break;
    }
    return step(STEP_FAIL, REASON_RESTORE_NOT_REQUESTED, NULL);
}

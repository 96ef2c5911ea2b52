/* What a restore command does about a request that the set record already has: follow, supersede or cancel it. */
#include <string.h>

#include "restore_rows.h"
#include "usher/cluster/record_restore.h"
#include "usher/member/restore/rules/restore_join.h"

/* A refusal can prove a quorum without naming the cluster. The agents' reports then show that it is ours. */
bool restore_has_quorum(const struct restore_facts *facts)
{
    const struct cluster_view *view = facts->volumes.has_quorum ? facts->local->view : NULL;

    for (size_t i = 0; view != NULL && i < view->endpoint_count; i++)
        if (view->endpoints[i].has_quorum && view->endpoints[i].access != REASON_UNKNOWN &&
            !cluster_id_differs(view->endpoints[i].cluster, facts->local->record->cluster))
            return true;
    return facts->live_revision > 0;
}

bool restore_may_be_interrupted(const struct restore_facts *facts)
{
    return facts->local->record->restore.state != REQUEST_VERIFIED && facts->is_request_recent;
}

static bool came_from_folder(const struct restore_facts *facts)
{
    const char *location = facts->local->record->restore.location;
    size_t length = facts->folder != NULL ? strlen(facts->folder) : 0;

    return length > 0 && strncmp(location, facts->folder, length) == 0 && location[length] == '/';
}

/* The revision identifies the data, since the snapshot that it is built from may differ between two runs. */
static enum tri is_same_target(const struct restore_facts *facts)
{
    const struct restore_request *request = &facts->local->record->restore;
    uint64_t revision = facts->to_revision > 0 ? facts->to_revision : facts->chosen.revision;

    return facts->to_revision == 0 && !facts->is_staged ? TRI_UNKNOWN
           : revision == request->revision              ? TRI_YES
                                                        : TRI_NO;
}

/* A folder counts as the same source: the restored cluster adds a snapshot within seconds. Unknown until staged. */
static enum tri is_same_restore(const struct restore_facts *facts)
{
    const struct restore_request *request = &facts->local->record->restore;
    bool had_target = strstr(request->location, RESTORE_TARGETED) != NULL;
    bool was_volume = strncmp(request->location, RESTORE_VOLUME, strlen(RESTORE_VOLUME)) == 0;
    bool is_same = false;

    if (facts->mode == RESTORE_BY_JOINING || restore_request_joins(request))
        is_same = facts->mode == RESTORE_BY_JOINING && restore_request_joins(request) &&
                  !cluster_id_differs(facts->joins, restore_request_joined_cluster(request));
    else if (facts->has_target && (facts->mode == RESTORE_FROM_VOLUME ? was_volume : came_from_folder(facts)))
        return is_same_target(facts);
    else if (facts->mode == RESTORE_FROM_VOLUME)
        is_same = was_volume && !had_target;
    else if (came_from_folder(facts) && !had_target)
        is_same = true;
    else if (!facts->is_staged)
        return TRI_UNKNOWN;
    else
        is_same = strcmp(facts->local->snapshot.sha256, request->sha256) == 0;
    return is_same ? TRI_YES : TRI_NO;
}

/* The old cluster is abandoned. Only the claimant may replace it: no other pod knows whether it has bootstrapped. */
static struct restore_decision with_claim(const struct restore_facts *facts)
{
    const struct set_record *record = facts->local->record;
    enum tri is_same = is_same_restore(facts);

    if (facts->mode == RESTORE_BY_JOINING)
        return refuse(REASON_RESTORE_IN_PROGRESS);
    if (record->state == RECORD_CLAIMED && !is_local(facts, record->claim.slot) && !is_gone(facts, record->claim.slot))
        return step(STEP_ELSEWHERE, REASON_RESTORE_IN_PROGRESS, record->claim.slot);
    if (set_record_restore_phase(record) != RESTORE_PHASE_BOOTSTRAPPING || !facts->has_request_file ||
        is_same == TRI_NO || facts->is_again)
        return step(STEP_UNKNOWN, REASON_UNKNOWN, NULL);
    return step(is_same == TRI_YES ? STEP_FOLLOW : STEP_STAGE, REASON_RESTORE_IN_PROGRESS, NULL);
}

static bool all_have_joined(const struct set_record *record)
{
    for (size_t i = 0; i < record->restore.member_count; i++)
        if (!record->restore.members[i].is_lost &&
            !member_id_is_known(set_record_slot(record, record->restore.members[i].slot)))
            return false;
    return true;
}

/* The restored cluster starts at the snapshot's revision, or at the request's minimum if revisions were raised. */
static bool was_written_since(const struct restore_facts *facts)
{
    const struct restore_request *request = &facts->local->record->restore;

    if (restore_may_be_interrupted(facts))
        return false;
    return facts->live_revision != request->revision && facts->live_revision != request->min_revision;
}

/* The cluster that this site has left may still run. Repeating an interrupted --join must not lead back into it. */
static bool completes_join(const struct restore_facts *facts)
{
    const struct set_record *record = facts->local->record;

    for (size_t i = 0; i < facts->members.relative_count; i++)
        if (!cluster_id_equals(facts->members.relatives[i].cluster, record->restore.replaces))
            return false; /* the cluster that was joined has been restored since */
    return facts->mode == RESTORE_BY_JOINING && restore_request_joins(&record->restore) &&
           restore_may_be_interrupted(facts) && !cluster_id_differs(facts->joins, record->cluster);
}

static bool has_folder_advanced(const struct restore_facts *facts)
{
    const struct restore_request *request = &facts->local->record->restore;

    return came_from_folder(facts) && !facts->has_target &&
           (strcmp(facts->chosen.name, request->location) != 0 || facts->folder_revision > request->revision);
}

/* Exit 0 would report a second restore as done, although the cluster does not have the data that the user named. */
static bool is_ambiguous(const struct restore_facts *facts)
{
    const struct set_record *record = facts->local->record;

    if (restore_may_be_interrupted(facts) && !all_have_joined(record))
        return false;
    if (facts->mode == RESTORE_BY_JOINING)
        return !cluster_id_equals(facts->joins, record->cluster) && !completes_join(facts);
    return facts->mode == RESTORE_FROM_SNAPSHOT && (was_written_since(facts) || has_folder_advanced(facts));
}

/* A reported bootstrap counts only for --join. Our own pods report ours until they have read the new cluster ID. */
static bool has_cluster_to_join(const struct restore_facts *facts)
{
    const struct restore_members *members = &facts->members;

    if (facts->mode != RESTORE_BY_JOINING)
        return members->has_successor;
    return members->is_replaced_elsewhere ||
           (members->relative_count > 0 && !cluster_id_equals(facts->joins, facts->local->record->cluster));
}

/* Without a quorum, a second request would discard the writes since the first. A second --join only waits. */
static bool may_have_restored_cluster(const struct restore_facts *facts)
{
    enum restore_phase phase = set_record_restore_phase(facts->local->record);

    return (phase == RESTORE_PHASE_JOINING || phase == RESTORE_PHASE_COMPLETE) &&
           (restore_has_quorum(facts) || (facts->mode != RESTORE_BY_JOINING && restore_may_be_interrupted(facts)));
}

struct restore_decision restore_with_earlier_request(const struct restore_facts *facts)
{
    bool is_pending =
        set_record_restore_is_pending(facts->local->record) && !is_gone(facts, facts->local->record->restore.slot);
    bool is_restored =
        may_have_restored_cluster(facts) && !facts->is_again && (completes_join(facts) || !has_cluster_to_join(facts));
    enum tri is_same = is_same_restore(facts);

    if (is_abandoned(facts))
        return with_claim(facts);
    if (!is_pending && (!is_restored || is_same == TRI_NO))
        return step(STEP_UNKNOWN, REASON_UNKNOWN, NULL);
    if (is_same == TRI_UNKNOWN)
        return step(STEP_STAGE, REASON_RESTORE_IN_PROGRESS, NULL);
    if (is_same == TRI_NO)
        return refuse(REASON_RESTORE_IN_PROGRESS);
    if (is_restored && !restore_has_quorum(facts)) /* an election, a slow response, or the next outage */
        return step(facts->is_wait_over ? STEP_REFUSE : STEP_WAIT, REASON_RESTORE_REPEATED, NULL);
    return is_restored && is_ambiguous(facts) ? refuse(REASON_RESTORE_REPEATED)
                                              : step(STEP_FOLLOW, REASON_RESTORE_IN_PROGRESS, NULL);
}

struct restore_decision restore_decide_cancel(const struct restore_facts *facts)
{
    const struct set_record *record = facts->local->record;
    enum restore_phase phase = set_record_restore_phase(record);
    enum reason objection = restore_join_objection_to_withdraw(&facts->members);

    if (record->state == RECORD_UNREADABLE)
        return refuse(REASON_RECORD_NOT_READABLE);
    if (phase == RESTORE_PHASE_NONE)
        return refuse(REASON_RESTORE_NOT_REQUESTED);
    if (!set_record_restore_is_pending(record) && phase != RESTORE_PHASE_WITHDRAWN)
        return refuse(REASON_RESTORE_TOO_LATE);
    if (phase == RESTORE_PHASE_STOPPING && restore_request_joins(&record->restore) && objection != REASON_UNKNOWN)
        return refuse(objection);
    return step(STEP_DONE, REASON_RESTORE_WITHDRAWN, NULL);
}

#include "usher/core/operate/restore_decision.h"

#include <string.h>

#include "usher/core/cluster/record_restore.h"
#include "usher/core/cluster/version.h"

static struct restore_decision step(enum restore_step next, enum reason reason, const char *slot)
{
    return (struct restore_decision){.step = next, .reason = reason, .slot = slot};
}

static struct restore_decision refuse(enum reason reason) { return step(STEP_REFUSE, reason, NULL); }

static bool has_quorum(const struct restore_facts *facts) { return facts->live_revision > 0; }

/* Restoring a running cluster is a deliberate rollback. During an outage the user expects the newest data. */
static bool accepts_newer_data(const struct restore_facts *facts) { return has_quorum(facts) || facts->allows_older; }

static bool is_abandoned(const struct restore_facts *facts) { return facts->local->record->state != RECORD_CLUSTER; }

static bool is_local(const struct restore_facts *facts, const char *slot)
{
    return strcmp(slot, facts->local->settings.slot_name) == 0;
}

static bool is_gone(const struct restore_facts *facts, const char *slot)
{
    size_t at = restore_members_find(&facts->members, slot);

    return at < facts->members.list.count && facts->members.of[at].is_gone;
}

static bool responds(const struct member_facts *member) { return member->presence >= PRESENCE_NO_REQUESTS; }

static bool is_unresponsive_and_gone(const struct restore_facts *facts, const char *slot)
{
    return is_gone(facts, slot) && !responds(&facts->members.of[restore_members_find(&facts->members, slot)]);
}

/* --- an earlier request ------------------------------------------------------------------------------------------- */
static bool came_from_folder(const struct restore_facts *facts)
{
    const char *location = facts->local->record->restore.location;
    size_t length = facts->folder != NULL ? strlen(facts->folder) : 0;

    return length > 0 && strncmp(location, facts->folder, length) == 0 && location[length] == '/';
}

/* A folder counts as the same source: the restored cluster adds a snapshot within seconds. Unknown until staged. */
static enum tri is_same_restore(const struct restore_facts *facts)
{
    const struct restore_request *request = &facts->local->record->restore;
    bool is_same = false;

    if (facts->mode == RESTORE_BY_JOINING || restore_request_joins(request))
        is_same = facts->mode == RESTORE_BY_JOINING && restore_request_joins(request);
    else if (facts->mode == RESTORE_FROM_VOLUME)
        is_same = strncmp(request->location, RESTORE_VOLUME, strlen(RESTORE_VOLUME)) == 0;
    else if (came_from_folder(facts))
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

/* A folder with a newer snapshot, or --join, may also mean a second restore, which exit 0 would report as done. */
static bool is_ambiguous(const struct restore_facts *facts)
{
    const struct set_record *record = facts->local->record;

    return (facts->mode == RESTORE_BY_JOINING ||
            (came_from_folder(facts) && strcmp(facts->chosen.name, record->restore.location) != 0)) &&
           (record->restore.state == REQUEST_VERIFIED || all_have_joined(record));
}

/* STEP_UNKNOWN: this is a new restore. */
static struct restore_decision with_earlier_request(const struct restore_facts *facts)
{
    enum restore_phase phase = set_record_restore_phase(facts->local->record);
    bool is_pending = set_record_restore_is_pending(facts->local->record) &&
                      !is_unresponsive_and_gone(facts, facts->local->record->restore.slot);
    bool is_restored = (phase == RESTORE_PHASE_JOINING || phase == RESTORE_PHASE_COMPLETE) && has_quorum(facts) &&
                       !facts->is_again && !facts->members.is_replaced_elsewhere;
    enum tri is_same = is_same_restore(facts);

    if (is_abandoned(facts))
        return with_claim(facts);
    if (!is_pending && (!is_restored || is_same == TRI_NO))
        return step(STEP_UNKNOWN, REASON_UNKNOWN, NULL);
    if (is_same == TRI_UNKNOWN)
        return step(STEP_STAGE, REASON_RESTORE_IN_PROGRESS, NULL);
    if (is_same == TRI_NO)
        return refuse(REASON_RESTORE_IN_PROGRESS);
    return is_restored && is_ambiguous(facts) ? refuse(REASON_RESTORE_REPEATED)
                                              : step(STEP_FOLLOW, REASON_RESTORE_IN_PROGRESS, NULL);
}

/* --- the members -------------------------------------------------------------------------------------------------- */
/* A pod that does not exist runs no etcd, so only its data is in question. */
static bool is_lost(const struct restore_facts *facts, const struct member_facts *member)
{
    if (responds(member) || member->presence == PRESENCE_READY)
        return false;
    return member->is_gone || (member->presence == PRESENCE_DOWN &&
                               (member->is_empty || accepts_newer_data(facts) || is_abandoned(facts)));
}

bool restore_member_is_unknown(const struct restore_facts *facts, size_t index)
{
    const struct member_facts *member = &facts->members.of[index];

    if (is_abandoned(facts) || (!member->is_ours && facts->mode == RESTORE_BY_JOINING))
        return false;
    return !responds(member) && !member->is_empty && !is_lost(facts, member);
}

bool restore_member_runs_elsewhere(const struct restore_facts *facts, size_t index)
{
    const struct member_facts *member = &facts->members.of[index];

    return !member->is_ours && facts->mode != RESTORE_BY_JOINING && responds(member) &&
           member->presence != PRESENCE_STOPPED;
}

static bool has_old_agent(const struct restore_facts *facts, size_t index)
{
    const struct member_facts *member = &facts->members.of[index];

    return member->is_ours && member->presence == PRESENCE_NO_REQUESTS && !member->is_empty && !is_abandoned(facts);
}

/* Its agent responds but reports no revision: either not yet, or because the database is damaged. */
static bool has_not_reported(const struct restore_facts *facts, size_t index)
{
    const struct member_facts *member = &facts->members.of[index];

    return !has_quorum(facts) && facts->mode != RESTORE_BY_JOINING && member->presence >= PRESENCE_AGENT &&
           !member->is_empty && member->applied_index == 0;
}

static bool may_hide_newer_data(const struct restore_facts *facts, size_t index)
{
    return has_not_reported(facts, index) && !facts->members.of[index].is_gone && !facts->allows_older &&
           !is_abandoned(facts);
}

static bool may_overlook_a_volume(const struct restore_facts *facts)
{
    return facts->members.may_lack_pods && facts->mode != RESTORE_BY_JOINING && !facts->allows_older;
}

/* Its old data stays, so the new data needs space of its own. */
static bool lacks_space(const struct restore_facts *facts, size_t index)
{
    const struct member_facts *member = &facts->members.of[index];

    return member->is_ours && !member->is_gone && member->free_bytes > 0 &&
           member->free_bytes < restore_needed_bytes(facts->local);
}

static bool is_at_another_site(const struct restore_facts *facts, size_t index)
{
    return !facts->members.of[index].is_ours;
}

/* A member with an empty volume refuses to join while a configured endpoint reports a foreign cluster (G5). */
static const char *find_foreign_endpoint(const struct restore_facts *facts)
{
    const struct cluster_view *view = facts->local->view;
    const struct set_record *record = facts->local->record;

    for (size_t i = 0; view != NULL && i < view->endpoint_count; i++)
        if (!view->endpoints[i].is_remembered && cluster_id_differs(view->endpoints[i].cluster, record->cluster) &&
            !set_record_replaced(record, view->endpoints[i].cluster))
            return view->endpoints[i].address;
    return NULL;
}

/* The name of the first member that matches; NULL if there is none. */
static const char *find(const struct restore_facts *facts,
                        bool (*matches)(const struct restore_facts *facts, size_t index))
{
    for (size_t i = 0; i < facts->members.list.count; i++)
        if (matches(facts, i))
            return facts->members.list.members[i].name;
    return NULL;
}

/* --- the source --------------------------------------------------------------------------------------------------- */
/* Applied entries were committed, so the volume with the highest applied index has everything that the others have. */
static struct restore_decision choose_volume(const struct restore_facts *facts)
{
    struct admin_decision rescue = rescue_decide(&facts->volumes);
    const char *newest = NULL;
    uint64_t highest = 0;

    if (has_quorum(facts))
        return refuse(REASON_RESCUE_NOT_NEEDED);
    if (rescue.reason == REASON_RESCUE_NOT_NEEDED && set_record_restore_is_pending(facts->local->record))
        return refuse(REASON_RESTORE_IN_PROGRESS); /* a quorum's volumes exist: --cancel starts them again */
    if (!is_abandoned(facts) &&
        (rescue.reason == REASON_RESCUE_NOT_NEEDED || rescue.reason == REASON_VERIFY_TWO_CLUSTERS))
        return refuse(rescue.reason);
    for (size_t i = 0; i < facts->members.list.count; i++) {
        const struct member_facts *member = &facts->members.of[i];
        const char *slot = facts->members.list.members[i].name;
        if (member->is_ours && member->applied_index > 0 &&
            (member->applied_index > highest || (member->applied_index == highest && is_local(facts, slot)))) {
            highest = member->applied_index;
            newest = slot;
        }
    }
    if (newest == NULL)
        return refuse(REASON_RESCUE_NOTHING_LEFT);
    return step(is_local(facts, newest) ? STEP_STAGE : STEP_ELSEWHERE, REASON_RESCUE_NEWEST, newest);
}

const struct restore_source *restore_newer_source(const struct restore_facts *facts)
{
    const struct restore_source *newest = restore_sources_newest(&facts->sources, facts->local->record);

    return newest != NULL && restore_source_is_newer(facts->local->record, newest, &facts->chosen) ? newest : NULL;
}

/* Check the snapshot before the members, so that a temporary pod, which sees no members, still gets a result for it. */
static struct restore_decision check(const struct restore_facts *facts)
{
    bool bootstraps = facts->mode != RESTORE_BY_JOINING;
    enum restore_objection objection = bootstraps ? restore_object(facts->local) : OBJECTION_NONE;
    const char *name;

    if (objection != OBJECTION_NONE)
        return refuse(objection == OBJECTION_TOO_NEW ? REASON_SNAPSHOT_TOO_NEW : REASON_RESTORE_UNUSABLE);
    if (!bootstraps && !facts->members.is_replaced_elsewhere && find(facts, is_at_another_site) == NULL &&
        !facts->local->record->has_others)
        return refuse(REASON_RESTORE_NO_SITE);
    if (bootstraps && (name = find_foreign_endpoint(facts)) != NULL)
        return step(STEP_REFUSE, REASON_CLUSTERS_DISAGREE, name);
    if (bootstraps && (name = find(facts, lacks_space)) != NULL)
        return step(STEP_REFUSE, REASON_RESTORE_NO_SPACE, name);
    if ((name = find(facts, restore_member_runs_elsewhere)) != NULL)
        return step(STEP_REFUSE, REASON_RESTORE_SITE_RUNS, name);
    if ((name = find(facts, restore_member_is_unknown)) != NULL || facts->members.is_incomplete)
        return step(STEP_REFUSE, REASON_RESTORE_UNREACHABLE, name);
    if ((name = find(facts, may_hide_newer_data)) != NULL || may_overlook_a_volume(facts))
        return step(STEP_REFUSE, REASON_RESCUE_UNREAD, name);
    if (bootstraps && !accepts_newer_data(facts) && restore_newer_source(facts) != NULL)
        return refuse(REASON_RESTORE_OLDER);
    return step(STEP_REQUEST, REASON_RESTORE_CHECKED, NULL);
}

struct restore_decision restore_decide(const struct restore_facts *facts)
{
    const struct set_record *record = facts->local != NULL ? facts->local->record : NULL;
    struct restore_decision decision;
    const char *name;

    if (record == NULL || record->state == RECORD_UNKNOWN || facts->mode == RESTORE_MODE_UNKNOWN)
        return refuse(REASON_RECORD_NOT_READABLE);
    if (record->state == RECORD_UNREADABLE) /* one slow response from the API server can cause this */
        return step(facts->is_wait_over ? STEP_REFUSE : STEP_WAIT, REASON_RECORD_NOT_READABLE, NULL);
    if (!cluster_id_is_known(restore_target_cluster(record)))
        return refuse(REASON_RESTORE_NO_CLUSTER);
    if (record->has_migrated_away)
        return refuse(REASON_MOVED_AWAY);
    decision = with_earlier_request(facts);
    if (decision.step != STEP_UNKNOWN)
        return decision;
    if ((name = find(facts, has_old_agent)) != NULL)
        return step(STEP_REFUSE, REASON_RESTORE_OLD_AGENT, name);
    if (((name = find(facts, has_not_reported)) != NULL || may_overlook_a_volume(facts)) && !facts->is_wait_over)
        return step(STEP_WAIT, REASON_RESCUE_UNREAD, name);
    if ((name = find(facts, restore_member_is_unknown)) != NULL && !facts->is_wait_over) /* its pod may be starting */
        return step(STEP_WAIT, REASON_RESTORE_UNREACHABLE, name);
    decision =
        facts->mode == RESTORE_FROM_VOLUME ? choose_volume(facts) : step(STEP_STAGE, REASON_SNAPSHOT_COMES, NULL);
    return decision.step == STEP_STAGE && (facts->is_staged || facts->mode == RESTORE_BY_JOINING) ? check(facts)
                                                                                                  : decision;
}

static bool is_unresponsive_elsewhere(const struct restore_facts *facts, size_t index)
{
    return is_at_another_site(facts, index) && restore_member_is_unknown(facts, index);
}

/* Another site may rely on our stop: starting the old data again would make a split brain. */
struct restore_decision restore_decide_cancel(const struct restore_facts *facts)
{
    const struct set_record *record = facts->local->record;
    enum restore_phase phase = set_record_restore_phase(record);

    if (record->state == RECORD_UNREADABLE)
        return refuse(REASON_RECORD_NOT_READABLE);
    if (phase == RESTORE_PHASE_NONE)
        return refuse(REASON_RESTORE_NOT_REQUESTED);
    if (!set_record_restore_is_pending(record) && phase != RESTORE_PHASE_WITHDRAWN)
        return refuse(REASON_RESTORE_TOO_LATE);
    if (phase == RESTORE_PHASE_STOPPING && restore_request_joins(&record->restore)) {
        if (facts->members.is_replaced_elsewhere)
            return refuse(REASON_RESTORE_TOO_LATE);
        if (find(facts, is_unresponsive_elsewhere) != NULL)
            return refuse(REASON_RESTORE_UNREACHABLE);
    }
    return step(STEP_DONE, REASON_RESTORE_WITHDRAWN, NULL);
}

/* The last restore's minimum counts too, at any site: every trace of the cluster that it created may be lost. */
static uint64_t highest_revision(const struct restore_facts *facts)
{
    uint64_t highest = facts->local->record->restore.min_revision;

    highest = facts->members.min_revision > highest ? facts->members.min_revision : highest;
    highest = facts->live_revision > highest ? facts->live_revision : highest;
    highest = facts->chosen.revision > highest ? facts->chosen.revision : highest;
    for (size_t i = 0; i < facts->sources.count; i++)
        highest = facts->sources.list[i].revision > highest ? facts->sources.list[i].revision : highest;
    return highest;
}

static bool is_awaited_elsewhere(const struct restore_facts *facts, size_t index)
{
    return is_at_another_site(facts, index) && !facts->members.of[index].is_gone;
}

void restore_request_of(const struct restore_facts *facts, uint64_t bump, struct restore_request *out)
{
    const struct join_facts *local = facts->local;

    *out = (struct restore_request){.replaces = restore_target_cluster(local->record),
                                    .accepts_newer_data = accepts_newer_data(facts)};
    for (size_t i = 0; i < facts->members.list.count; i++) {
        struct restore_member *member =
            facts->members.of[i].is_ours ? restore_request_add(out, facts->members.list.members[i].name) : NULL;
        if (member != NULL)
            member->is_lost = is_lost(facts, &facts->members.of[i]) && !is_local(facts, member->slot);
    }
    if (facts->mode == RESTORE_BY_JOINING)
        return;
    memcpy(out->slot, local->settings.slot_name, sizeof out->slot);
    memcpy(out->location, facts->chosen.name, sizeof out->location);
    memcpy(out->sha256, local->snapshot.sha256, sizeof out->sha256);
    out->snapshot_bytes = local->snapshot.bytes;
    out->is_for_outage = !has_quorum(facts);
    out->awaits_sites = find(facts, is_awaited_elsewhere) != NULL;
    out->revision = facts->chosen.revision;
    out->min_revision = highest_revision(facts) + bump;
}

/* --- following a request ------------------------------------------------------------------------------------------ */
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

static const char *find_missing_voter(const struct restore_progress *progress)
{
    const struct restore_request *request = &progress->record->restore;

    for (size_t i = 0; i < request->member_count; i++)
        if (!request->members[i].is_lost && !progress->is_unwanted[i] &&
            !is_healthy_voter(progress, request->members[i].slot))
            return request->members[i].slot;
    return NULL;
}

/* Success is a new cluster ID, the expected revision, every member a healthy voter, and a write. Once verified, a
 * restore stays complete whatever happens to the members later. */
static struct restore_decision verify(const struct restore_progress *progress, bool was_verified)
{
    uint64_t revision = cluster_view_revision(progress->view, progress->record->cluster);
    const char *missing;

    if (revision == 0)
        return step(STEP_WAIT, REASON_RESTORE_JOINING, NULL);
    missing = was_verified ? NULL : find_missing_voter(progress);
    if (missing != NULL)
        return step(STEP_WAIT, REASON_RESTORE_JOINING, missing);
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

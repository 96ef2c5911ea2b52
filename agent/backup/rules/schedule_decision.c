#include "schedule_decision.h"

#include <string.h>

#include "usher/backup/rules/snapshot_series.h"

#include "usher/backup/rules/snapshot_decision.h"
#include "usher/cluster/etcd_timing.h"
#include "usher/cluster/member_health.h"

enum {
    POLLS_MS = 3000,         /* one of our polls, and the pause before it */
    OBSTACLE_MS = 20 * 1000, /* a login or a certificate rotation; an operator learns of a failure within a minute */
    DOUBLINGS_MAX = 16,
    REQUESTED_RETRY_MS = 5 * 60 * 1000, /* the longest back-off while uploaded changes wait for their snapshot */
};

static bool is_credible(const struct taken_snapshot *snapshot, int64_t every_ms, int64_t now_s)
{
    return snapshot->at_s > 0 && snapshot->at_s <= now_s + every_ms / 1000;
}

bool schedule_is_due(const struct taken_snapshot *last, int64_t every_ms, int64_t now_s)
{
    return !is_credible(last, every_ms, now_s) || (now_s - last->at_s) * 1000 >= every_ms;
}

bool schedule_is_due_at(const struct taken_snapshot *last, int64_t every_ms, int minute, int64_t now_s)
{
    int64_t start_s = (int64_t)minute * 60;

    return !is_credible(last, every_ms, now_s) ||
           (now_s - start_s) * 1000 / every_ms > (last->at_s - start_s) * 1000 / every_ms;
}

bool schedule_is_current(const struct taken_snapshot *snapshot, struct cluster_id ours, const struct set_record *record)
{
    struct cluster_id named = snapshot_cluster_in_name(snapshot->location);
    struct cluster_id cluster = cluster_id_is_known(named) ? named : snapshot->cluster;

    return cluster_id_equals(cluster, cluster_id_is_known(ours) ? ours : record->cluster) &&
           !set_record_replaced(record, cluster);
}

bool schedule_is_newer(const struct taken_snapshot *reported, const struct taken_snapshot *known, int64_t every_ms,
                       int64_t now_s)
{
    return is_credible(reported, every_ms, now_s) &&
           (!is_credible(known, every_ms, now_s) || reported->at_s > known->at_s);
}

/* What follows "s3://", "file:/" or "file:///", in either case. */
static const char *after_scheme(const char *location)
{
    const char *colon = strchr(location, ':');

    return colon == NULL ? location : colon + 1 + strspn(colon + 1, "/");
}

static bool is_directory(const char *location) { return location[0] == 'f' || location[0] == 'F'; }

bool schedule_is_stored_in(const struct taken_snapshot *snapshot, const char *folder)
{
    const char *path = after_scheme(snapshot->location), *slash = strrchr(path, '/'), *wanted = after_scheme(folder);
    size_t length = strlen(wanted);

    if (length > 0 && wanted[length - 1] == '/')
        length--;
    return is_directory(snapshot->location) == is_directory(folder) &&
           (slash == NULL ? 0 : (size_t)(slash - path)) == length && strncmp(path, wanted, length) == 0;
}

bool schedule_is_of_our_set(const struct set_record *record_or_null, struct member_id ours, struct member_id id)
{
    return record_or_null == NULL || record_or_null->state != RECORD_CLUSTER ||
           !set_record_has_id(record_or_null, ours) || set_record_has_id(record_or_null, id);
}

static int64_t part_of(int64_t every_ms) { return every_ms / SCHEDULE_PARTS; }

static bool precedes_us(const struct cluster_facts *cluster, const struct member *member)
{
    if (member->is_learner || member_id_equals(member->id, cluster->ours) ||
        member_id_equals(member->id, cluster->leader) ||
        !schedule_is_of_our_set(cluster->record, cluster->ours, member->id))
        return false;
    return member_id_equals(cluster->ours, cluster->leader) || member->id.value < cluster->ours.value;
}

/* Returns the head start that this member has over us. An unresponsive member gets a short one, because it may be alive
 * and only its client URL unreachable from here. Otherwise all members would start at once. */
static int64_t head_start_ms(const struct cluster_facts *cluster, const struct member *member, int64_t every_ms)
{
    if (!precedes_us(cluster, member))
        return 0;
    if (cluster_has_sound_data(cluster, member))
        return part_of(every_ms);
    if (cluster->health.is_healthy[member - cluster->view->list.members] &&
        member_signs_in_view(cluster->view, member->id).response == RESPONSE_SERVES)
        return 0;
    return part_of(every_ms) / SCHEDULE_PARTS;
}

/* Exponential backoff, capped at the snapshot interval. */
static int64_t backoff_ms(int64_t every_ms, unsigned failures)
{
    int64_t first_ms = part_of(every_ms) < SCHEDULE_RETRY_MS ? part_of(every_ms) : SCHEDULE_RETRY_MS;
    int64_t pause = first_ms << (failures - 1 < DOUBLINGS_MAX ? failures - 1 : DOUBLINGS_MAX);

    return pause < every_ms ? pause : every_ms;
}

/* Caps the wait, because the situation may change: a member ahead of us fails, or the learner is promoted. */
static struct schedule_decision wait_for(int64_t left_ms, int64_t every_ms, enum reason reason)
{
    int64_t poll_ms = part_of(every_ms) < SCHEDULE_POLL_MS ? part_of(every_ms) : SCHEDULE_POLL_MS;

    return (struct schedule_decision){
        .action = SCHEDULE_WAIT, .reason = reason, .again_in_ms = left_ms < poll_ms ? left_ms : poll_ms};
}

struct schedule_decision schedule_decide(const struct schedule_facts *facts)
{
    const struct cluster_facts *cluster = facts->cluster;
    const struct member_list *list = &cluster->view->list;
    const struct member *ours = cluster->view->live == LIVE_REACHABLE ? member_list_find(list, cluster->ours) : NULL;
    int64_t first_ms = (int64_t)SCHEDULE_FIRST_PART_MS * SCHEDULE_PARTS, begins_ms = 0;
    int64_t round_ms =
        (facts->is_first || facts->is_requested) && first_ms < facts->every_ms ? first_ms : facts->every_ms;
    int64_t every_ms =
        facts->is_requested && REQUESTED_RETRY_MS < facts->every_ms ? REQUESTED_RETRY_MS : facts->every_ms;

    if (ours == NULL || !cluster_has_sound_data(cluster, ours))
        return wait_for(round_ms, round_ms, REASON_SCHEDULE_NOT_FIT);
    for (size_t i = 0; i < list->count; i++)
        begins_ms += facts->stores_elsewhere[i] ? 0 : head_start_ms(cluster, &list->members[i], round_ms);
    begins_ms += member_list_learner_count(list) > 0 ? part_of(round_ms) : 0;
    if (facts->due_for_ms < begins_ms && !facts->is_requested)
        return wait_for(begins_ms - facts->due_for_ms, round_ms, REASON_SCHEDULE_OTHERS);
    if (facts->another_in_progress)
        return wait_for(round_ms, round_ms, REASON_SCHEDULE_OTHERS);
    if (facts->failures > 0 && facts->since_failure_ms < backoff_ms(every_ms, facts->failures))
        return wait_for(backoff_ms(every_ms, facts->failures) - facts->since_failure_ms, every_ms,
                        REASON_SCHEDULE_FAILED);
    return (struct schedule_decision){.action = SCHEDULE_TAKE, .reason = REASON_SCHEDULE_OURS};
}

bool schedule_obstacle_is_failure(int64_t every_ms, int64_t lasted_ms, unsigned failures, int64_t since_failure_ms)
{
    return lasted_ms >= OBSTACLE_MS && (failures == 0 || since_failure_ms >= backoff_ms(every_ms, failures));
}

bool schedule_must_abort(int64_t since_quorum_read_ms, int64_t election_timeout_ms)
{
    return since_quorum_read_ms >= etcd_request_timeout_ms(election_timeout_ms) + POLLS_MS;
}

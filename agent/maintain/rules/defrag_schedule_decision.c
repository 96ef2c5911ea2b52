#include "defrag_schedule_decision.h"

/* Defragmentation is worthwhile if half of the file is free, or a fifth if the file is near the quota. */
enum { EMPTY_PERCENT = 50, NEAR_QUOTA_PERCENT = 80, EMPTY_NEAR_QUOTA_PERCENT = 20 };

static bool is_within(struct day_span span, int minute)
{
    if (span.from <= span.until)
        return minute >= span.from && minute < span.until;
    return minute >= span.from || minute < span.until;
}

bool defrag_schedule_is_open(const struct defrag_schedule_facts *facts)
{
    return is_within(facts->span, facts->minute) && facts->leader_for_ms >= DEFRAG_MIN_LEADER_MS &&
           (facts->since_last_ms < 0 || facts->since_last_ms >= DEFRAG_INTERVAL_MS);
}

static bool is_worthwhile(const struct endpoint_view *endpoint, int64_t quota_bytes)
{
    int64_t size = endpoint->db_size_bytes, empty = size - endpoint->db_in_use_bytes;
    bool is_near_quota = quota_usage_reaches(size, quota_bytes, NEAR_QUOTA_PERCENT);

    if (size <= 0 || endpoint->db_in_use_bytes <= 0 || empty < DEFRAG_MIN_FREE_BYTES)
        return false;
    return empty / (is_near_quota ? EMPTY_NEAR_QUOTA_PERCENT : EMPTY_PERCENT) >= size / 100;
}

bool defrag_schedule_should_start(const struct defrag_schedule_facts *facts)
{
    const struct cluster_view *view = facts->cluster->view;
    /* While etcd rejects writes it does not update the size in use, so assume that defragmentation is worthwhile. */
    bool is_any = no_space_alarms(view) != NULL;

    if (!defrag_schedule_is_open(facts) || facts->snapshot_in_progress || view->live != LIVE_REACHABLE ||
        member_list_learner_count(&view->list) > 0)
        return false;
    for (size_t i = 0; i < view->list.count; i++) {
        const struct member *member = &view->list.members[i];
        const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, view->cluster, member->id);
        if (endpoint == NULL || !cluster_has_sound_data(facts->cluster, member))
            return false;
        is_any |= is_worthwhile(endpoint, facts->quota_bytes);
    }
    return is_any;
}

/* --- the NOSPACE alarm --- */
/* Far enough below NEARLY_FULL_PERCENT that a defragmented file ends up below that limit. */
enum { MOSTLY_IN_USE_PERCENT = 80 };

bool quota_usage_reaches(int64_t bytes, int64_t quota_bytes, int percent)
{
    return bytes > 0 && quota_bytes > 0 && bytes / percent >= quota_bytes / 100;
}

const struct alarm_members *no_space_alarms(const struct cluster_view *view)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (cluster_id_equals(view->endpoints[i].cluster, view->cluster) && view->endpoints[i].no_space.count > 0)
            return &view->endpoints[i].no_space;
    return NULL;
}

static struct no_space_decision decided(enum no_space_action action, enum reason reason, struct member_id target)
{
    return (struct no_space_decision){action, reason, target};
}

/* Returns WAIT if a member is unhealthy, or if its sizes or quota are unknown. */
static struct no_space_decision objection(const struct no_space_facts *facts)
{
    const struct cluster_view *view = facts->cluster->view;

    for (size_t i = 0; i < view->list.count; i++) {
        const struct member *member = &view->list.members[i];
        const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, view->cluster, member->id);
        if (endpoint == NULL || !cluster_has_sound_data(facts->cluster, member))
            return decided(NO_SPACE_WAIT, REASON_ROOM_HELD_UP, member->id);
        if (facts->quota_bytes[i] <= 0 || endpoint->db_size_bytes <= 0 || endpoint->db_in_use_bytes <= 0)
            return decided(NO_SPACE_WAIT, REASON_ROOM_NOT_TOLD, member->id);
    }
    return decided(NO_SPACE_UNKNOWN, REASON_UNKNOWN, (struct member_id){0});
}

/* Returns the first member whose file size, or size in use, reaches `percent` of its quota; 0 if there is none. */
static struct member_id first_over_quota(const struct no_space_facts *facts, bool is_in_use, int percent)
{
    const struct cluster_view *view = facts->cluster->view;

    for (size_t i = 0; i < view->list.count; i++) {
        const struct endpoint_view *endpoint =
            cluster_view_find_endpoint(view, view->cluster, view->list.members[i].id);
        if (quota_usage_reaches(is_in_use ? endpoint->db_in_use_bytes : endpoint->db_size_bytes, facts->quota_bytes[i],
                                percent))
            return endpoint->member;
    }
    return (struct member_id){0};
}

static bool is_recent(int64_t since_ms, int64_t limit_ms) { return since_ms >= 0 && since_ms < limit_ms; }

struct no_space_decision no_space_decide(const struct no_space_facts *facts)
{
    const struct cluster_view *view = facts->cluster->view;
    struct no_space_decision decision = {0};
    struct member_id full, lacks_space;

    if (view->live != LIVE_REACHABLE || view->list.count == 0 || no_space_alarms(view) == NULL)
        return decision;
    decision = objection(facts);
    if (decision.action != NO_SPACE_UNKNOWN)
        return decision;
    full = first_over_quota(facts, false, NEARLY_FULL_PERCENT);
    lacks_space = first_over_quota(facts, true, MOSTLY_IN_USE_PERCENT);
    if (!member_id_is_known(full) && !is_recent(facts->since_disarm_ms, DISARM_AGAIN_MS))
        return decided(NO_SPACE_DISARM, REASON_ROOM_MADE, full);
    if (member_id_is_known(lacks_space))
        return decided(NO_SPACE_WAIT, REASON_ROOM_IN_USE, lacks_space);
    if (!member_id_is_known(full) || is_recent(facts->since_defrag_ms, NO_SPACE_AGAIN_MS) ||
        is_recent(facts->since_disarm_ms, NO_SPACE_AGAIN_MS))
        return decided(NO_SPACE_WAIT, REASON_ROOM_IN_VAIN, full);
    if (facts->snapshot_in_progress || facts->leader_for_ms < DEFRAG_MIN_LEADER_MS)
        return decision;
    return decided(NO_SPACE_DEFRAG, REASON_ROOM_SHRINKS, full);
}

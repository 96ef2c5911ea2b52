#include "usher/core/sidecar/defrag_schedule_decision.h"

#include "usher/core/operate/snapshot_decision.h"
#include "usher/core/sidecar/no_space_decision.h"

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
        if (endpoint == NULL || !snapshot_is_fit(facts->cluster, member))
            return false;
        is_any |= is_worthwhile(endpoint, facts->quota_bytes);
    }
    return is_any;
}

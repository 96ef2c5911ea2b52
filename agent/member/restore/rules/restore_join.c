#include "usher/member/restore/rules/restore_join.h"

#include <string.h>

#include "usher/cluster/record_restore.h"

bool restore_join_accepts(const struct set_record *record, const struct volume_report *volume)
{
    struct cluster_id named = restore_request_joined_cluster(&record->restore);

    if (!cluster_id_is_known(named))
        return volume_report_succeeds(volume, record->cluster);
    /* The named cluster may itself have been restored since. */
    return volume_report_succeeds(volume, named) ||
           (cluster_id_equals(volume->cluster, named) && volume_report_serves(volume));
}

/* An agent that cannot read its record reports no request either. But a restore begins only once its members have
 * stopped, so a member that still runs, or has stopped to join, shows that its site has begun none. */
static bool has_begun_no_restore(const struct member_facts *member)
{
    return member->is_started || member->presence == PRESENCE_STOPPED;
}

enum reason restore_join_objection_to_withdraw(const struct restore_members *members)
{
    if (members->is_replaced_elsewhere)
        return REASON_RESTORE_TOO_LATE;
    for (size_t i = 0; i < members->list.count; i++)
        if (!members->of[i].is_ours && !has_begun_no_restore(&members->of[i]) && !members->of[i].is_gone)
            return REASON_RESTORE_UNREACHABLE;
    return REASON_UNKNOWN;
}

/* An etcd whose agent is silent says nothing about its site's request. */
static bool all_agents_answer_elsewhere(const struct restore_members *members)
{
    for (size_t i = 0; i < members->list.count; i++)
        if (!members->of[i].is_ours && members->of[i].presence < PRESENCE_NO_REQUESTS)
            return false;
    return !members->is_incomplete;
}

/* A request also vanishes from the report of an agent that cannot read its record for a moment. */
static bool is_withdrawn_elsewhere(const struct restore_members *members)
{
    for (size_t i = 0; i < members->list.count; i++)
        if (!members->of[i].is_ours && members->of[i].presence != PRESENCE_STOPPED && !members->of[i].has_withdrawn)
            return false;
    return true;
}

bool restore_join_gives_up(struct restore_join_wait *wait, const struct restore_request *request,
                           const struct restore_members *members, int64_t now_ms)
{
    if (strcmp(wait->id, request->id) != 0) {
        *wait = (struct restore_join_wait){.since_ms = now_ms};
        memcpy(wait->id, request->id, sizeof wait->id);
    }
    wait->saw_request |= members->is_replaced_elsewhere;
    return ((wait->saw_request && is_withdrawn_elsewhere(members)) ||
            now_ms - wait->since_ms >= RESTORE_JOIN_PATIENCE_MS) &&
           restore_join_objection_to_withdraw(members) == REASON_UNKNOWN && all_agents_answer_elsewhere(members);
}

bool restore_join_target_has_left(const struct set_record *record, const struct volume_report *volumes, size_t count)
{
    struct cluster_id named = restore_request_joined_cluster(&record->restore);
    bool has_left = false;

    if (set_record_restore_awaited(record) != NULL) /* one of our own agents may not know of the request yet */
        return false;
    for (size_t i = 0; i < count; i++) {
        const struct volume_report *volume = &volumes[i];
        if (volume->bootstraps) /* the named cluster gets a successor, or another site relies on our stop */
            return false;
        has_left |= (cluster_id_equals(volume->cluster, named) && volume->is_stopped) ||
                    (volume_report_replaced(volume, named) && !volume_report_replaced(volume, record->cluster) &&
                     !volume->is_restoring && !cluster_id_equals(volume->cluster, record->cluster));
    }
    return has_left;
}

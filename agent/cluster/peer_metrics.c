#include "usher/cluster/peer_metrics.h"

void peer_metrics_begin_watch(struct traffic_watch *watch, struct member_id learner, int64_t now_ms)
{
    *watch = (struct traffic_watch){.learner = learner, .never_ran = true, .read_at_ms = now_ms};
}

enum tri peer_metrics_judge_traffic(struct traffic_watch *watch, struct member_id leader, struct member_id learner,
                                    const struct peer_metrics *reading, int64_t now_ms)
{
    bool is_continuous;

    if (!reading->was_read) {
        *watch = (struct traffic_watch){.learner = learner};
        return TRI_UNKNOWN;
    }
    if (!reading->has_received_bytes)
        return reading->shows_connected ? TRI_UNKNOWN : TRI_NO;
    is_continuous = member_id_equals(watch->learner, learner) &&
                    (member_id_equals(watch->leader, leader) || watch->never_ran) &&
                    now_ms - watch->read_at_ms <= TRAFFIC_GAP_MS && reading->received_bytes >= watch->bytes;
    if (!is_continuous) {
        *watch = (struct traffic_watch){.learner = learner, .leader = leader};
    } else if (reading->received_bytes > watch->bytes) {
        watch->has_received = true;
        watch->received_at_ms = now_ms;
    }
    watch->leader = leader;
    watch->never_ran = false;
    watch->bytes = reading->received_bytes;
    watch->read_at_ms = now_ms;
    return watch->has_received && now_ms - watch->received_at_ms <= TRAFFIC_FRESH_MS ? TRI_YES : TRI_NO;
}

bool peer_metrics_had_no_traffic(const struct traffic_counters *before, uint64_t raft_term, struct member_id id,
                                 const struct peer_metrics *reading)
{
    if (!reading->was_read || before->raft_term != raft_term)
        return false;
    for (size_t i = 0; i < before->count; i++)
        if (member_id_equals(before->of[i].id, id))
            return before->of[i].received_bytes == reading->received_bytes;
    return false;
}

void peer_metrics_store(struct traffic_counters *counters, struct member_id id, const struct peer_metrics *reading)
{
    if (!reading->was_read || counters->count >= MEMBERS_MAX)
        return;
    counters->of[counters->count].id = id;
    counters->of[counters->count++].received_bytes = reading->received_bytes;
}

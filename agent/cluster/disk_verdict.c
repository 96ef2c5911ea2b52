#include "usher/cluster/disk_verdict.h"

#include "usher/cluster/etcd_timing.h"

enum {
    SLOW_WINDOWS = 2,
    POLLS_MS = 3000,                 /* one of our polls, and the pause before it */
    LONGEST_US = 1000 * 1000 * 1000, /* only keeps the arithmetic from overflowing */
};

/* Returns at least 1, since 0 means that there was no sample. */
static int64_t average_us(struct latency_total from, struct latency_total to)
{
    double us;

    if (to.count <= from.count)
        return 0;
    us = (to.seconds - from.seconds) * 1e6 / (double)(to.count - from.count);
    return us < 1 ? 1 : us > (double)LONGEST_US ? LONGEST_US : (int64_t)us;
}

/* With `factor` 2, the thresholds are halved. */
static bool is_slow(const struct disk_report *report, int64_t others_us, int64_t factor)
{
    int64_t fsync_us = report->fsync_us * factor;

    return fsync_us >= DISK_SLOW_FSYNC_US || report->commit_us * factor >= DISK_SLOW_COMMIT_US ||
           (others_us > 0 && fsync_us >= DISK_NOTABLE_US && fsync_us >= others_us * DISK_FAR_SLOWER);
}

/* A slow disk recovers only at half the thresholds, so that a latency near them does not flap. */
static void close_window(struct disk_watch *watch, const struct disk_facts *facts)
{
    const struct disk_counters *now = &facts->counters;

    if (now->fsyncs.count < watch->fsyncs.count + DISK_WINDOW_FSYNCS)
        return;
    watch->report.fsync_us = average_us(watch->fsyncs, now->fsyncs);
    watch->report.commit_us = average_us(watch->commits, now->commits);
    if (!is_slow(&watch->report, facts->others_fsync_us, watch->slow_windows == SLOW_WINDOWS ? 2 : 1))
        watch->slow_windows = 0;
    else if (watch->slow_windows < SLOW_WINDOWS)
        watch->slow_windows++;
    watch->fsyncs = now->fsyncs;
    watch->commits = now->commits;
    watch->judged_at_ms = facts->now_ms;
}

/* A member that is cut off reports no leader after at most two election timeouts. One that still reports a leader has
 * not processed that: its Raft loop waits for the WAL. Or it has, and its database takes no entries. */
static bool is_stalled(const struct disk_watch *watch, const struct disk_facts *facts)
{
    const struct disk_counters *now = &facts->counters;
    int64_t election_ms = election_timeout_or_default_ms(facts->election_timeout_ms);

    if (facts->without_quorum_ms < 2 * election_ms + POLLS_MS || !now->sees_leader || now->is_busy)
        return false;
    return facts->now_ms - watch->fsync_at_ms >= DISK_WINDOW_MS ||
           (now->applied_index < now->committed_index && facts->now_ms - watch->commit_at_ms >= DISK_WINDOW_MS);
}

static enum disk_state state_by_latency(const struct disk_watch *watch)
{
    return watch->report.fsync_us == 0 ? DISK_UNKNOWN : watch->slow_windows == SLOW_WINDOWS ? DISK_SLOW : DISK_OK;
}

static bool is_same_process(const struct disk_counters *before, const struct disk_counters *now)
{
    return member_id_equals(before->member, now->member) && now->fsyncs.count >= before->fsyncs.count &&
           now->fsyncs.seconds >= before->fsyncs.seconds && now->commits.count >= before->commits.count &&
           now->commits.seconds >= before->commits.seconds;
}

void disk_watch_read(struct disk_watch *watch, const struct disk_facts *facts)
{
    const struct disk_counters *now = &facts->counters;

    if (!member_id_is_known(now->member)) {
        if (watch->report.state != DISK_STALLED || facts->without_quorum_ms == 0)
            watch->report.state = state_by_latency(watch);
        else if (facts->has_exited)
            *watch = (struct disk_watch){0};
        return;
    }
    if (!is_same_process(&watch->last, now))
        *watch = (struct disk_watch){.last = *now,
                                     .fsyncs = now->fsyncs,
                                     .commits = now->commits,
                                     .fsync_at_ms = facts->now_ms,
                                     .commit_at_ms = facts->now_ms};
    if (now->fsyncs.count != watch->last.fsyncs.count)
        watch->fsync_at_ms = facts->now_ms;
    if (now->commits.count != watch->last.commits.count || now->applied_index != watch->last.applied_index)
        watch->commit_at_ms = facts->now_ms;
    watch->last = *now;
    watch->last_at_ms = facts->now_ms;
    close_window(watch, facts);
    watch->report.state = is_stalled(watch, facts) ? DISK_STALLED : state_by_latency(watch);
}

void disk_watch_expire(struct disk_watch *watch, int64_t now_ms)
{
    if (watch->report.state == DISK_STALLED || now_ms - watch->judged_at_ms < DISK_KEPT_MS)
        return;
    watch->slow_windows = 0;
    watch->report = (struct disk_report){0};
}

struct disk_report disk_judge_since_start(const struct disk_counters *counters, int64_t others_fsync_us)
{
    const struct latency_total none = {0};
    struct disk_report report = {.fsync_us = average_us(none, counters->fsyncs),
                                 .commit_us = average_us(none, counters->commits)};

    if (counters->fsyncs.count < DISK_WINDOW_FSYNCS)
        return (struct disk_report){0};
    report.state = is_slow(&report, others_fsync_us, 1) ? DISK_SLOW : DISK_OK;
    return report;
}

int64_t disk_slowest_other(const struct member_list *list, const struct agent_report *reports, struct member_id ours)
{
    int64_t slowest_us = 0;

    for (size_t i = 0; i < list->count; i++) {
        if (list->members[i].is_learner || member_id_equals(list->members[i].id, ours))
            continue;
        if (reports[i].disk.fsync_us == 0)
            return 0;
        slowest_us = reports[i].disk.fsync_us > slowest_us ? reports[i].disk.fsync_us : slowest_us;
    }
    return slowest_us;
}

const char *disk_state_name(enum disk_state state)
{
    switch (state) {
    case DISK_OK: return "ok";
    case DISK_SLOW: return "slow";
    case DISK_STALLED: return "stalled";
    case DISK_UNKNOWN: break;
    }
    return "unknown";
}

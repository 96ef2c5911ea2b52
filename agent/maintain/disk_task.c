/* Judges the local member's disk, collects the other agents' verdicts, and moves the leadership off a slow disk. A
 * cluster without writes has nothing to measure, and costs no request. */
#include "maintain/rules/leader_site_decision.h"
#include "usher/cluster/disk_verdict.h"
#include "usher/maintain/entry_points.h"
#include "usher/member/join/observe.h"
#include "usher/member/tasks/own_disk.h"
#include "usher/member/tasks/task.h"

enum { SURVEY_EVERY_MS = 2 * DISK_WINDOW_MS, TRANSFER_MS = 1500 };
/* A leader that stalls causes one last entry. Its agent needs two windows and two election timeouts to report that. */
enum { SURVEY_AFTER_WRITE_MS = 3 * SURVEY_EVERY_MS, SURVEY_AFTER_ELECTIONS = 2 };

struct disk_memory {
    struct disk_watch watch;
    struct member_disks others;
    int64_t others_fsync_us;
    uint64_t raft_index; /* of our etcd, at the last read */
    int64_t read_at_ms, survey_at_ms, survey_until_ms, try_at_ms;
    int64_t transferred_at_ms; /* 0 = never */
    struct disk_report published;
    enum disk_state reported;
    struct message warning;
};

static void describe_stalled(struct message *message, const struct disk_watch *watch, int64_t now_ms)
{
    bool is_wal = now_ms - watch->fsync_at_ms >= DISK_WINDOW_MS;

    message_set_reason(message, REASON_DISK_STALLED);
    message_seen(message, "etcd responds and reports a leader, but has completed no %s for at least %lld s",
                 is_wal ? "WAL fsync" : "database commit",
                 (long long)(now_ms - (is_wal ? watch->fsync_at_ms : watch->commit_at_ms)) / 1000);
}

static void report_verdict(struct disk_memory *memory, const struct iteration *iteration)
{
    enum disk_state state = memory->watch.report.state, before = memory->reported;

    message_clear(&memory->warning);
    if (state == DISK_SLOW)
        disk_describe_slow(&memory->warning, &memory->watch.report, memory->others_fsync_us);
    if (state == DISK_STALLED)
        describe_stalled(&memory->warning, &memory->watch, memory->watch.last_at_ms);
    memory->reported = state;
    if (state == before)
        return;
    if (state == DISK_SLOW)
        usher_warn(iteration->usher, REASON_DISK_SLOW, "DiskSlow", &memory->warning);
    else if (state == DISK_STALLED)
        usher_warn(iteration->usher, REASON_DISK_STALLED, "DiskStalled", &memory->warning);
    else if (state == DISK_OK && before != DISK_UNKNOWN)
        log_line(LOG_LEVEL_INFO, reason_name(before == DISK_SLOW ? REASON_DISK_SLOW : REASON_DISK_STALLED),
                 "resolved: on average a WAL fsync takes %.1f ms", (double)memory->watch.report.fsync_us / 1000);
}

/* An unreachable port alone proves nothing: the connection may have timed out. */
static bool has_exited(const struct iteration *iteration)
{
    return iteration->own.port_accepts == TRI_NO && iteration->usher->facts.etcd_runs_here != TRI_YES;
}

/* Returns true if it has read the metrics. */
static bool judge_own(struct disk_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    uint64_t raft_index = iteration->own.answered ? iteration->usher->view.endpoints[0].raft_index : 0;
    bool is_stalled = memory->watch.report.state == DISK_STALLED;
    /* Reads that fail for lack of access neither begin a stall nor end one. */
    bool expects_reads =
        iteration->membership == MEMBERSHIP_VOTER && (iteration->access == REASON_UNKNOWN || is_stalled);
    bool has_written = raft_index != 0 && raft_index != memory->raft_index;
    struct disk_facts facts = {.without_quorum_ms = expects_reads ? iteration_without_quorum_ms(iteration) : 0,
                               .others_fsync_us = memory->others_fsync_us,
                               .has_exited = has_exited(iteration)};

    /* The port of a restarting etcd may be open again before the next read is due. */
    if (facts.has_exited && is_stalled)
        memory->read_at_ms = now_ms;
    if (!(has_written || facts.without_quorum_ms > 0 || is_stalled) ||
        !iteration_is_due(iteration, &memory->read_at_ms, DISK_WINDOW_MS))
        return false;
    facts.now_ms = now_ms;
    facts.election_timeout_ms = observe_election_timeout_ms(iteration->usher);
    facts.counters = disk_read_counters(iteration, usher_deadline(iteration->usher, DISK_READ_MS));
    if (has_written) {
        memory->raft_index = raft_index;
        memory->survey_until_ms = now_ms + SURVEY_AFTER_WRITE_MS + SURVEY_AFTER_ELECTIONS * facts.election_timeout_ms;
    }
    disk_watch_read(&memory->watch, &facts);
    return true;
}

static bool knows_a_problem(const struct member_disks *disks)
{
    for (size_t i = 0; i < disks->count; i++)
        if (disks->of[i].disk.state == DISK_SLOW || disks->of[i].disk.state == DISK_STALLED)
            return true;
    return false;
}

static void survey_others(struct disk_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct member_list *list = &iteration->usher->view.list;
    struct agent_report reports[MEMBERS_MAX];

    if ((now_ms >= memory->survey_until_ms && !knows_a_problem(&memory->others)) ||
        !iteration_is_due(iteration, &memory->survey_at_ms, SURVEY_EVERY_MS))
        return;
    disk_read_reports(iteration, usher_deadline(iteration->usher, DISK_READ_MS), reports);
    memory->others = (struct member_disks){.read_at_ms = now_ms};
    memory->others_fsync_us = disk_slowest_other(list, reports, iteration->id);
    for (; memory->others.count < list->count; memory->others.count++) {
        memory->others.of[memory->others.count].id = list->members[memory->others.count].id;
        memory->others.of[memory->others.count].disk = reports[memory->others.count].disk;
    }
}

static struct disk_report own_report(const struct disk_memory *memory, int64_t now_ms)
{
    struct disk_report own = memory->watch.report;

    own.has_passed_leadership =
        memory->transferred_at_ms != 0 && now_ms - memory->transferred_at_ms < LEADER_TRANSFER_PAUSE_MS;
    return own;
}

/* A silent member rules a transfer out, and each question to it would delay our readiness. */
static bool all_have_reported(const struct member_disks *disks)
{
    for (size_t i = 0; i < disks->count; i++)
        if (disks->of[i].disk.state != DISK_OK && disks->of[i].disk.state != DISK_SLOW)
            return false;
    return disks->count > 1;
}

/* A failed attempt pauses too: its outcome may be unknown. */
static void pass_leadership(struct disk_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    struct usher *usher = iteration->usher;
    const struct disk_report ours = own_report(memory, now_ms);
    struct agent_report reports[MEMBERS_MAX];
    struct cluster_facts seen;
    struct etcd_answer answer = {0};
    struct member_id target;

    if (!usher->settings->wants_fast_leader || ours.state != DISK_SLOW || ours.has_passed_leadership ||
        !iteration_is_leader(iteration) || iteration->is_stopping || !all_have_reported(&memory->others) ||
        now_ms < memory->try_at_ms)
        return;
    seen = iteration_poll_all(iteration);
    if (iteration_now_ms(iteration) - now_ms >= DISK_READ_MS) /* a member is silent, although its agent is not */
        memory->try_at_ms = now_ms + SURVEY_AFTER_WRITE_MS;
    disk_read_reports(iteration, usher_deadline(usher, DISK_READ_MS), reports);
    target = leader_disk_choose(&(struct leader_site_facts){.seen = &seen, .reports = reports}, &ours,
                                usher->settings->wants_to_lead);
    if (!member_id_is_known(target))
        return;
    memory->transferred_at_ms = now_ms;
    iteration_report(iteration, "move-leader", REASON_LEADER_DISK_SLOW, NULL);
    usher->world->etcd.move_leader(usher->world->self, usher->settings->local_endpoint, target,
                                   usher_deadline(usher, TRANSFER_MS), &answer);
    if (answer.outcome != CALL_OK) {
        log_warn("the leadership transfer failed: %s", answer.message);
        return;
    }
    usher->counters.leader_moves++;
    usher_event_text(usher, false, "LeaderMoved", "transferred the leadership, because this member's disk is slow");
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct disk_memory *memory = own;
    int64_t now_ms = iteration_now_ms(iteration);
    bool has_read = judge_own(memory, iteration, now_ms);

    disk_watch_expire(&memory->watch, now_ms);
    memory->published = own_report(memory, now_ms);
    if (!has_read) /* not both in one iteration, since each can take DISK_READ_MS */
        survey_others(memory, iteration, now_ms);
    report_verdict(memory, iteration);
    if (has_read)
        pass_leadership(memory, iteration, now_ms);
}

static void report(const void *own, struct report *out)
{
    const struct disk_memory *memory = own;

    out->status.disk = memory->published;
    out->disk_warning = &memory->warning;
    out->other_disks = &memory->others;
}

const struct sidecar_task task_disk = {run_iteration, report, sizeof(struct disk_memory)};

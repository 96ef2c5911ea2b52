/* Checks that the backup location has what the status reports, and that no other cluster writes to it. A job lists the
 * location (check_command.c), so this task never waits for the store. */
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "backup/rules/location_decision.h"
#include "backup/rules/schedule_decision.h"
#include "location_finding.h"
#include "usher/backup/entry_points.h"
#include "usher/member/tasks/task.h"
#include "usher/util/utc_time.h"

enum { CHECK_LIMIT_MS = 60 * 1000 };

static const struct job check_job = {.command = "check-location", .stall_ms = CHECK_LIMIT_MS + 10 * 1000};

struct location_memory {
    struct location_status status;
    bool is_checking;
    int64_t check_at_ms;
    unsigned failures; /* consecutive */

    int64_t snapshot_at_s; /* of the last known snapshot */
    uint64_t reported;     /* the highest revision that the status has called restorable since that snapshot */
    uint64_t expected;     /* `reported` when the job began. Later files may have missed its listing */
    int64_t expected_snapshot_at_s;

    struct location_finding finding; /* of the last listing */
    int64_t found_at_ms;
    bool is_unjudged;         /* the local member has not reached its revision yet */
    uint64_t oldest_revision; /* of the snapshots, before any unexplained loss */

    unsigned repairs;
    int64_t repaired_at_ms;
    struct message loss_warning, history_warning, writer_warning, settings_warning;
    bool names_other_cluster; /* with --from-cluster */
};

static struct location_schedule schedule_of(const struct iteration *iteration)
{
    const struct settings *settings = iteration->usher->settings;

    return (struct location_schedule){settings->snapshot_every_ms, settings->snapshot_changes_ms};
}

/* Each warning is an event once, when it begins. */
static void set_warning(struct message *kept, const struct iteration *iteration, enum reason reason, const char *event,
                        const struct message *warning)
{
    if (kept->text[0] == '\0')
        usher_warn(iteration->usher, reason, event, warning);
    *kept = *warning;
}

/* --- other clusters --- */
static void judge_writers(struct location_memory *memory, const struct iteration *iteration)
{
    const struct location_finding *finding = &memory->finding;
    char time[UTC_TIME_BYTES];
    struct message warning;

    memory->status.is_recovery_blocked = cluster_id_is_known(finding->other);
    if (!cluster_id_is_known(finding->other)) {
        message_clear(&memory->writer_warning);
        return;
    }
    message_set_reason(&warning, REASON_STORE_TWO_WRITERS);
    message_seen(&warning, "cluster %" PRIx64 " last wrote to it at %s. A new cluster with --restore-from would ",
                 finding->other.value, utc_time_text(finding->other_wrote_at_s, UTC_MINUTES, time));
    if (!cluster_id_is_known(finding->recovered))
        message_seen(&warning, "wait for --from-cluster");
    else
        message_seen(&warning, "take the data of cluster %" PRIx64, finding->recovered.value);
    set_warning(&memory->writer_warning, iteration, REASON_STORE_TWO_WRITERS, "SnapshotLocationHasTwoWriters",
                &warning);
}

/* The same values would recover the old data again, without any write of this cluster. That needs no listing. Another
 * source raises no alert, because a staging cluster is meant to start from production's backup. */
static void judge_settings(struct location_memory *memory, const struct iteration *iteration)
{
    const struct settings *settings = iteration->usher->settings;
    enum reason reason = REASON_STORE_OLD_NAME;
    struct message warning;

    memory->names_other_cluster = cluster_id_differs(settings->history.cluster, iteration->cluster);
    if (!memory->names_other_cluster && !location_is_bypassed(settings->snapshot_to, settings->restore_from))
        return;
    if (!memory->names_other_cluster)
        reason = REASON_STORE_OLD_SOURCE;
    message_set_reason(&warning, reason);
    set_warning(&memory->settings_warning, iteration, reason, "BackupNotRestorable", &warning);
}

/* --- our own files --- */
static void note_loss(struct location_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct task_status *reported = iteration_last_status(iteration);
    const struct location_schedule schedule = schedule_of(iteration);
    const struct location_loss loss = {
        .revision = memory->status.revision,
        .is_writer =
            member_id_equals(reported->last_snapshot.member, iteration->id) || reported->changes.report.is_shipping,
        .repairs = location_is_recent(&schedule, now_ms - memory->repaired_at_ms) ? memory->repairs : 0,
        .since_repair_ms = now_ms - memory->repaired_at_ms};
    struct message warning;

    if (memory->status.lost_snapshot_at_s != 0 || !location_is_repaired(&schedule, &loss))
        return;
    memory->status.lost_snapshot_at_s = memory->snapshot_at_s;
    memory->repairs = loss.repairs + 1;
    memory->repaired_at_ms = now_ms;
    message_set_reason(&warning, REASON_STORE_LOST);
    if (loss.revision == 0)
        message_seen(&warning, "%.300s has no usable snapshot of this cluster",
                     iteration->usher->settings->snapshot_to);
    else
        message_seen(&warning, "revision %" PRIu64 " was saved, and the files reach only revision %" PRIu64,
                     memory->expected, loss.revision);
    set_warning(&memory->loss_warning, iteration, REASON_STORE_LOST, "BackupMissing", &warning);
}

static void judge_history(struct location_memory *memory, const struct iteration *iteration)
{
    const struct settings *settings = iteration->usher->settings;
    const struct location_schedule schedule = schedule_of(iteration);
    const struct location_history history = {.earlier_revision = memory->oldest_revision,
                                             .revision = memory->finding.oldest_revision,
                                             .age_ms = ((int64_t)time(NULL) - memory->finding.oldest_s) * 1000,
                                             .keep_for_ms = settings->snapshot_keep_for_ms,
                                             .keep = settings->snapshot_keep};
    struct message warning;

    if (history.revision == 0)
        return;
    if (!location_has_lost_history(&schedule, &history)) {
        memory->oldest_revision = history.revision;
        message_clear(&memory->history_warning);
        return;
    }
    message_set(&warning, "%s", reason_sentence(REASON_STORE_LOST));
    message_seen(&warning, "its oldest snapshot had revision %" PRIu64 ", and now has %" PRIu64,
                 history.earlier_revision, history.revision);
    message_next(&warning, "check that all pods share the same directory or bucket. If they do, find out what has "
                           "deleted the older files, such as a lifecycle rule");
    set_warning(&memory->history_warning, iteration, REASON_STORE_LOST, "BackupMissing", &warning);
}

static void note_refusal(struct location_memory *memory, const struct iteration *iteration)
{
    struct message warning;

    message_set_reason(&warning, REASON_STORE_UNRESTORABLE);
    message_seen(&warning, "%s", memory->status.problem);
    set_warning(&memory->loss_warning, iteration, REASON_STORE_UNRESTORABLE, "BackupNotRestorable", &warning);
}

/* With continuous backup, a cluster that has not changed since can be restored to any later time. */
static void note_finding(struct location_memory *memory, const struct iteration *iteration, bool is_idle)
{
    const struct location_finding *finding = &memory->finding;
    struct location_status *status = &memory->status;
    bool is_complete = finding->revision >= memory->expected;

    judge_writers(memory, iteration);
    if (!is_complete && memory->expected_snapshot_at_s != memory->snapshot_at_s) {
        memory->check_at_ms = 0; /* a snapshot has been saved since */
        return;
    }
    status->state = is_complete && finding->refusal[0] == '\0' ? LOCATION_VERIFIED : LOCATION_INCOMPLETE;
    status->checked_at_ms = memory->found_at_ms;
    status->revision = finding->revision;
    status->lost_snapshot_at_s = is_complete ? 0 : status->lost_snapshot_at_s;
    status->oldest_s = finding->oldest_s;
    status->newest_s = is_idle && status->state == LOCATION_VERIFIED ? (int64_t)time(NULL) : finding->newest_s;
    memcpy(status->problem, finding->refusal, sizeof status->problem);
    judge_history(memory, iteration);
    if (status->state == LOCATION_VERIFIED)
        message_clear(&memory->loss_warning);
    else if (is_complete)
        note_refusal(memory, iteration);
    else
        note_loss(memory, iteration, iteration_now_ms(iteration));
}

/* A backup that is ahead of its cluster has another history, as after a start from older volumes. */
static void judge_finding(struct location_memory *memory, const struct iteration *iteration)
{
    struct location_finding *finding = &memory->finding;
    uint64_t revision =
        iteration_is_serving_voter(iteration) ? cluster_view_revision(&iteration->usher->view, iteration->cluster) : 0;
    enum tri is_ahead =
        location_is_ahead(finding->revision, revision, iteration->quorum_read_at_ms - memory->found_at_ms);

    memory->is_unjudged = is_ahead == TRI_UNKNOWN;
    if (memory->is_unjudged)
        return;
    if (is_ahead == TRI_YES)
        snprintf(finding->refusal, sizeof finding->refusal,
                 "the backup has revision %" PRIu64 ", and the cluster only %" PRIu64, finding->revision, revision);
    memory->status.ahead_of = is_ahead == TRI_YES ? iteration->cluster : (struct cluster_id){0};
    note_finding(memory, iteration,
                 revision == finding->revision && iteration->usher->settings->snapshot_changes_ms > 0);
}

/* Write-only credentials are a normal setup, so this is no warning. A known loss stands until the next snapshot, and a
 * second writer until the next listing. */
static void note_failure(struct location_memory *memory, const struct message *cause)
{
    message_quote(cause, memory->status.problem, sizeof memory->status.problem);
    if (memory->failures++ == 0)
        log_info("the backup location is not verified: %s", memory->status.problem);
    if (memory->status.state == LOCATION_VERIFIED)
        memory->status.state = LOCATION_UNVERIFIED;
}

/* --- the job --- */
static void schedule_check(struct location_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct location_schedule schedule = schedule_of(iteration);

    memory->check_at_ms = now_ms + location_check_pause_ms(&schedule, memory->failures);
}

static void follow_check(struct location_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct world *world = iteration->usher->world;
    struct usher_error err = {0};
    const json_t *result;
    enum job_state state = world->jobs.poll(world->self, &check_job, &result, &err);

    if (state == JOB_RUNNING)
        return;
    memory->is_checking = false;
    schedule_check(memory, iteration, now_ms);
    if (state == JOB_DONE && location_finding_read(result, &memory->finding)) {
        memory->failures = 0;
        memory->found_at_ms = now_ms;
        judge_finding(memory, iteration);
        return;
    }
    if (state != JOB_FAILED)
        usher_error_set(&err, "the process exited without reporting a result");
    note_failure(memory, &err.message);
}

static void begin_check(struct location_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct world *world = iteration->usher->world;
    char cluster[ID_TEXT_BYTES];
    const char *const arguments[] = {iteration->usher->settings->snapshot_to, cluster, "--scheduled", NULL};
    struct usher_error err = {0};

    id_to_hex(iteration->cluster.value, cluster);
    memory->expected = memory->reported;
    memory->expected_snapshot_at_s = memory->snapshot_at_s;
    memory->is_checking = world->jobs.start(world->self, &check_job, arguments, CHECK_LIMIT_MS, &err);
    if (memory->is_checking)
        return;
    schedule_check(memory, iteration, now_ms);
    note_failure(memory, &err.message);
}

/* --- the iteration --- */
/* Returns false while no snapshot of this cluster is known. */
static bool follow_reports(struct location_memory *memory, const struct iteration *iteration)
{
    const struct task_status *reported = iteration_last_status(iteration);
    const struct taken_snapshot *last = &reported->last_snapshot;

    if (last->at_s == 0 || !schedule_is_current(last, iteration->cluster, &iteration->usher->record))
        return false;
    if (last->at_s != memory->snapshot_at_s) {
        memory->snapshot_at_s = last->at_s;
        memory->reported = last->revision;
        if (memory->status.state == LOCATION_INCOMPLETE) {
            memory->status = (struct location_status){.is_recovery_blocked = memory->status.is_recovery_blocked};
            memory->check_at_ms = 0;
            message_clear(&memory->loss_warning);
        }
    }
    if (reported->changes.report.progress.restorable > memory->reported)
        memory->reported = reported->changes.report.progress.restorable;
    return true;
}

/* The continuous backup has the warning for this. It lasts even after the cluster has passed the backup's revision. */
static void note_divergence(struct location_memory *memory, int64_t now_ms)
{
    if (memory->status.state != LOCATION_INCOMPLETE)
        memory->status.checked_at_ms = now_ms;
    memory->status.state = LOCATION_INCOMPLETE;
    memory->status.oldest_s = memory->status.newest_s = 0;
    snprintf(memory->status.problem, sizeof memory->status.problem, "%s", reason_sentence(REASON_TIMELINE_DIVERGED));
}

static bool may_check(const struct iteration *iteration)
{
    return iteration_is_listed(iteration) && iteration_is_serving_voter(iteration) && !iteration->is_stopping &&
           !iteration->state.other_cluster_is_recorded;
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct location_memory *memory = own;
    int64_t now_ms = iteration_now_ms(iteration);
    bool has_snapshot = iteration->usher->settings->snapshot_every_ms > 0 && follow_reports(memory, iteration);

    if (has_snapshot)
        judge_settings(memory, iteration);
    if (memory->is_checking)
        follow_check(memory, iteration, now_ms);
    else if (has_snapshot && iteration_last_status(iteration)->changes.report.progress.has_diverged)
        note_divergence(memory, now_ms);
    else if (memory->is_unjudged)
        judge_finding(memory, iteration);
    else if (has_snapshot && now_ms >= memory->check_at_ms && may_check(iteration))
        begin_check(memory, iteration, now_ms);
}

static void report(const void *own, struct report *out)
{
    const struct location_memory *memory = own;

    out->status.location = memory->status;
    out->location_loss_warning =
        memory->loss_warning.text[0] != '\0' ? &memory->loss_warning : &memory->history_warning;
    out->location_writer_warning = &memory->writer_warning;
    if (memory->names_other_cluster || memory->writer_warning.text[0] == '\0')
        out->location_writer_warning = &memory->settings_warning;
    if (memory->names_other_cluster)
        out->status.location.is_recovery_blocked = true;
}

const struct sidecar_task task_location = {run_iteration, report, sizeof(struct location_memory)};

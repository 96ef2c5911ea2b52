/* Continuous backup (--snapshot-changes): runs the shipper if it is this member's turn, and tracks how far the cluster
 * can be restored. A job watches and uploads (continuous/shipper.c), so this task never waits for the store. */
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "backup/continuous/shipper_report.h"
#include "backup/rules/schedule_decision.h"
#include "usher/backup/entry_points.h"
#include "usher/backup/rules/shipping_decision.h"
#include "usher/member/join/observe.h"
#include "usher/member/survey.h"
#include "usher/member/tasks/task.h"
#include "usher/record/shipping_json.h"
#include "usher/util/json_fields.h"

enum {
    ASK_MS = 500,
    ELECTION_MS = 3000, /* a longer election only causes a handover */
    RETRY_MS = 2 * SHIPPING_TURN_MS,
    LAST_UPLOAD_MS = FINISH_LIMIT_MS - 2000, /* so that its failure is still logged */
};

static const struct job ship_job = {.command = "ship"}, volume_job = {.command = "ship-volume"};

struct shipping_memory {
    struct shipping_facts facts;
    struct shipping_others others;
    struct shipping_lag lag;
    struct shipping_status status;
    struct shipping_progress saved;
    bool is_loaded;
    int64_t ask_at_ms, ask_all_at_ms, occupied_at_ms;
    struct shipping_lead lead;

    /* -- our shipper -- */
    uint64_t started_after;
    uint64_t reported_failures;
    bool is_stopping;
    bool is_tentative; /* it tries to continue a snapshot from before the first segment, which is no gap if it fails */
    int64_t active_at_ms, retry_at_ms, needed_at_ms;
    struct message failure, warning;
    uint64_t before_gap; /* the last revision before those that it skipped at its start; 0 = none, or reported */
    struct message gap;
    char unwatchable_cause[PROBLEM_BYTES];

    /* -- the last upload, from the volume -- */
    bool is_last_upload_due, has_started_last_upload;

    /* -- unscheduled snapshots -- */
    struct auth_state auth, auth_before_snapshot;
    uint64_t snapshots_taken;
    int64_t read_auth_at_ms, snapshot_at_ms;
};

/* --- what is stored --- */
static void merge(struct shipping_memory *memory, struct shipping_progress added)
{
    uint64_t shipped = memory->facts.progress.shipped;

    shipping_merge(&memory->facts.progress, &added);
    if (added.shipped > shipped && added.shipped > added.from) {
        message_clear(&memory->failure);
        memory->is_tentative = false;
    }
}

/* The same --snapshot-to can mean another store at another site, so a member counts only if it is known to be ours. */
static bool shares_backup(const struct shipping_memory *memory, const struct iteration *iteration, struct member_id id,
                          const struct agent_report *reported)
{
    const struct usher *usher = iteration->usher;

    return reported->responded && !member_id_equals(id, iteration->id) &&
           cluster_id_equals(reported->cluster, iteration->cluster) &&
           reported->changes.location == memory->status.report.location &&
           location_server_may_equal(reported->changes.progress.server, memory->facts.progress.server) &&
           (usher->record_store.read == NULL ||
            (usher->record.state == RECORD_CLUSTER && set_record_has_id(&usher->record, id)));
}

/* Asks the member `only`, or all if that is 0. */
static void ask(struct shipping_memory *memory, const struct iteration *iteration, struct member_id only)
{
    const struct member_list *list = &iteration->usher->view.list;
    struct shipping_others *others = &memory->others;
    struct agent_report reported[MEMBERS_MAX];

    survey_agent(iteration->usher->world, list, only, usher_deadline(iteration->usher, ASK_MS), reported);
    others->count = 0;
    for (size_t i = 0; i < list->count; i++) {
        if (!shares_backup(memory, iteration, list->members[i].id, &reported[i]))
            continue;
        merge(memory, reported[i].changes.progress);
        others->of[others->count].id = list->members[i].id;
        others->of[others->count].can_ship = reported[i].changes.can_ship;
        others->of[others->count].has_queue = reported[i].changes.has_queue;
        others->of[others->count++].is_shipping = reported[i].changes.is_shipping;
    }
}

/* An unresponsive agent delays the loop, so all are asked often only during a handover. */
static void ask_others(struct shipping_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    struct member_id shipper = shipping_other_shipper(&memory->others);
    bool is_settled = memory->facts.shipper.is_running || memory->facts.progress.restorable == 0 ||
                      memory->facts.progress.has_diverged;

    if (member_id_is_known(shipper)) {
        if (!iteration_is_due(iteration, &memory->ask_at_ms, SHIPPING_ASK_MS))
            return;
        ask(memory, iteration, shipper);
        if (member_id_is_known(shipping_other_shipper(&memory->others)))
            return;
        memory->occupied_at_ms = now_ms;
    } else if (is_settled && now_ms < memory->ask_all_at_ms) {
        return;
    }
    memory->ask_all_at_ms = now_ms + RETRY_MS;
    ask(memory, iteration, (struct member_id){0});
}

static void check_divergence(struct shipping_memory *memory, const struct iteration *iteration)
{
    const struct location_status *location = &iteration_last_status(iteration)->location;
    struct message message;
    uint64_t revision;

    /* An older volume has an older progress too, so only a listing shows what was uploaded. */
    memory->facts.listed = cluster_id_equals(location->ahead_of, iteration->cluster) ? location->revision : 0;
    if (!shipping_suspects_divergence(&memory->lead, &memory->facts))
        return;
    revision = cluster_view_revision(iteration_poll_all(iteration).view, iteration->cluster);
    if (!shipping_has_diverged(&memory->lead, revision))
        return;
    memory->facts.progress.has_diverged = true;
    message_set_reason(&message, REASON_SHIPPING_DIVERGED);
    message_seen(&message, "the backup has revision %" PRIu64 ", and the cluster %" PRIu64, memory->lead.revision,
                 revision);
    usher_warn(iteration->usher, REASON_SHIPPING_DIVERGED, "ContinuousBackupDiverged", &message);
}

static void save(struct shipping_memory *memory, const struct iteration *iteration)
{
    const struct shipping_progress *progress = &memory->facts.progress, *saved = &memory->saved;
    struct usher_error err = {0};

    if (progress->shipped == saved->shipped && progress->restorable == saved->restorable &&
        progress->auth.revision == saved->auth.revision && progress->auth.is_enabled == saved->auth.is_enabled &&
        progress->has_diverged == saved->has_diverged)
        return;
    memory->saved = *progress;
    if (!shipping_file_write(iteration->usher->settings->data_dir, iteration->cluster, memory->status.report.location,
                             progress, &err))
        log_failure(LOG_LEVEL_DEBUG, &err, "cannot save the progress of the continuous backup");
}

/* --- our shipper --- */
static void note_failure(struct shipping_memory *memory, const struct iteration *iteration, const struct message *cause)
{
    struct message failure = *cause;

    message_prepend(&failure, "%s: ", reason_sentence(REASON_SHIPPING_FAILED));
    if (failure.next_bytes == 0)
        message_next(&failure, "%s", reason_remedy(REASON_SHIPPING_FAILED));
    if (memory->failure.text[0] == '\0')
        usher_event(iteration->usher, true, "ContinuousBackupFailed", &failure);
    if (strcmp(failure.text, memory->failure.text) != 0)
        log_message(LOG_LEVEL_WARN, reason_name(REASON_SHIPPING_FAILED), &failure);
    memory->failure = failure;
    memory->is_tentative = false;
    memory->retry_at_ms = iteration_now_ms(iteration) + RETRY_MS;
    iteration->usher->counters.shipping_failures++;
}

static void poll_shipper(struct shipping_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct world *world = iteration->usher->world;
    struct shipper_facts *shipper = &memory->facts.shipper;
    struct shipper_report reported;
    struct usher_error err = {0};
    const json_t *result;
    enum job_state state = world->jobs.poll(world->self, &ship_job, &result, &err);
    bool has_uploaded, has_failed;

    shipper_report_read(result, &reported);
    has_uploaded = reported.shipped > shipper->position;
    has_failed = state == JOB_FAILED || (state == JOB_RUNNING && reported.failures > memory->reported_failures);
    memory->reported_failures = reported.failures;
    if (has_uploaded) {
        shipper->position = reported.shipped;
        merge(memory, (struct shipping_progress){.from = memory->started_after, .shipped = reported.shipped});
    }
    if (has_uploaded || has_failed || (memory->facts.revision > 0 && memory->facts.revision <= shipper->position))
        memory->active_at_ms = now_ms;
    if (state == JOB_FAILED && reported.has_gap) {
        /* A watch starts at an uploaded revision, so it fails again while the cluster's newest one is the obstacle. */
        if (memory->facts.unwatchable == shipper->position)
            memory->retry_at_ms = now_ms + RETRY_MS;
        else
            log_message(LOG_LEVEL_INFO, NULL, &err.message);
        memory->facts.unwatchable = shipper->position;
        message_quote(&err.message, memory->unwatchable_cause, sizeof memory->unwatchable_cause);
    } else if (has_failed && !memory->is_stopping) {
        note_failure(memory, iteration, state == JOB_FAILED ? &err.message : &reported.failure);
    }
    shipper->is_running = state == JOB_RUNNING;
    shipper->is_failing = reported.is_failing;
    shipper->queued = reported.queued;
    if (!shipper->is_failing || !member_id_is_known(shipping_other_shipper(&memory->others)))
        memory->needed_at_ms = now_ms;
    shipper->replaced_ms = now_ms - memory->needed_at_ms;
    shipper->stuck_ms = now_ms - memory->active_at_ms;
}

/* A run that never got its snapshot belongs to the gap before it. */
static void note_skipped(struct shipping_memory *memory, uint64_t after)
{
    const struct shipping_progress *progress = &memory->facts.progress;

    if (after == progress->shipped || progress->shipped == 0 || memory->is_tentative ||
        shipping_lacks_snapshot(progress))
        return;
    memory->before_gap = progress->shipped;
    message_set_reason(&memory->gap, REASON_SHIPPING_GAP);
    message_seen(&memory->gap, "revisions %" PRIu64 " to %" PRIu64 " were not uploaded: %s", progress->shipped + 1,
                 after,
                 progress->shipped <= memory->facts.unwatchable ? memory->unwatchable_cause
                                                                : "reading so many would delay etcd's clients");
}

static void report_gap(struct shipping_memory *memory, const struct iteration *iteration)
{
    enum tri is_gap = memory->before_gap > 0 ? shipping_is_gap(&memory->facts, memory->before_gap) : TRI_UNKNOWN;

    if (is_gap != TRI_UNKNOWN)
        memory->before_gap = 0;
    if (is_gap != TRI_YES)
        return;
    usher_warn(iteration->usher, REASON_SHIPPING_GAP, "ContinuousBackupGap", &memory->gap);
    iteration->usher->counters.shipping_gaps++;
}

static void start(struct shipping_memory *memory, const struct iteration *iteration, uint64_t after, int64_t now_ms)
{
    const struct world *world = iteration->usher->world;
    char cluster[ID_TEXT_BYTES], revision[24];
    const char *const arguments[] = {iteration->usher->settings->snapshot_to, cluster, revision, NULL};
    struct usher_error err = {0};

    id_to_hex(iteration->cluster.value, cluster);
    snprintf(revision, sizeof revision, "%" PRIu64, after);
    if (!world->jobs.start(world->self, &ship_job, arguments, 0, &err)) {
        note_failure(memory, iteration, &err.message);
        return;
    }
    log_line(memory->failure.text[0] == '\0' ? LOG_LEVEL_INFO : LOG_LEVEL_DEBUG, reason_name(REASON_SHIPPING_OURS),
             "%s, after revision %" PRIu64, reason_sentence(REASON_SHIPPING_OURS), after);
    note_skipped(memory, after);
    memory->is_tentative = memory->facts.progress.shipped == 0 && after < memory->facts.revision;
    merge(memory, (struct shipping_progress){.from = after, .shipped = after});
    memory->facts.shipper = (struct shipper_facts){.is_running = true, .position = after};
    memory->started_after = after;
    memory->reported_failures = 0;
    memory->active_at_ms = memory->needed_at_ms = now_ms;
    memory->is_stopping = false;
}

static void act(struct shipping_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct world *world = iteration->usher->world;
    struct shipping_decision decision = shipping_decide(&memory->facts);
    struct message cause;

    if (decision.action == SHIPPING_START)
        start(memory, iteration, decision.after, now_ms);
    if (decision.action == SHIPPING_START || decision.action == SHIPPING_UNKNOWN || memory->is_stopping)
        return;
    if (decision.action == SHIPPING_STOP_STUCK) {
        message_set(&cause, "it uploaded nothing for %" PRId64 " s", memory->facts.shipper.stuck_ms / 1000);
        note_failure(memory, iteration, &cause);
    }
    log_info("no longer uploading the changes from this member");
    memory->is_stopping = true;
    world->jobs.stop(world->self, &ship_job);
}

/* --- the last upload --- */
static bool is_data_sound(const struct iteration *iteration)
{
    return !iteration->is_corrupt && !iteration->state.other_cluster_is_recorded &&
           !set_record_replaced(&iteration->usher->record, iteration->cluster);
}

static void warn_of_lost_changes(const struct shipping_memory *memory, const struct usher_error *err)
{
    log_failure(LOG_LEVEL_WARN, err,
                "the changes after revision %" PRIu64 " may be only on the members' volumes, so keep those",
                memory->facts.progress.restorable);
}

static void follow_last_upload(struct shipping_memory *memory, const struct iteration *iteration)
{
    const struct world *world = iteration->usher->world;
    struct usher_error err = {0};
    const json_t *result;
    enum job_state state = world->jobs.poll(world->self, &volume_job, &result, &err);
    uint64_t revision = 0;

    memory->is_last_upload_due = state == JOB_RUNNING;
    if (state == JOB_FAILED)
        warn_of_lost_changes(memory, &err);
    else if (state == JOB_DONE && json_read_count(result, "revision", &revision))
        log_info("the backup has all changes on this volume, up to revision %" PRIu64, revision);
}

/* It is due before the stop signal arrives, because the loop may exit without running this task again. */
static void upload_last_changes(struct shipping_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct world *world = iteration->usher->world;
    struct stop_facts stop = {.is_etcd_down = iteration->own.port_accepts == TRI_NO,
                              .is_data_sound = is_data_sound(iteration),
                              .since_quorum_ms =
                                  iteration->quorum_read_at_ms >= 0 ? now_ms - iteration->quorum_read_at_ms : -1};
    char cluster[ID_TEXT_BYTES], revision[24];
    const char *const arguments[] = {iteration->usher->settings->snapshot_to, cluster, revision, NULL};
    struct usher_error err = {0};

    if (memory->has_started_last_upload) {
        follow_last_upload(memory, iteration);
        return;
    }
    if (stop.is_etcd_down)
        stop.election_timeout_ms = observe_election_timeout_ms(iteration->usher);
    memory->is_last_upload_due = shipping_needs_volume(&memory->facts, &stop);
    if (!memory->is_last_upload_due || !iteration->is_stopping)
        return;
    id_to_hex(iteration->cluster.value, cluster);
    snprintf(revision, sizeof revision, "%" PRIu64, memory->facts.progress.restorable);
    memory->has_started_last_upload = true;
    memory->is_last_upload_due = world->jobs.start(world->self, &volume_job, arguments, LAST_UPLOAD_MS, &err);
    if (!memory->is_last_upload_due)
        warn_of_lost_changes(memory, &err);
}

/* --- snapshots --- */
/* Authentication needs the user root, and disabling it raises the revision, so the second request is rare. */
static void read_auth(struct shipping_memory *memory, const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    const struct world *world = usher->world;
    struct disk_counters counters = {0};

    world->etcd.read_disk_counters(world->self, usher->settings->local_endpoint, usher_deadline(usher, ASK_MS),
                                   &counters);
    if (!member_id_equals(counters.member, iteration->id))
        return;
    if (counters.auth_revision != memory->auth.revision)
        memory->auth = (struct auth_state){.revision = counters.auth_revision};
    if (memory->auth.revision > INITIAL_AUTH_REVISION && !memory->auth.is_enabled)
        memory->auth.is_enabled = world->maintenance.auth_is_enabled(world->self, usher->settings->local_endpoint,
                                                                     usher_deadline(usher, ASK_MS)) == TRI_YES;
}

/* A snapshot contains the users and roles that were seen before it began. */
static void follow_snapshots(struct shipping_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct usher *usher = iteration->usher;
    const struct task_status *reported = iteration_last_status(iteration);

    if (cluster_id_is_known(iteration->cluster) &&
        schedule_is_current(&reported->last_snapshot, iteration->cluster, &usher->record))
        merge(memory, (struct shipping_progress){.restorable = reported->last_snapshot.revision});
    if (usher->counters.snapshots_taken != memory->snapshots_taken) {
        memory->snapshots_taken = usher->counters.snapshots_taken;
        memory->snapshot_at_ms = now_ms;
        merge(memory, (struct shipping_progress){.auth = memory->auth_before_snapshot});
    }
    if (memory->facts.revision > 0 && (memory->facts.shipper.is_running || memory->read_auth_at_ms == 0) &&
        iteration_is_due(iteration, &memory->read_auth_at_ms, memory->facts.every_ms))
        read_auth(memory, iteration);
    if (!reported->is_taking_snapshot)
        memory->auth_before_snapshot = memory->auth;
}

static bool wants_snapshot(const struct shipping_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    int64_t age_s = (int64_t)time(NULL) - iteration_last_status(iteration)->last_snapshot.at_s;

    return shipping_wants_snapshot(&memory->facts, memory->auth,
                                   memory->snapshot_at_ms == 0 ? INT64_MAX : now_ms - memory->snapshot_at_ms,
                                   age_s * 1000);
}

/* --- the iteration --- */
static void load(struct shipping_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct settings *settings = iteration->usher->settings;
    uint64_t server = location_server_id(settings->snapshot_to, settings->s3.endpoint);

    memory->is_loaded = true;
    memory->facts.every_ms = memory->status.every_ms = settings->snapshot_changes_ms;
    memory->facts.others = &memory->others;
    memory->status.report.location = shipping_location_id(settings->snapshot_to);
    memory->snapshots_taken = iteration->usher->counters.snapshots_taken;
    memory->occupied_at_ms = now_ms;
    if (shipping_file_read(settings->data_dir, iteration->cluster, memory->status.report.location, &memory->saved) &&
        location_server_may_equal(memory->saved.server, server))
        memory->facts.progress = memory->saved;
    memory->facts.progress.server = server;
}

/* An open watch delays etcd's shutdown, so a leave request ends it at once. */
static void observe(struct shipping_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct usher *usher = iteration->usher;
    struct shipping_facts *facts = &memory->facts;

    facts->ours = iteration->id;
    facts->leader = iteration->own.leader;
    facts->revision = iteration_is_listed(iteration) && iteration_is_serving_voter(iteration)
                          ? cluster_view_revision(&usher->view, iteration->cluster)
                          : 0;
    facts->is_fit = iteration->membership == MEMBERSHIP_VOTER && iteration_without_quorum_ms(iteration) < ELECTION_MS &&
                    iteration->own.port_accepts != TRI_NO && is_data_sound(iteration) && !iteration->is_stopping &&
                    iteration->asked == LEAVE_NOT_ASKED;
    facts->is_pausing = now_ms < memory->retry_at_ms;
}

/* The decisions keep the progress, since the next snapshot makes it true again. */
static struct shipping_facts facts_to_report(const struct shipping_memory *memory, const struct iteration *iteration)
{
    const struct location_status *location = &iteration_last_status(iteration)->location;
    struct shipping_facts facts = memory->facts;

    if (location->state == LOCATION_INCOMPLETE && location->revision < facts.progress.restorable)
        facts.progress.restorable = location->revision;
    return facts;
}

static void describe(struct shipping_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct shipping_facts *facts = &memory->facts, shown = facts_to_report(memory, iteration);
    struct shipping_status *status = &memory->status;

    status->report.progress = shown.progress;
    status->report.can_ship = shipping_can_ship(facts) && facts->progress.restorable > 0;
    status->report.is_shipping = shipping_is_shipping(facts) && !memory->is_stopping;
    status->report.has_queue = shipping_has_queue(facts);
    status->shipper = status->report.is_shipping ? facts->ours : shipping_other_shipper(&memory->others);
    status->lag_ms = shipping_lag_update(&memory->lag, &shown, now_ms);
    status->is_late = shipping_is_late(status->lag_ms, facts->every_ms);
    if (status->lag_ms == 0 && member_id_is_known(status->shipper) && now_ms >= memory->retry_at_ms + RETRY_MS)
        message_clear(&memory->failure);
    if (facts->progress.has_diverged || (status->is_late && memory->failure.text[0] == '\0'))
        message_set_reason(&memory->warning,
                           facts->progress.has_diverged ? REASON_SHIPPING_DIVERGED : REASON_SHIPPING_LATE);
    else
        memory->warning = memory->failure;
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct shipping_memory *memory = own;
    struct shipping_facts *facts = &memory->facts;
    int64_t now_ms;

    if (iteration->usher->settings->snapshot_changes_ms == 0)
        return;
    now_ms = iteration_now_ms(iteration);
    if (!memory->is_loaded)
        load(memory, iteration, now_ms);
    observe(memory, iteration, now_ms);
    if (facts->shipper.is_running)
        poll_shipper(memory, iteration, now_ms);
    follow_snapshots(memory, iteration, now_ms);
    if (iteration_has_member_list(iteration) &&
        (iteration->asked == LEAVE_NOT_ASKED || iteration->own.port_accepts == TRI_NO))
        ask_others(memory, iteration, now_ms);
    else if (!facts->is_fit)
        memory->others.count = 0;
    check_divergence(memory, iteration);
    if (member_id_is_known(shipping_other_shipper(&memory->others)) || facts->progress.restorable == 0 ||
        !facts->is_fit)
        memory->occupied_at_ms = now_ms;
    facts->vacant_ms = now_ms - memory->occupied_at_ms;
    facts->is_pausing = now_ms < memory->retry_at_ms;
    act(memory, iteration, now_ms);
    upload_last_changes(memory, iteration, now_ms);
    report_gap(memory, iteration);
    iteration_request_snapshot(iteration, wants_snapshot(memory, iteration, now_ms));
    save(memory, iteration);
    describe(memory, iteration, now_ms);
}

static void report(const void *own, struct report *out)
{
    const struct shipping_memory *memory = own;

    out->status.changes = memory->status;
    out->has_work_before_exit = memory->is_last_upload_due;
    out->shipping_warning = &memory->warning;
}

const struct sidecar_task task_shipping = {run_iteration, report, sizeof(struct shipping_memory)};

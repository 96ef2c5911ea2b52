/* Scheduled defragmentation (--shrink-at). The leader's sidecar defragments the members in the configured window if
 * that is worthwhile, and immediately if a database is full. */
#include <stdlib.h>
#include <time.h>

#include "maintain/rules/defrag_schedule_decision.h"
#include "usher/maintain/entry_points.h"
#include "usher/member/survey.h"
#include "usher/member/tasks/task.h"
#include "usher/util/log.h"

/* --- the NOSPACE alarm --- */
struct no_space_memory {
    int64_t again_at_ms;
    int64_t disarmed_at_ms; /* 0 = never */
    enum reason reason;     /* why the alarm stays active; UNKNOWN = no known cause */
    int64_t since_ms;
    bool is_reported;
    struct message warning; /* why writes are rejected, and the remedy; empty = nothing to report */
};

enum {
    ALARM_POLL_MS = 10 * 1000, /* writes are failing, so check more often than for the schedule */
    WARN_AFTER_MS = 30 * 1000, /* a leader change or a running compaction needs no operator */
    REFUSED_AGAIN_MS = 60 * 1000,
    ASK_MS = 1000,
    WRITE_MS = 1500,
};

#define MB(bytes) ((double)(bytes) / 1e6)

/* Reads each member's quota. Returns true if any member has auto-compaction disabled. */
static bool read_quotas(const struct usher *usher, struct no_space_facts *facts)
{
    const struct member_list *list = &usher->view.list;
    const char *addresses[MEMBERS_MAX];
    struct member_settings *flags = calloc(list->count + 1, sizeof *flags);
    bool never_compacts = false;

    for (size_t i = 0; i < list->count; i++) {
        addresses[i] = usher_address_of(usher, list->members[i].id);
        if (addresses[i] == NULL)
            addresses[i] = usher->settings->local_endpoint; /* it is unavailable, so its quota is ignored */
    }
    if (flags == NULL)
        return false;
    usher->world->etcd.read_flags(usher->world->self, addresses, list->count, usher_deadline(usher, ASK_MS), flags);
    for (size_t i = 0; i < list->count; i++) {
        const char *retention = etcd_flags_value(&flags[i].flags, FLAG_COMPACTION_RETENTION);
        facts->quota_bytes[i] = flags[i].quota_bytes > 0 ? flags[i].quota_bytes : etcd_flags_quota(&flags[i].flags);
        never_compacts |= retention[0] == '0' && retention[1] == '\0';
    }
    free(flags);
    return never_compacts;
}

static void describe_no_space(const struct iteration *iteration, const struct no_space_facts *facts,
                              const struct no_space_decision *decision, bool never_compacts, struct message *message)
{
    const struct usher *usher = iteration->usher;
    const struct member *member = member_list_find(&usher->view.list, decision->target);
    const struct endpoint_view *endpoint =
        cluster_view_find_endpoint(&usher->view, iteration->cluster, decision->target);
    const char *name = member == NULL ? "" : usher_name_of(usher, member);

    if (member == NULL)
        message_seen(message, "the alarm was raised again, although no database is close to its quota");
    else if (decision->reason == REASON_ROOM_HELD_UP || endpoint == NULL)
        message_seen(message, "%.100s %s", name,
                     member->is_learner ? "is still a learner" : "is unreachable, lagging or corrupt");
    else
        message_seen(message, "%.100s has %.1f MB on disk, %.1f MB of them in use, and a quota of %.1f MB%s", name,
                     MB(endpoint->db_size_bytes), MB(endpoint->db_in_use_bytes),
                     MB(facts->quota_bytes[member - usher->view.list.members]),
                     never_compacts ? "; --auto-compaction-retention is off" : "");
}

/* Adds the remedy to the warning. Logs it and emits an event once, after the problem has persisted for a while. */
static void warn_if_persistent(struct no_space_memory *memory, const struct iteration *iteration, enum reason reason,
                               int64_t now_ms)
{
    if (memory->reason != reason) {
        memory->reason = reason;
        memory->since_ms = now_ms;
        memory->is_reported = false;
    }
    message_next(&memory->warning, "%s", reason_remedy(reason));
    if (memory->is_reported || now_ms - memory->since_ms < WARN_AFTER_MS)
        return;
    memory->is_reported = true;
    usher_warn(iteration->usher, reason, "DatabaseFull", &memory->warning);
}

/* Each alarm names the member that raised it, which may have left since. */
static void disarm(struct no_space_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct usher *usher = iteration->usher;
    const struct alarm_members *alarms = no_space_alarms(&usher->view);
    struct etcd_answer answer = {.outcome = CALL_NOT_SENT};
    struct message message;
    int64_t largest_bytes = 0;

    for (size_t i = 0; i < alarms->count && (i == 0 || answer.outcome == CALL_OK); i++)
        usher->world->maintenance.disarm_alarm(usher->world->self, usher->settings->local_endpoint,
                                               (struct alarm){ALARM_NO_SPACE, alarms->members[i]},
                                               usher_deadline(usher, WRITE_MS), &answer);
    if (answer.outcome != CALL_OK) {
        if (answer.outcome == CALL_REFUSED)
            memory->again_at_ms = now_ms + REFUSED_AGAIN_MS;
        log_warn("cannot disarm the NOSPACE alarm: %s", answer.message);
        return;
    }
    for (size_t i = 0; i < usher->view.endpoint_count; i++)
        if (usher->view.endpoints[i].db_size_bytes > largest_bytes)
            largest_bytes = usher->view.endpoints[i].db_size_bytes;
    memory->disarmed_at_ms = now_ms;
    message_clear(&memory->warning);
    message_set(&message, "%s", reason_sentence(REASON_ROOM_MADE));
    message_seen(&message, "the largest database is %.1f MB; the NOSPACE alarm was disarmed", MB(largest_bytes));
    log_message(LOG_LEVEL_INFO, reason_name(REASON_ROOM_MADE), &message);
    usher_event(usher, false, "RoomMade", &message);
}

/* Returns true if any member's sidecar is taking a scheduled snapshot. */
static bool snapshot_is_in_progress(const struct usher *usher)
{
    const struct world *world = usher->world;
    struct agent_report reports[MEMBERS_MAX];
    bool is_taking = false;

    if (usher->settings->snapshot_every_ms == 0)
        return false;
    survey_agents(world, &usher->view.list, usher_deadline(usher, ASK_MS), reports);
    for (size_t i = 0; i < usher->view.list.count; i++)
        is_taking |= reports[i].is_taking_snapshot;
    return is_taking;
}

/* Disarms the alarm, or reports why it stays, after a poll of all members. True if they should be defragmented now. */
static bool no_space_handle(struct no_space_memory *memory, const struct iteration *iteration,
                            const struct cluster_facts *cluster, int64_t leader_for_ms, int64_t since_defrag_ms)
{
    int64_t now_ms = iteration_now_ms(iteration);
    struct no_space_facts facts = {
        .cluster = cluster,
        .snapshot_in_progress = snapshot_is_in_progress(iteration->usher),
        .leader_for_ms = leader_for_ms,
        .since_defrag_ms = since_defrag_ms,
        .since_disarm_ms = memory->disarmed_at_ms == 0 ? -1 : now_ms - memory->disarmed_at_ms,
    };
    struct no_space_decision decision;
    bool never_compacts = read_quotas(iteration->usher, &facts);

    memory->again_at_ms = now_ms + ALARM_POLL_MS;
    decision = no_space_decide(&facts);
    if (decision.action == NO_SPACE_DISARM)
        disarm(memory, iteration, now_ms);
    if (decision.action != NO_SPACE_WAIT && decision.action != NO_SPACE_DEFRAG)
        return false;
    message_set(&memory->warning, "%s", reason_sentence(decision.reason));
    describe_no_space(iteration, &facts, &decision, never_compacts, &memory->warning);
    if (decision.action == NO_SPACE_WAIT) {
        warn_if_persistent(memory, iteration, decision.reason, now_ms);
        return false;
    }
    log_message(LOG_LEVEL_INFO, reason_name(decision.reason), &memory->warning);
    return true;
}

/* --- the schedule --- */
enum { POLL_AGAIN_MS = 60 * 1000, LIMIT_MS = 2 * 60 * 60 * 1000 };

static const struct job defrag_job = {.command = "defrag"};

struct defrag_schedule_memory {
    int64_t leads_since_ms; /* 0 = our member is not the leader */
    int64_t began_at_ms;    /* start of the last defragmentation; 0 = none */
    int64_t again_at_ms;
    bool is_defragmenting;
    struct no_space_memory no_space;
};

static int minute_of_day(void)
{
    time_t now = time(NULL);
    struct tm utc;

    return gmtime_r(&now, &utc) == NULL ? -1 : utc.tm_hour * 60 + utc.tm_min;
}

static void check_result(struct defrag_schedule_memory *memory, const struct iteration *iteration)
{
    const struct world *world = iteration->usher->world;
    struct usher_error err = {0};
    const struct json_t *unused;
    enum job_state state = world->jobs.poll(world->self, &defrag_job, &unused, &err);

    if (state == JOB_RUNNING)
        return;
    memory->is_defragmenting = false;
    if (state == JOB_DONE)
        log_info("defragmentation finished");
    if (state != JOB_FAILED)
        return;
    message_prepend(&err.message, "defragmentation failed: ");
    log_message(LOG_LEVEL_WARN, NULL, &err.message);
    usher_event(iteration->usher, true, "ShrinkFailed", &err.message);
}

static void begin(struct defrag_schedule_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct world *world = iteration->usher->world;
    struct usher_error err = {0};

    memory->began_at_ms = now_ms;
    memory->is_defragmenting = world->jobs.start(world->self, &defrag_job, (const char *const[]){NULL}, LIMIT_MS, &err);
    if (memory->is_defragmenting)
        log_info("defragmenting all members, one at a time");
    else
        log_failure(LOG_LEVEL_WARN, &err, "defragmentation failed to start");
}

static bool is_due_by_schedule(struct defrag_schedule_memory *memory, const struct iteration *iteration,
                               const struct defrag_schedule_facts *known)
{
    struct defrag_schedule_facts facts = *known;
    struct cluster_facts cluster;

    if (!defrag_schedule_is_open(known) || !iteration_is_due(iteration, &memory->again_at_ms, POLL_AGAIN_MS))
        return false;
    cluster = iteration_poll_all(iteration);
    facts.cluster = &cluster;
    facts.snapshot_in_progress = snapshot_is_in_progress(iteration->usher);
    facts.quota_bytes = usher_read_quota(iteration->usher);
    return defrag_schedule_should_start(&facts);
}

static bool is_due_by_alarm(struct defrag_schedule_memory *memory, const struct iteration *iteration,
                            const struct defrag_schedule_facts *facts, int64_t now_ms)
{
    struct cluster_facts cluster;

    if (facts->leader_for_ms < 0 || no_space_alarms(&iteration->usher->view) == NULL) {
        memory->no_space.reason = REASON_UNKNOWN;
        message_clear(&memory->no_space.warning);
        return false;
    }
    if (now_ms < memory->no_space.again_at_ms)
        return false;
    cluster = iteration_poll_all(iteration);
    return no_space_handle(&memory->no_space, iteration, &cluster, facts->leader_for_ms, facts->since_last_ms);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct defrag_schedule_memory *memory = own;
    const struct settings *settings = iteration->usher->settings;
    int64_t now_ms = iteration_now_ms(iteration);
    bool leads = iteration->own.has_quorum && iteration_is_listed(iteration) && iteration_is_leader(iteration);
    struct defrag_schedule_facts facts = {.span = settings->defrag_at, .minute = minute_of_day()};

    if (settings->defrag_at.from == settings->defrag_at.until)
        return;
    if (memory->is_defragmenting)
        check_result(memory, iteration);
    memory->leads_since_ms = !leads ? 0 : memory->leads_since_ms == 0 ? now_ms : memory->leads_since_ms;
    facts.leader_for_ms = leads ? now_ms - memory->leads_since_ms : -1;
    facts.since_last_ms = memory->began_at_ms == 0 ? -1 : now_ms - memory->began_at_ms;
    if (!memory->is_defragmenting &&
        (is_due_by_alarm(memory, iteration, &facts, now_ms) || is_due_by_schedule(memory, iteration, &facts)))
        begin(memory, iteration, now_ms);
}

static void report(const void *own, struct report *out)
{
    const struct defrag_schedule_memory *memory = own;
    out->database_is_full = &memory->no_space.warning;
}

const struct sidecar_task task_defrag_schedule = {run_iteration, report, sizeof(struct defrag_schedule_memory)};

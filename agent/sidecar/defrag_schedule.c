/* Scheduled defragmentation (--shrink-at). The leader's sidecar defragments the members in the configured window if
 * that is worthwhile, and immediately if a database is full. */
#include <time.h>

#include "no_space.h"

#include "usher/core/sidecar/defrag_schedule_decision.h"
#include "usher/join/observe.h"
#include "usher/sidecar/task.h"

enum { POLL_AGAIN_MS = 60 * 1000, LIMIT_MS = 2 * 60 * 60 * 1000, ASK_MS = 1000 };

struct memory {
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

static void check_result(struct memory *memory, const struct iteration *iteration)
{
    const struct world *world = iteration->usher->world;
    struct usher_error err = {0};
    enum tri is_done = world->host.poll_defrag(world->self, &err);

    if (is_done == TRI_UNKNOWN)
        return;
    memory->is_defragmenting = false;
    if (is_done == TRI_YES) {
        log_info("defragmentation finished");
        return;
    }
    message_prepend(&err.message, "defragmentation failed: ");
    log_message(LOG_LEVEL_WARN, NULL, &err.message);
    usher_event(iteration->usher, true, "ShrinkFailed", err.message.text);
}

static void begin(struct memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct world *world = iteration->usher->world;
    struct usher_error err = {0};

    memory->began_at_ms = now_ms;
    memory->is_defragmenting = world->host.begin_defrag(world->self, deadline_in_ms(LIMIT_MS), &err);
    if (memory->is_defragmenting)
        log_info("defragmenting all members, one at a time");
    else
        log_failure(LOG_LEVEL_WARN, &err, "defragmentation failed to start");
}

static int64_t read_quota(const struct usher *usher)
{
    const char *address = usher->settings->local_endpoint;
    struct member_settings how = {0};

    usher->world->etcd.read_flags(usher->world->self, &address, 1, deadline_in_ms(ASK_MS), &how);
    return how.quota_bytes;
}

static bool is_due_by_schedule(struct memory *memory, const struct iteration *iteration,
                               const struct defrag_schedule_facts *known)
{
    struct defrag_schedule_facts facts = *known;
    struct cluster_facts cluster;

    if (!defrag_schedule_is_open(known) || !iteration_is_due(iteration, &memory->again_at_ms, POLL_AGAIN_MS))
        return false;
    cluster = iteration_poll_all(iteration);
    facts.cluster = &cluster;
    facts.snapshot_in_progress = snapshot_is_in_progress(iteration->usher);
    facts.quota_bytes = read_quota(iteration->usher);
    return defrag_schedule_should_start(&facts);
}

static bool is_due_by_alarm(struct memory *memory, const struct iteration *iteration,
                            const struct defrag_schedule_facts *facts, int64_t now_ms)
{
    struct cluster_facts cluster;

    if (!no_space_is_due(&memory->no_space, iteration, facts->leader_for_ms >= 0, now_ms))
        return false;
    cluster = iteration_poll_all(iteration);
    return no_space_handle(&memory->no_space, iteration, &cluster, facts->leader_for_ms, facts->since_last_ms);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct memory *memory = own;
    const struct usher *usher = iteration->usher;
    const struct settings *settings = usher->settings;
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
    const struct memory *memory = own;
    out->database_is_full = &memory->no_space.warning;
}

const struct sidecar_task task_defrag_schedule = {run_iteration, report, sizeof(struct memory)};

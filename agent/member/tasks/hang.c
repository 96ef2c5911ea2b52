/* With --restart-hung-after, kills a hung etcd, so that the kubelet or systemd restarts it (rules/hang_decision.h). */
#include <stdio.h>

#include "member/join/launcher_link.h"
#include "member/tasks/rules/hang_decision.h"
#include "usher/member/entry_points.h"
#include "usher/member/tasks/task.h"
#include "usher/util/text_file.h"

enum { METRICS_MS = 2000, PAUSED_AFTER_MS = 2 * METRICS_MS, METRICS_EVERY_MS = 5000 };

struct hang_memory {
    struct hang_watch watch;
    int64_t metrics_at_ms;
};

/* Only a refused connection shows a closed port. An etcd that waits for a quorum listens without accepting, so
 * connections time out once its backlog is full. */
static enum tri port_accepts(const struct iteration *iteration)
{
    if (iteration->own.port_accepts == TRI_NO && iteration->usher->view.endpoints[0].reach != REACH_REFUSED)
        return TRI_UNKNOWN;
    return iteration->own.port_accepts;
}

/* etcd serves its metrics without a token, a quorum or its database, so also during a defragmentation. */
static enum tri times_out(struct hang_memory *memory, const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    struct member_query query = {.address = usher->settings->local_endpoint, .source = STATUS_FROM_METRICS};
    int64_t asked_at_ms = iteration_now_ms(iteration);

    if (iteration->own.answered || !memory->watch.has_responded || port_accepts(iteration) == TRI_NO ||
        !iteration_is_due(iteration, &memory->metrics_at_ms, METRICS_EVERY_MS))
        return TRI_UNKNOWN;
    usher->world->etcd.ask(usher->world->self, &query, 1, deadline_in_ms(METRICS_MS));
    /* If the agent was paused too, as with its machine, etcd may have had no time to respond. */
    if (query.has_timed_out && iteration_now_ms(iteration) - asked_at_ms > PAUSED_AFTER_MS)
        return TRI_UNKNOWN;
    return query.has_timed_out ? TRI_YES : TRI_NO;
}

static uint64_t database_stamp(const struct settings *settings)
{
    char path[PATH_BYTES + sizeof "/member/snap/db"];

    snprintf(path, sizeof path, "%s/member/snap/db", settings->data_dir);
    return text_file_stamp(path);
}

static void report_kill(const struct iteration *iteration, const struct hang_watch *watch)
{
    static const char *const signs[] = {
        [HANG_SILENT] = "has accepted connections without responding or writing",
        [HANG_MUST_NOT_RUN] = "has kept running against its start plan",
    };
    struct message message;

    message_set_reason(&message, REASON_ETCD_HUNG);
    message_seen(&message, "the etcd at %s %s for %lld s", iteration->usher->settings->local_endpoint,
                 signs[watch->sign], (long long)(iteration_now_ms(iteration) - watch->since_ms) / 1000);
    usher_warn(iteration->usher, REASON_ETCD_HUNG, "EtcdHung", &message);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct hang_memory *memory = own;
    const struct settings *settings = iteration->usher->settings;
    struct hang_facts facts = {.port_accepts = port_accepts(iteration),
                               .must_not_run = iteration_forbids_etcd(iteration)};

    if (settings->restart_hung_after_ms == 0)
        return;
    facts.process = etcd_process_stamp(settings->plan_dir);
    facts.has_served = etcd_has_served(settings->plan_dir);
    facts.has_responded = iteration->own.answered;
    facts.has_timed_out = times_out(memory, iteration);
    if (facts.has_timed_out == TRI_YES)
        facts.database_stamp = database_stamp(settings);
    facts.now_ms = iteration_now_ms(iteration);
    if (!hang_watch_add(&memory->watch, &facts, settings->restart_hung_after_ms) ||
        etcd_process_stamp(settings->plan_dir) != facts.process || !etcd_kill_request(settings->plan_dir))
        return;
    report_kill(iteration, &memory->watch);
    memory->watch = (struct hang_watch){0};
}

const struct sidecar_task task_hang = {run_iteration, NULL, sizeof(struct hang_memory)};

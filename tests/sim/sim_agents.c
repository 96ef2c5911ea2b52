/* Simulates what agents report to each other in /status (see agent/client/etcd/agent_port.c), snapshots, and the write
 * that verifies a restore. */
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "defects.h"
#include "usher/member/restore/rules/rescue_decision.h"

enum { STREAM_MS = 3000 };

/* NULL if no agent answers there. An init container has no port. */
static const struct published_status *status_at(const struct caller *caller, const char *url,
                                                bool *in_out_all_responded)
{
    int to = sim_slot_of_url(url);
    bool is_linked = to >= 0 && pods_are_linked(caller->slot, to) && !defects_silence_sidecar(to);

    *in_out_all_responded = *in_out_all_responded && is_linked;
    return is_linked && !task_has_ended(sim_pods.of[to].sidecar) && sim_pods.of[to].published->slot[0] != '\0'
               ? sim_pods.of[to].published
               : NULL;
}

static void await_timeout(bool all_responded, struct deadline deadline)
{
    if (!all_responded)
        task_sleep_until(deadline.at_ms);
}

static void fill_volume_report(const struct published_status *status, struct volume_report *out)
{
    int64_t quorum_at_ms = status->health.quorum_read_at_ms;

    out->cluster = status->cluster;
    out->member = status->member;
    memcpy(out->slot, status->slot, sizeof out->slot);
    out->is_empty = status->volume == WAL_NONE;
    out->has_quorum = quorum_at_ms > 0 && sim_now_ms() - quorum_at_ms < LAST_DATA_AFTER_MS;
    out->quorum_at_s = quorum_at_ms > 0 ? time(NULL) - (sim_now_ms() - quorum_at_ms) / 1000 : 0;
    out->has_agent = out->takes_requests = true;
    out->has_withdrawn = status->restore.phase == RESTORE_PHASE_WITHDRAWN;
    out->is_stopped = status->restore.is_stopped;
    out->bootstraps = status->restore.bootstraps;
    out->is_restoring = out->bootstraps || status->restore.phase == RESTORE_PHASE_STOPPING;
    out->abilities = (struct member_abilities){.tries_restores = true,
                                               .has_free_bytes = status->free_bytes >= 0,
                                               .free_bytes = status->free_bytes >= 0 ? status->free_bytes : 0,
                                               .is_writable = status->tasks.volume_is_writable,
                                               .etcd_version = version_parse(status->etcd_version)};
    out->is_started = status->plan == PLAN_START;
    out->is_refused = status->plan == PLAN_REFUSED;
    out->waits_for = status->waiting_for;
    out->min_revision = status->restore.min_revision;
    out->replaced_count = status->restore.replaced_count;
    memcpy(out->replaced, status->restore.replaced, sizeof out->replaced);
    if (status->tasks.last_data.applied_index > 0)
        out->data = status->tasks.last_data;
}

static void read_agent_volumes(void *self, const char *const *client_urls, size_t count, struct deadline deadline,
                               struct volume_report *out)
{
    bool all_responded = true;

    sim_may_die(self);
    task_sleep_until(sim_now_ms() + sim_latency_ms(deadline));
    for (size_t i = 0; i < count; i++) {
        const struct published_status *status = status_at(self, client_urls[i], &all_responded);
        if (status == NULL)
            continue;
        fill_volume_report(status, &out[i]);
        sim_pods.of[sim_slot_of_url(client_urls[i])].is_prompted = true;
    }
    await_timeout(all_responded, deadline);
}

void sim_read_agent_snapshots(void *self, const struct member_list *list, struct deadline deadline,
                              struct agent_report out[MEMBERS_MAX])
{
    bool all_responded = true;

    task_sleep_until(sim_now_ms() + sim_latency_ms(deadline));
    for (size_t i = 0; i < list->count; i++) {
        const struct published_status *status = status_at(self, list->members[i].peer_urls.url[0], &all_responded);
        if (status == NULL)
            continue;
        out[i] = (struct agent_report){.last_snapshot = status->tasks.last_snapshot,
                                       .is_taking_snapshot = status->tasks.is_taking_snapshot};
        out[i].last_snapshot.cluster = status->cluster;
        if (status->tasks.changes.every_ms == 0 || !member_id_equals(status->member, list->members[i].id))
            continue;
        out[i].responded = true;
        out[i].cluster = status->cluster;
        out[i].changes = status->tasks.changes.report;
    }
    await_timeout(all_responded, deadline);
}

static void identify_agent(void *self, const char *client_url, struct cluster_id ours, struct deadline deadline,
                           struct agent_identity *out)
{
    bool has_responded = true;
    const struct published_status *status = status_at(self, client_url, &has_responded);

    *out = (struct agent_identity){0};
    if (status != NULL && cluster_id_differs(status->cluster, ours))
        *out = (struct agent_identity){status->cluster, pod_is_ready(sim_slot_of_url(client_url)),
                                       status->former_clusters};
    await_timeout(has_responded, deadline);
}

/* The database is read at once: the writes of the one round trip between naming and reading a snapshot are not
 * simulated. */
static bool stream_snapshot(void *self, const char *address, const struct snapshot_sink *sink, struct deadline deadline,
                            struct usher_error *err)
{
    struct caller *caller = self;
    int from = sim_slot_of_url(address);
    uint8_t snapshot[SNAPSHOT_BYTES];
    int64_t started_at_ms;

    (void)deadline;
    if (sim_reach(caller->slot, address) != REACH_ACCEPTS || sim_etcd.processes[from].is_mute)
        return usher_error_set(err, "no answer");
    started_at_ms = sim_etcd.processes[from].started_at_ms;
    database_build_snapshot(etcd_data(from), FLAW_NONE, snapshot);
    if (!sink->take(sink->self, snapshot, DATABASE_BYTES, 0, err))
        return false;
    task_sleep_until(sim_now_ms() + rng_between(10, STREAM_MS));
    sim_may_die(caller);
    if (caller->command->is_terminated || sim_etcd.processes[from].started_at_ms != started_at_ms)
        return usher_error_set(err, "the stream broke off");
    return sink->take(sink->self, snapshot + DATABASE_BYTES, SNAPSHOT_BYTES - DATABASE_BYTES, 0, err);
}

static void grant_lease(void *self, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    struct caller *caller = self;
    int to;

    if (!sim_is_delivered(caller, address, deadline, &to, out))
        return;
    out->outcome = CALL_OK;
    if (caller->command != NULL)
        caller->command->wrote_to = sim_etcd.processes[to].cluster;
}

static void read_etcd_flags(void *self, struct deadline deadline, struct etcd_flags *out)
{
    (void)self, (void)deadline;
    out->has_launcher = true;
}

void sim_agents_init(struct world *world)
{
    world->host.read_etcd_flags = read_etcd_flags;
    world->agents.read_volumes = read_agent_volumes;
    world->agents.identify = identify_agent;
    world->maintenance.snapshot = stream_snapshot;
    world->maintenance.refresh_free_pages = grant_lease;
}

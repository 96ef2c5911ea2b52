/* Simulates the shipper of a continuous backup, with failing uploads, compactions and hangs, and checks:
 *   R10  No agent reports a restorable revision that a snapshot and the segments after it do not reach without a gap.
 *   R11  Without faults, a serving site has exactly one shipper, and its backup keeps up. */
#include <inttypes.h>
#include <string.h>

#include "backup/continuous/shipper_report.h"
#include "defects.h"
#include "usher/backup/rules/shipping_decision.h"

/* The grace period covers a handover, and the pause and back-off before a snapshot that closes a gap. */
enum { CHECK_EVERY_MS = 1000, GRACE_PERIOD_MS = 150 * 1000, RANGES_MAX = 8192, FAULT_PERCENT = 6 };

/* A snapshot has first = last. Segments have the revisions after `first`. */
static struct range {
    const char *location;
    struct cluster_id cluster;
    uint64_t first, last;
    bool is_snapshot;
    int64_t stored_at_ms; /* of its last revision */
} ranges[RANGES_MAX];
static size_t range_count;

/* What a poll of the job would show. */
struct shipper_news {
    bool is_running;
    uint64_t shipped;
    bool has_failed, cannot_continue;
};

static struct shipper {
    struct shipper_news news;
    struct range *range;
    unsigned agent_life;
    int64_t etcd_started_at_ms, upload_at_ms;
    bool is_ending, hangs;
} shippers[SLOTS];

static struct site_watch {
    int64_t served_since_ms, settled_at_ms;
    uint64_t goal;
} watches[SETS];

static struct range *add_range(struct range range)
{
    if (range_count == RANGES_MAX)
        rules_broken("R11: %d shippers and snapshots were started", RANGES_MAX);
    ranges[range_count] = range;
    return &ranges[range_count++];
}

void shipping_note_snapshot(const char *location, struct cluster_id cluster, uint64_t revision)
{
    (void)add_range((struct range){location, cluster, revision, revision, true, sim_now_ms()});
}

static bool is_of(const struct range *range, const char *location, struct cluster_id cluster)
{
    return cluster_id_equals(range->cluster, cluster) && strcmp(range->location, location) == 0;
}

uint64_t shipping_reach(const char *location, struct cluster_id cluster, uint64_t revision)
{
    for (uint64_t before = 0; revision != before;) {
        before = revision;
        for (const struct range *range = ranges; range < ranges + range_count; range++)
            if (!range->is_snapshot && range->first <= revision && range->last > revision &&
                is_of(range, location, cluster))
                revision = range->last;
    }
    return revision;
}

uint64_t shipping_newest(const char *location, struct cluster_id cluster)
{
    uint64_t highest = 0;

    for (const struct range *range = ranges; range < ranges + range_count; range++)
        if (range->is_snapshot && range->last > highest && is_of(range, location, cluster))
            highest = range->last;
    return shipping_reach(location, cluster, highest);
}

/* A running shipper continues after the revisions that were lost. */
void shipping_lose(const char *location, int64_t kept_until_ms)
{
    for (struct range *range = ranges; range < ranges + range_count; range++) {
        if (range->stored_at_ms <= kept_until_ms || strcmp(range->location, location) != 0)
            continue;
        range->first = range->last;
        range->is_snapshot = false;
    }
}

/* Follows the segments backwards, until a snapshot lies within them. */
static bool is_restorable(const char *location, struct cluster_id cluster, uint64_t revision)
{
    for (uint64_t lowest = revision, before = 0; lowest != before;) {
        before = lowest;
        for (const struct range *range = ranges + range_count; range-- > ranges;) {
            if (range->first > revision || range->last < lowest || !is_of(range, location, cluster))
                continue;
            if (range->is_snapshot)
                return true;
            lowest = range->first < lowest ? range->first : lowest;
        }
    }
    return false;
}

void shipping_start(const struct caller *caller, struct cluster_id cluster, uint64_t after)
{
    const struct sim_process *etcd = &sim_etcd.processes[caller->slot];

    sim_trace("slot %d ships after revision %" PRIu64, caller->slot, after);
    if (etcd_answers(caller->slot) && etcd_revision(etcd_data(caller->slot)) > after + 2 * SHIPPING_BACKLOG_MAX)
        rules_broken("R11: slot %d starts a watch far behind, at revision %" PRIu64, caller->slot, after);
    shippers[caller->slot] = (struct shipper){
        .news.is_running = true,
        .range = add_range((struct range){caller->pod->settings.snapshot_to, cluster, after, after, false, 0}),
        .agent_life = caller->pod->agent_life,
        .etcd_started_at_ms = etcd->started_at_ms,
        .upload_at_ms = sim_now_ms()};
}

enum job_state shipping_poll(int slot, json_t **out_result, struct usher_error *err)
{
    const struct shipper_news *news = &shippers[slot].news;

    *out_result =
        shipper_report_new(&(struct shipper_report){.shipped = news->shipped, .has_gap = news->cannot_continue});
    if (news->is_running)
        return JOB_RUNNING;
    if (!news->has_failed && !news->cannot_continue)
        return JOB_DONE;
    usher_error_set(err, "a simulated failure");
    return JOB_FAILED;
}

void shipping_stop(int slot) { shippers[slot].is_ending = true; }

static void run_shipper(int slot, struct shipper *shipper)
{
    const struct pod *pod = &sim_pods.of[slot];
    struct shipper_news *news = &shipper->news;
    uint64_t revision;

    if (task_has_ended(pod->sidecar) || pod->agent_life != shipper->agent_life || !etcd_answers(slot) ||
        sim_etcd.processes[slot].started_at_ms != shipper->etcd_started_at_ms ||
        (shipper->hangs && shipper->is_ending)) {
        *news = (struct shipper_news){.shipped = news->shipped, .has_failed = true};
        return;
    }
    if (shipper->hangs || (sim_now_ms() < shipper->upload_at_ms && !shipper->is_ending))
        return;
    shipper->upload_at_ms = sim_now_ms() + pod->settings.snapshot_changes_ms;
    if (!sim_is_calm && rng_percent(FAULT_PERCENT)) {
        shipper->hangs = rng_percent(30);
        sim_trace("the shipper of slot %d %s", slot, shipper->hangs ? "hangs" : "fails");
        news->is_running = shipper->hangs;
        news->has_failed = !shipper->hangs;
        news->cannot_continue = !shipper->hangs && rng_percent(60);
        return;
    }
    revision = etcd_revision(etcd_data(slot));
    if (revision > shipper->range->last) {
        news->shipped = shipper->range->last = revision;
        shipper->range->stored_at_ms = sim_now_ms();
    }
    news->is_running = !shipper->is_ending;
}

static void check_claim(int slot)
{
    const struct published_status *status = sim_pods.of[slot].published;
    const char *location = sim_pods.of[slot].settings.snapshot_to;
    const struct shipping_progress *progress = &status->tasks.changes.report.progress;

    if (progress->has_diverged)
        rules_broken("R11: slot %d takes the backup for another history's", slot);
    if (progress->restorable == 0 || locations_may_have_lost(status->cluster, progress->restorable) ||
        is_restorable(location, status->cluster, progress->restorable))
        return;
    backups_scan(pod_set(slot));
    if (!is_restorable(location, status->cluster, progress->restorable))
        rules_broken("R10: slot %d reports revision %" PRIu64 " of cluster %" PRIx64 " as restorable from %s", slot,
                     progress->restorable, status->cluster.value, location);
}

/* Settled: one shipper runs, and all pods report a revision as restorable that was new at the previous such moment. */
static void check_site(const struct sim_set *site, struct site_watch *watch)
{
    int serving = sim_is_calm && !locations_are_being_repaired() ? backup_rules_serving_slot(site) : -1;
    unsigned running = 0, ready = 0, behind = 0;
    int grace_ms;

    if (serving < 0) {
        *watch = (struct site_watch){0};
        return;
    }
    if (watch->served_since_ms == 0)
        *watch = (struct site_watch){sim_now_ms(), sim_now_ms(), etcd_revision(etcd_data(serving))};
    for (int slot = site->first_slot; slot < site->first_slot + site->slot_count; slot++) {
        running += shippers[slot].news.is_running ? 1 : 0;
        ready += pod_is_ready(slot) && defect_of(slot) == DEFECT_NONE;
        behind += pod_is_ready(slot) && defect_of(slot) == DEFECT_NONE &&
                  sim_pods.of[slot].published->tasks.changes.report.progress.restorable < watch->goal;
    }
    /* A single member cannot hand over. It replaces a hanging shipper only after two uploads could have timed out. */
    grace_ms = GRACE_PERIOD_MS + (ready == 1 ? 2 * SHIPPING_UPLOAD_MS : 0);
    if (running == 1 && behind == 0)
        *watch = (struct site_watch){watch->served_since_ms, sim_now_ms(), etcd_revision(etcd_data(serving))};
    else if (sim_now_ms() > watch->settled_at_ms + grace_ms)
        rules_broken("R11: site %d has %u shippers, and %u pods cannot restore revision %" PRIu64 " after %d s",
                     (int)(site - sim_pods.sets), running, behind, watch->goal, grace_ms / 1000);
}

void shipping_tick(void)
{
    if (sim_now_ms() % CHECK_EVERY_MS != 0 || sim_pods.of[0].settings.snapshot_changes_ms == 0)
        return;
    for (int slot = 0; slot < SLOTS; slot++) {
        if (shippers[slot].news.is_running)
            run_shipper(slot, &shippers[slot]);
        if (!task_has_ended(sim_pods.of[slot].sidecar))
            check_claim(slot);
    }
    for (int i = 0; i < SETS; i++)
        check_site(&sim_pods.sets[i], &watches[i]);
}

void shipping_await(void)
{
    int64_t after_ms = sim_now_ms();

    for (int i = 0; i < SETS; i++)
        while (watches[i].served_since_ms != 0 && watches[i].settled_at_ms <= after_ms)
            faults_pass_ms(CHECK_EVERY_MS);
}

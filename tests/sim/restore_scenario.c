/* The settings and the course of one restore scenario, and R7: once the faults have ended, the operator gets a complete
 * cluster back. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "defects.h"

enum { STEP_MS = 500, RECOVERY_LIMIT_MS = 900 * 1000, SETTLED_MS = 1000, STORM_MS = 70 * 1000 };
enum { NODE_GRACE_MS = 40 * 1000, RESTORE_BUMP = 1000 * 1000 * 1000 };

enum layout {
    LAYOUT_BOOTSTRAPPED, /* one site, which created its cluster */
    LAYOUT_MIGRATED,     /* one site, which joined a cluster whose first site is gone */
    LAYOUT_THREE_SITES,
};

static void lay_out_site(enum set_name name, int first_slot, int slot_count, int64_t replicas, unsigned minor)
{
    struct sim_set *site = &sim_pods.sets[name];

    *site = (struct sim_set){.first_slot = first_slot,
                             .slot_count = slot_count,
                             .exists = replicas > 0,
                             .life = 1,
                             .replicas = replicas,
                             .revision = 1,
                             .minor = minor};
    site->deletes_scaled_volumes = rng_percent(50);
    site->updates_on_delete = rng_percent(25);
    site->is_ordered = rng_percent(15);
    site->partition = rng_percent(25) ? rng_between(1, 2) : 0;
}

static void lay_out_sites(enum layout layout)
{
    static const int64_t sizes[] = {1, 2, 3, 3, 3, 3, 3, 5};
    unsigned minor = (unsigned)rng_between(4, 7);

    if (layout == LAYOUT_THREE_SITES) {
        lay_out_site(WEST, 0, 3, rng_percent(60) ? 1 : rng_between(2, 3), minor);
        lay_out_site(EAST, 3, 3, rng_percent(70) ? 1 : 2, minor);
        lay_out_site(NORTH, 6, 2, 1, minor);
        return;
    }
    lay_out_site(WEST, 0, WEST_SLOTS, sizes[rng_between(0, sizeof sizes / sizeof sizes[0] - 1)], minor);
    lay_out_site(EAST, WEST_SLOTS, SLOTS - WEST_SLOTS, layout == LAYOUT_MIGRATED ? 1 : 0, minor);
    lay_out_site(NORTH, SLOTS, 0, 0, minor);
}

/* A site knows its own pods, and those of the site that it joins. Anything else comes from its set record. */
static void configure_pods(const struct sim_set *first_site)
{
    bool has_native_sidecars = rng_percent(60), shares_backups = rng_percent(60), knows_all_sites = rng_percent(30);
    int64_t every_ms = (schedule_is_on(SCHEDULE_OWN_BACKUP) && rng_percent(20) ? 3600 : rng_between(10, 30)) * 1000;
    unsigned keep = (unsigned)rng_between(0, 3);
    int64_t changes_ms = schedule_is_on(SCHEDULE_CHANGES) && rng_percent(40) ? rng_between(1, 10) * 1000 : 0;

    for (int slot = 0; slot < SLOTS; slot++) {
        struct settings *settings = &sim_pods.of[slot].settings;
        settings->endpoint_count = 0;
        for (int other = 0; other < SLOTS; other++)
            if (pod_is_wanted(other) &&
                (knows_all_sites || pod_set(other) == pod_set(slot) || pod_set(other) == first_site))
                sim_slot_url(other, false, settings->endpoints[settings->endpoint_count++]);
        settings->join.bootstrap = pod_set(slot) == first_site ? BOOTSTRAP_RECORD : BOOTSTRAP_NEVER;
        settings->in_kubernetes = true;
        settings->with_init = has_native_sidecars;
        settings->restore_bump = RESTORE_BUMP;
        settings->snapshot_every_ms = every_ms;
        settings->snapshot_changes_ms = changes_ms;
        settings->snapshot_keep = keep;
        snprintf(settings->set_record, PATH_BYTES, "configmap:etcd");
        snprintf(settings->snapshot_to, PATH_BYTES, "file:%s/backups-%d", sim_folder,
                 shares_backups ? 0 : (int)(pod_set(slot) - sim_pods.sets));
        mkdir(settings->snapshot_to + strlen("file:"), 0700);
    }
}

/* The kubelet reports readiness. When a node becomes unresponsive, the API keeps the last report for a while. */
void restore_scenario_tick(void)
{
    commands_tick();
    defects_tick();
    versions_tick();
    restore_rules_tick();
    backup_rules_tick();
    shipping_tick();
    locations_tick();
    rehearsal_tick();
    for (int slot = 0; slot < SLOTS && sim_now_ms() % STEP_MS == 0; slot++) {
        struct pod *pod = &sim_pods.of[slot];
        if (!pod->is_dead && !sim_pods.cut_off[slot])
            pod->ready_until_ms = pod_is_ready(slot) ? sim_now_ms() + NODE_GRACE_MS : 0;
    }
}

static bool is_complete(void)
{
    const struct sim_cluster *cluster = etcd_cluster(sim_pods.sets[WEST].record.cluster);
    size_t wanted = 0;

    if (cluster == NULL || !etcd_voters_healthy(cluster) || !operator_is_idle())
        return false;
    for (int slot = 0; slot < SLOTS; slot++) {
        const struct set_record *record = &pod_set(slot)->record;
        if (!pod_is_wanted(slot))
            continue;
        wanted++;
        if (!pod_is_ready(slot) || sim_etcd.processes[slot].cluster != cluster ||
            !cluster_id_equals(record->cluster, cluster->id) || set_record_is_restoring(record) ||
            !member_id_equals(set_record_slot(record, sim_pods.of[slot].settings.join.slot_name),
                              sim_etcd.processes[slot].id))
            return false;
    }
    return cluster->count == wanted;
}

/* Nodes that are still down must not block the recovery. If the operator can reach no pod of the newest cluster,
 * nothing is expected. */
static bool is_serving(void)
{
    bool has_pod = false;

    for (int slot = 0; slot < SLOTS; slot++) {
        if (!pod_is_wanted(slot) || !sim_pods.of[slot].exists || sim_pods.of[slot].node_is_down ||
            pod_set(slot)->is_isolated || site_is_outdated(pod_set(slot)))
            continue;
        has_pod = true;
        if (pod_is_ready(slot) && etcd_has_quorum(slot))
            return operator_is_idle();
    }
    return !has_pod;
}

static bool has_backup(void)
{
    const struct backup *backup;

    for (int i = 0; i < SETS; i++)
        if (sim_pods.sets[i].replicas > 0 && backups_list(&sim_pods.sets[i], &backup, 1) == 0)
            return false;
    return is_complete();
}

static void must_reach(bool (*is_reached)(void), const char *goal)
{
    int64_t until_ms = sim_now_ms() + RECOVERY_LIMIT_MS;

    for (int64_t since_ms = sim_now_ms(); sim_now_ms() - since_ms < SETTLED_MS;) {
        if (sim_now_ms() >= until_ms)
            rules_broken("R7: the cluster is not %s after %d s without faults", goal, RECOVERY_LIMIT_MS / 1000);
        faults_pass_ms(STEP_MS);
        since_ms = is_reached() ? since_ms : sim_now_ms();
    }
    sim_trace("the cluster is %s", goal);
}

static void install(void)
{
    enum layout layout = rng_percent(50) ? LAYOUT_BOOTSTRAPPED : rng_percent(35) ? LAYOUT_MIGRATED : LAYOUT_THREE_SITES;

    sim_pods.is_ephemeral = rng_percent(15);
    sim_pods.starts_mute = rng_percent(50);
    lay_out_sites(layout);
    pods_create_folders();
    configure_pods(&sim_pods.sets[layout == LAYOUT_MIGRATED ? EAST : WEST]);
    sim_trace("layout %d, etcd 3.%u, %s, %s", (int)layout, sim_pods.sets[WEST].minor,
              sim_pods.is_ephemeral ? "emptyDir" : "persistent volumes",
              sim_pods.of[0].settings.with_init ? "native sidecars" : "init containers");
    sim_is_calm = true;
    must_reach(is_complete, "complete");
    if (layout == LAYOUT_MIGRATED)
        owner_scales(&sim_pods.sets[EAST], 0, 0);
    for (int slot = 0, expects_id = rng_percent(20); slot < SLOTS && expects_id; slot++)
        sim_pods.of[slot].settings.join.expected_cluster = first_cluster->id;
    must_reach(has_backup, "backed up");
    sim_pods.attaches_slowly = rng_percent(30);
    if (schedule_is_on(SCHEDULE_MIXED_VERSIONS) && rng_percent(25)) {
        versions_mix();
        must_reach(is_complete, "complete");
    }
}

static void storm(void)
{
    int64_t until_ms = sim_now_ms() + rng_between(0, STORM_MS), longest_gap_ms = rng_between(3000, 40000);
    int64_t repair_at_ms = rng_percent(25) ? rng_between(sim_now_ms(), until_ms) : INT64_MAX;

    sim_is_calm = false;
    while (sim_now_ms() < until_ms) {
        faults_pass_ms(rng_between(0, longest_gap_ms));
        disaster_add_fault();
        if (sim_now_ms() >= repair_at_ms) {
            disaster_repair();
            repair_at_ms = INT64_MAX;
        }
    }
}

/* The cluster is complete, and there are no faults. */
static void disturb_location(void)
{
    const struct sim_set *site = &sim_pods.sets[WEST];

    locations_check_restore(site);
    if (schedule_is_on(SCHEDULE_LOST_BACKUPS) && rng_percent(20))
        locations_lose_files(site);
    else if (schedule_is_on(SCHEDULE_REHEARSAL) && rng_percent(20))
        rehearsal_begin(site);
}

void restore_scenario(void *argument)
{
    bool was_complete = true;
    struct task *operator_task;

    (void)argument;
    install();
    disturb_location();
    operator_task = task_start(operator_run, NULL, BY_USER);
    for (int64_t left = rng_between(1, 3); left-- > 0;) {
        bool is_drill = was_complete && (sim_has_only_drills || (schedule_is_on(SCHEDULE_DRILL) && rng_percent(30)));

        if (is_drill && left == 0 && sim_pods.sets[NORTH].exists && schedule_is_on(SCHEDULE_TWO_RESCUES) &&
            rng_percent(60)) {
            drill_two_rescues(operator_task);
        } else if (is_drill) {
            drill_restore(operator_task);
        } else {
            disaster_strike(was_complete);
            storm();
        }
        was_complete = left == 0 || is_drill || rng_percent(70);
        if (!was_complete)
            continue;
        sim_is_calm = true;
        disaster_end_faults();
        must_reach(is_serving, "serving");
        disaster_repair();
        must_reach(is_complete, "complete");
        restore_rules_volumes();
        backup_rules_await();
        shipping_await();
        disturb_location();
        faults_pass_ms(left > 0 ? rng_between(0, 15000) : 0);
    }
}

/* A restore of a serving cluster under a handicap that nobody repairs, and R8: whether the restore is refused, fails or
 * succeeds, it ends, and afterwards every pod without a defect serves. With one site, that must not need the operator,
 * who may leave as soon as the request is written. */
#include "defects.h"

enum { STEP_MS = 50, SETTLED_MS = 5000, ATTEMPT_LIMIT_MS = 3600 * 1000, END_LIMIT_MS = 1200 * 1000 };

enum moment {
    MOMENT_NEVER = 0,
    MOMENT_BEFORE,    /* the agents may have reported it when the command starts */
    MOMENT_REQUESTED, /* the checks have passed */
    MOMENT_STOPPING,  /* the trial has passed */
};

struct drill {
    enum moment moment;
    enum defect defect;
    bool scales_down, has_crashing_snapshot, operator_leaves;
};

static bool is_running;

bool drill_is_running(void) { return is_running; }

static int count_wanted(void)
{
    int count = 0;

    for (int slot = 0; slot < SLOTS; slot++)
        count += pod_is_wanted(slot) ? 1 : 0;
    return count;
}

/* The site whose own restore is pending; NULL = none. */
static struct sim_set *requesting_site(void)
{
    for (struct sim_set *site = sim_pods.sets; site < sim_pods.sets + SETS; site++)
        if (set_record_restore_is_pending(&site->record) && !restore_request_joins(&site->record.restore))
            return site;
    return NULL;
}

static int bootstrap_slot(const struct sim_set *site) { return plugin_slot_named(site, site->record.restore.slot); }

static bool has_come(enum moment moment)
{
    const struct sim_set *site = requesting_site();

    return site != NULL &&
           (moment == MOMENT_REQUESTED ||
            (moment == MOMENT_STOPPING && set_record_restore_phase(&site->record) == RESTORE_PHASE_STOPPING));
}

/* Once its trial has passed, the loss of the bootstrap member is a new disaster, which may need the operator. */
static void handicap(struct drill *drill)
{
    struct sim_set *site = drill->moment == MOMENT_BEFORE ? &sim_pods.sets[WEST] : requesting_site();
    int spared = drill->moment == MOMENT_STOPPING ? bootstrap_slot(site) : -1;
    int slot = rng_percent(40) ? site->first_slot : (int)rng_between(0, SLOTS - 1);
    int64_t fewest = spared < 0 ? 1 : pod_ordinal(spared) + 1;

    drill->moment = MOMENT_NEVER;
    while (!pod_is_wanted(slot))
        slot = (slot + 1) % SLOTS;
    if (slot != spared && (count_wanted() >= 3 || !defect_stops_etcd(drill->defect)))
        defect_strike(slot, drill->defect);
    if (drill->scales_down && site->replicas > fewest)
        owner_scales(site, 0, rng_between(fewest, site->replicas - 1));
}

static struct drill draw(void)
{
    struct drill drill = {.moment = rng_percent(50) ? MOMENT_BEFORE : (enum moment)rng_between(2, MOMENT_STOPPING)};

    drill.scales_down = schedule_is_on(SCHEDULE_SCALED_IN_RESTORE) && rng_percent(25);
    drill.defect = drill.scales_down || rng_percent(15) ? DEFECT_NONE : defect_draw();
    drill.has_crashing_snapshot = schedule_is_on(SCHEDULE_ETCD_CANNOT_START) && rng_percent(25);
    drill.operator_leaves = !sim_pods.sets[NORTH].exists && rng_percent(50);
    return drill;
}

static bool has_responsive_agent(const struct sim_set *site)
{
    for (int slot = site->first_slot; slot < site->first_slot + site->slot_count; slot++)
        if (pod_is_wanted(slot) && defect_of(slot) != DEFECT_PORT_BLOCKED && defect_of(slot) != DEFECT_SIDECAR_CRASHES)
            return true;
    return false;
}

/* A site that has stopped for --join cannot know the outcome at a site whose agents are all silent. */
static bool waits_for_silent_site(const struct sim_set *site)
{
    for (const struct sim_set *other = sim_pods.sets; other < sim_pods.sets + SETS; other++)
        if (other->replicas > 0 && !has_responsive_agent(other) && other->record.restore.slot[0] != '\0' &&
            set_record_restore_is_pending(&site->record) && restore_request_joins(&site->record.restore))
            return true;
    return false;
}

static bool was_left_behind(int slot)
{
    return sim_pods.of[slot].minor < sim_etcd.clusters[sim_etcd.bootstrapped - 1].minor &&
           restore_rules_was_named_gone(slot);
}

static bool has_ended(void)
{
    const struct sim_cluster *cluster = NULL;

    for (int slot = 0; slot < SLOTS; slot++) {
        if (!pod_is_wanted(slot) || defect_of(slot) != DEFECT_NONE || was_left_behind(slot) ||
            waits_for_silent_site(pod_set(slot)))
            continue;
        if (set_record_restore_is_pending(&pod_set(slot)->record) || !etcd_has_quorum(slot) || !pod_is_ready(slot) ||
            (cluster != NULL && cluster != sim_etcd.processes[slot].cluster))
            return false;
        cluster = sim_etcd.processes[slot].cluster;
    }
    return true;
}

static void pass_step(struct drill *drill)
{
    faults_pass_ms(STEP_MS);
    if (has_come(drill->moment))
        handicap(drill);
}

static void await_end(struct drill *drill)
{
    int64_t until_ms = sim_now_ms() + END_LIMIT_MS;

    for (int64_t since_ms = sim_now_ms(); sim_now_ms() - since_ms < SETTLED_MS;) {
        if (sim_now_ms() >= until_ms)
            rules_broken("R8: the cluster served before the restore, and %d s later a pod without a defect does not",
                         END_LIMIT_MS / 1000);
        pass_step(drill);
        since_ms = has_ended() ? since_ms : sim_now_ms();
    }
}

void drill_restore(struct task *operator_task)
{
    struct drill drill = draw();
    int64_t until_ms = sim_now_ms() + ATTEMPT_LIMIT_MS;

    sim_trace("drill: moment %d, defect %d%s%s%s", (int)drill.moment, (int)drill.defect,
              drill.scales_down ? ", a scale-down" : "", drill.has_crashing_snapshot ? ", a snapshot that crashes" : "",
              drill.operator_leaves ? ", the operator leaves" : "");
    sim_counts.drills++;
    is_running = true;
    if (drill.moment == MOMENT_BEFORE) {
        handicap(&drill);
        faults_pass_ms(drill.scales_down || rng_percent(30) ? 0 : rng_between(0, 30000));
    }
    sim_is_calm = rng_percent(60);
    operator_tries_rollback(drill.has_crashing_snapshot);
    while (!operator_is_idle() && !(drill.operator_leaves && requesting_site() != NULL) && sim_now_ms() < until_ms)
        pass_step(&drill);
    task_pause(operator_task, drill.operator_leaves);
    sim_is_calm = true;
    await_end(&drill);
    task_pause(operator_task, false);
    defects_repair();
    is_running = false;
}

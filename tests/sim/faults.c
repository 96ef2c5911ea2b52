/* Injects faults of nodes, links and the Kubernetes API. They never exceed what Raft tolerates, so any data loss is
 * the agent's fault. */
#include "restore.h"

enum { STEP_MS = 50, SECOND_MS = 1000, DATA_EVERY_MS = 5000, LATE_MS = 300 };

void faults_pass_ms(int64_t ms)
{
    for (int64_t until_ms = sim_now_ms() + ms; sim_now_ms() < until_ms;) {
        pods_tick();
        etcd_tick(STEP_MS);
        if (sim_has_restores)
            restore_scenario_tick();
        if (!sim_has_restores && sim_now_ms() % SECOND_MS == 0)
            user_acts(sim_is_calm);
        if (sim_has_users && sim_now_ms() % SECOND_MS == 0)
            app_users_tick();
        if (!sim_has_restores && sim_now_ms() % DATA_EVERY_MS == 0)
            rules_data();
        task_sleep_until(sim_now_ms() + STEP_MS);
    }
}

/* Returns true if Raft tolerates the loss of this slot's data. */
bool faults_can_lose(int slot)
{
    size_t voters = 0, others = 0;
    bool is_held = false;

    for (size_t i = 0; i < first_cluster->count; i++) {
        const struct sim_member *member = &first_cluster->members[i];
        struct wal_facts wal = {0};
        if (member->is_learner)
            continue;
        voters++;
        if (sim_pods.is_ephemeral && (sim_pods.of[member->slot].is_deleted || sim_pods.of[member->slot].is_dead))
            continue; /* its emptyDir is about to be deleted */
        if (member->slot == slot || !pod_reads_wal(member->slot, &wal) || !member_id_equals(wal.member, member->id))
            continue;
        others++;
        is_held |= *etcd_logged(member->id) >= first_cluster->commit;
    }
    return sim_etcd.bootstrapped > 0 && voters > 1 && others > voters / 2 && is_held;
}

/* Known limitation: with OrderedReady, a volume that is lost during an outage blocks the pods with higher ordinals. */
static bool set_is_ordered(int slot) { return pod_set(slot)->is_ordered; }

static void fault_of_pod(int slot)
{
    struct pod *pod = &sim_pods.of[slot];

    switch (rng_between(0, 6)) {
    case 0:
        rules_fault("etcd is killed");
        etcd_stop(slot);
        break;
    case 1:
        rules_fault("the usher is killed");
        task_kill(pod->init_is_done ? &pod->sidecar : &pod->init);
        break;
    case 2:
    case 3:
        if (pod->exists && !pod->is_deleted && (!sim_pods.is_ephemeral || faults_can_lose(slot))) {
            rules_fault("a pod is deleted");
            pod_delete(slot);
        }
        break;
    case 4:
        if (!sim_pods.is_ephemeral || faults_can_lose(slot)) {
            rules_fault("a node is off");
            pod_die(slot);
        }
        break;
    case 5:
        if (faults_can_lose(slot) && !set_is_ordered(slot)) {
            rules_fault("a volume is lost");
            pod_lose_volume(slot);
        }
        break;
    default:
        rules_fault("a pod is cut off");
        sim_pods.cut_off[slot] = true;
        break;
    }
}

/* Lasts from under a second, as in a control plane restart, to minutes. */
static void inject_api_fault(struct sim_set *set)
{
    set->api = (enum api_fault)rng_between(API_TIMES_OUT,
                                           schedule_is_on(SCHEDULE_READ_ONLY_RECORD) ? API_READ_ONLY : API_BUSY);
    set->api_until_ms = sim_now_ms() + (rng_percent(50) ? rng_between(100, 6000) : rng_between(6000, 300000));
    rules_fault("the API has trouble");
}

void faults_heal(bool all)
{
    owner_corrects(all);
    for (int slot = 0; slot < SLOTS; slot++) {
        struct pod *pod = &sim_pods.of[slot];
        if (pod->is_dead && (all || rng_percent(50))) /* the node returns, and its pods are recreated */
            pod_gone(slot);
        if (all || rng_percent(60))
            sim_pods.cut_off[slot] = false;
        for (int other = 0; other < SLOTS; other++)
            if (all || rng_percent(60))
                sim_pods.cut[slot][other] = sim_pods.cut[other][slot] = false;
    }
    for (int i = 0; i < MIGRATION_SETS; i++) {
        if (all)
            sim_pods.sets[i].api_until_ms = 0;
        if (all || rng_percent(40))
            sim_pods.sets[i].controller_is_down = false;
    }
}

void faults_inject(void)
{
    bool has_east = sim_pods.sets[EAST].exists;
    int slots = has_east ? SLOTS : WEST_SLOTS, slot = (int)rng_between(0, slots - 1),
        other = (int)rng_between(0, slots - 1);
    struct sim_set *set = pod_set(slot);

    switch (rng_between(0, 18)) {
    case 16:
        if (schedule_is_on(SCHEDULE_LATE)) {
            rules_fault("a member answers late");
            sim_pods.late_ms[slot] = rng_between(2, LATE_MS);
        }
        break;
    case 17:
    case 18: stale_state_inject(slot); break;
    case 0: inject_api_fault(set); break;
    case 1:
        rules_fault("a link is cut");
        sim_pods.cut[slot][other] = sim_pods.cut[other][slot] = slot != other;
        break;
    case 2:
        rules_fault("all etcd are killed");
        for (int i = 0; i < SLOTS; i++)
            etcd_stop(i);
        break;
    case 3:
        rules_fault("the controller is away");
        set->controller_is_down = true;
        break;
    case 4:
    case 5:
    case 6:
    case 7:
    case 8:
    case 9: owner_acts(set); break;
    default: fault_of_pod(slot); break;
    }
}

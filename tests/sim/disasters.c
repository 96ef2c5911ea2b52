/* Disasters that require a restore, and faults during the restore. Unlike faults.c, this file does not preserve the
 * quorum. */
#include <string.h>

#include "defects.h"

static int some_wanted_slot(void)
{
    int slot;

    do
        slot = (int)rng_between(0, SLOTS - 1);
    while (!pod_is_wanted(slot));
    return slot;
}

static int count_wanted(void)
{
    int count = 0;

    for (int slot = 0; slot < SLOTS; slot++)
        count += pod_is_wanted(slot) ? 1 : 0;
    return count;
}

static void replace_node(int slot)
{
    sim_trace("slot %d loses its volume", slot);
    sim_pods.of[slot].node_is_down = false;
    pod_lose_volume(slot);
}

/* If the node object is deleted, the pod's successor stays Pending: its volume is bound to that node. */
static void lose_node(int slot)
{
    sim_trace("the node of slot %d goes down", slot);
    sim_pods.of[slot].node_is_down = true;
    pod_die(slot);
    if (rng_percent(40))
        pod_gone(slot);
}

/* The survivor may first fall behind, so that the volumes differ and a snapshot can be newer than the remaining
 * volume. */
static void lose_majority(void)
{
    int survivor = some_wanted_slot(), left = count_wanted() / 2 + 1;
    unsigned node_percent = (unsigned)rng_between(0, 2) * 50;

    sim_pods.cut_off[survivor] = rng_percent(50);
    faults_pass_ms(sim_pods.cut_off[survivor] ? rng_between(100, 20000) : 0);
    rules_fault("disaster: most members are lost");
    for (int i = 0, first = some_wanted_slot(); i < SLOTS && left > 0; i++) {
        int slot = (first + i) % SLOTS;
        if (!pod_is_wanted(slot) || (slot == survivor && count_wanted() > 1))
            continue;
        left--;
        if (slot != survivor && rng_percent(node_percent))
            lose_node(slot);
        else
            replace_node(slot);
    }
    sim_pods.cut_off[survivor] = false;
}

static void lose_all_volumes(void)
{
    rules_fault("disaster: all volumes are lost");
    for (int slot = 0; slot < SLOTS; slot++)
        if (pod_is_wanted(slot))
            replace_node(slot);
}

/* The other sites may be down, or only partitioned and still serving. The operator cannot tell which. */
static void lose_other_sites(void)
{
    const struct sim_set *survivor = pod_set(some_wanted_slot());
    bool are_down = rng_percent(50);

    rules_fault(are_down ? "disaster: the other sites are down" : "disaster: the other sites are cut off");
    for (int slot = 0; slot < SLOTS; slot++) {
        if (pod_set(slot) == survivor || !pod_is_wanted(slot))
            continue;
        pod_set(slot)->is_isolated = true;
        if (are_down)
            lose_node(slot);
    }
}

void disaster_strike(bool is_complete)
{
    int64_t kind = rng_between(0, 9);

    sim_counts.disasters++;
    if (is_complete && sim_pods.sets[NORTH].exists && rng_percent(35)) {
        lose_other_sites();
    } else if (kind < 3) {
        rules_fault("disaster: a client destroys data");
        operator_wants_rollback();
    } else if (kind < 5) {
        lose_all_volumes();
    } else {
        lose_majority();
    }
}

void disaster_repair(void)
{
    unsigned return_percent = (unsigned)rng_between(0, 2) * 50;

    rules_fault("lost nodes and sites return, or are replaced");
    for (int slot = 0; slot < SLOTS; slot++) {
        pod_set(slot)->is_isolated = false;
        if (!sim_pods.of[slot].node_is_down)
            continue;
        sim_pods.of[slot].node_is_down = false;
        if (rng_percent(return_percent))
            pod_reboot(slot);
        else
            replace_node(slot);
    }
}

static void fault_of_pod(int slot)
{
    struct pod *pod = &sim_pods.of[slot];

    if (!pod->exists || pod->is_dead)
        return;
    sim_trace("a fault strikes slot %d", slot);
    switch (rng_between(0, 6)) {
    case 0:
        rules_fault("etcd's container is killed");
        launcher_kill(slot);
        etcd_stop(slot);
        break;
    case 1:
        rules_fault("the agent is killed");
        task_kill(pod->init_is_done ? &pod->sidecar : &pod->init);
        break;
    case 2:
    case 3:
        rules_fault("a pod is deleted");
        if (!pod->is_deleted)
            pod_delete(slot);
        break;
    case 4:
        rules_fault("a node reboots");
        pod_reboot(slot);
        break;
    case 5:
        rules_fault("a volume is lost");
        replace_node(slot);
        break;
    default:
        rules_fault("a pod is cut off");
        sim_pods.cut_off[slot] = true;
        break;
    }
}

/* Scales by one pod, whatever the state of the cluster. With whenScaled: Delete, the volume is deleted with the pod. */
static void scale(struct sim_set *site)
{
    int64_t replicas = site->replicas + (rng_percent(50) ? 1 : -1);

    if (replicas >= 1 && replicas <= site->slot_count)
        owner_scales(site, 0, replicas);
}

void disaster_add_fault(void)
{
    int slot = some_wanted_slot(), other = some_wanted_slot();
    struct sim_set *site = pod_set(slot);

    if (schedule_is_on(SCHEDULE_FAILED_LISTING) && rng_percent(25))
        locations_break_listing(site);
    switch (rng_between(0, schedule_is_on(SCHEDULE_DRILL) ? 14 : 12)) {
    case 13:
    case 14: defect_strike(slot, defect_draw()); break;
    case 0:
    case 1:
        rules_fault("the API has trouble");
        site->api = (enum api_fault)rng_between(API_TIMES_OUT, API_READ_ONLY);
        site->api_until_ms = sim_now_ms() + rng_between(100, 20000);
        break;
    case 2:
        rules_fault("a link is cut");
        sim_pods.cut[slot][other] = sim_pods.cut[other][slot] = slot != other;
        break;
    case 3:
        rules_fault("the pod template changes");
        site->revision++;
        break;
    case 4:
    case 5: disaster_end_faults(); break;
    case 6: scale(site); break;
    default: fault_of_pod(slot); break;
    }
}

void disaster_end_faults(void)
{
    rules_fault("the network and the API recover");
    defects_repair();
    locations_repair_listing();
    memset(sim_pods.cut, 0, sizeof sim_pods.cut);
    memset(sim_pods.cut_off, 0, sizeof sim_pods.cut_off);
    for (int i = 0; i < SETS; i++)
        sim_pods.sets[i].api_until_ms = 0;
}

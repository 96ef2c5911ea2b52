/* A rollout of etcd that has reached only some pods, as an upgrade or as a rollback. The cluster version is that of the
 * oldest member. It never decreases, and an older etcd does not start in that cluster. */
#include <stdio.h>

#include "defects.h"

enum { NEWEST_MINOR = 7 };

static bool are_mixed;

/* Only the image changes, so the pod keeps an emptyDir. */
static void upgrade(int slot)
{
    struct pod *pod = &sim_pods.of[slot];

    sim_trace("slot %d gets the newer etcd", slot);
    rules_fault("a pod's image changes");
    pod->has_newer_etcd = true;
    pod->minor = pod_set(slot)->minor + 1;
    snprintf(pod->settings.etcd_version, VERSION_BYTES, "%s", sim_version(pod->minor));
    if (pod->exists && !pod->is_dead)
        pod_reboot(slot);
}

void versions_mix(void)
{
    int spared = (int)rng_between(0, SLOTS - 1);

    if (sim_pods.sets[WEST].minor == NEWEST_MINOR)
        return;
    are_mixed = true;
    while (!pod_is_wanted(spared))
        spared = (spared + 1) % SLOTS;
    for (int slot = 0; slot < SLOTS; slot++)
        if (slot != spared && pod_is_wanted(slot) && rng_percent(60))
            upgrade(slot);
}

/* Counts the cluster's running members, and those of them that have a newer version than the cluster. */
static size_t count_running(const struct sim_cluster *cluster, size_t *out_newer)
{
    size_t running = 0;

    *out_newer = 0;
    for (size_t i = 0; i < cluster->count; i++) {
        int slot = etcd_slot_running(cluster->members[i].id);
        running += slot >= 0 ? 1 : 0;
        *out_newer += slot >= 0 && sim_etcd.processes[slot].minor > cluster->minor ? 1 : 0;
    }
    return running;
}

/* Once a cluster or all of its running members have the newer version, an older pod cannot join, and the rollout can
 * only go forward. A drill must succeed without that. */
void versions_tick(void)
{
    for (unsigned i = 0; are_mixed && i < sim_etcd.bootstrapped; i++) {
        struct sim_cluster *cluster = &sim_etcd.clusters[i];
        size_t newer, running = count_running(cluster, &newer);
        unsigned needed = cluster->minor + (cluster->leader >= 0 && newer == running ? 1 : 0);
        if (cluster->leader >= 0 && newer == cluster->count)
            cluster->minor++;
        for (int slot = 0; slot < SLOTS && sim_is_calm && !drill_is_running(); slot++)
            if (needed > pod_set(slot)->minor && !sim_pods.of[slot].has_newer_etcd)
                upgrade(slot);
    }
}

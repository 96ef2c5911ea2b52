/* A backup tool copies the namespace, with the set record and without the volumes. The copy has the same pod names, and
 * can reach the original's members at the addresses in its record. It must leave them alone (I14). */
#include <stdio.h>

#include "sim.h"

/* A member that is down looks like the lost predecessor of the copy's pod with the same name. */
static void interrupt_original(const struct sim_set *original)
{
    int slot = original->first_slot + (int)rng_between(0, sim_pods.sets[EAST].replicas - 1);

    faults_pass_ms(rng_between(0, 15000));
    if (!sim_pods.of[slot].exists || (sim_pods.is_ephemeral && !faults_can_lose(slot)))
        return;
    rules_fault("a node of the original is off");
    pod_die(slot);
    faults_pass_ms(rng_between(3000, 20000));
}

void copy_namespace(void)
{
    struct sim_set *original = &sim_pods.sets[WEST], *copy = &sim_pods.sets[EAST];

    if (!schedule_is_on(SCHEDULE_COPIED_NAMESPACE) || copy->life > 0 || original->record.state != RECORD_CLUSTER ||
        original->has_wrong_minor)
        return;
    rules_fault("the namespace is copied without its volumes");
    copy->is_foreign = copy->is_copy = copy->exists = true;
    copy->life = 1;
    copy->minor = original->minor;
    copy->record = original->record;
    pods_reset_settings(copy);
    for (int slot = copy->first_slot; slot < copy->first_slot + copy->slot_count; slot++)
        snprintf(sim_pods.of[slot].settings.pod_namespace, NAME_BYTES, "staging");
    owner_scales(copy, 0, rng_between(1, copy->slot_count));
    interrupt_original(original);
}

/* A backup tool copies the namespace, with or without the volumes, into the same or another Kubernetes cluster. The
 * copy has the same pod names, and can reach the original's members at the addresses in its record. It must leave them
 * alone (I14). */
#include <stdio.h>
#include <string.h>

#include "sim.h"

enum { FIRST_START_MS = 15 * 1000 };

static bool has_volumes;

static void copy_volumes(const struct sim_set *original, const struct sim_set *copy)
{
    for (int i = 0; i < copy->slot_count; i++) {
        const struct pod *from = &sim_pods.of[original->first_slot + i];
        struct pod *to = &sim_pods.of[copy->first_slot + i];
        stale_state_copy_folder(from->settings.data_dir, to->settings.data_dir);
        to->data_minor = from->data_minor;
    }
}

/* Data starts without the record (I10), so a copy that looks like the original needs one successful read of it. */
static void let_pods_read_record(struct sim_set *copy)
{
    copy->api_until_ms = 0;
    copy->controller_is_down = false;
    memset(sim_pods.cut_off, 0, sizeof sim_pods.cut_off);
    sim_is_calm = true;
    faults_pass_ms(FIRST_START_MS);
    sim_is_calm = false;
}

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
    has_volumes = !sim_pods.is_ephemeral && rng_percent(30);
    rules_fault(has_volumes ? "the namespace is copied with its volumes" : "the namespace is copied without volumes");
    copy->is_foreign = copy->is_copy = copy->exists = true;
    copy->life = 1;
    copy->minor = original->minor;
    copy->record = original->record;
    if (rng_percent(30)) /* as an earlier release wrote it */
        copy->record.ownership.owner[0] = '\0';
    /* Without an owner, only the namespace's name tells a copied volume from the original (docs/limitations.md). */
    copy->has_other_namespace = rng_percent(50) || (has_volumes && copy->record.ownership.owner[0] == '\0');
    pods_reset_settings(copy);
    if (has_volumes)
        copy_volumes(original, copy);
    owner_scales(copy, 0, rng_between(1, copy->slot_count));
    if (has_volumes && !copy->has_other_namespace)
        let_pods_read_record(copy);
    interrupt_original(original);
}

/* Any other record would need --endpoints, which the simulated operator cannot add. */
static bool has_reachable_endpoint(const struct sim_set *copy)
{
    for (size_t i = 0; i < copy->record.endpoint_count; i++)
        if (sim_reach(copy->first_slot, copy->record.endpoints[i]) == REACH_ACCEPTS)
            return true;
    return false;
}

static bool may_become_a_site(const struct sim_set *copy)
{
    const struct sim_set *original = &sim_pods.sets[WEST];

    return sim_is_calm && !has_volumes && !sim_pods.is_ephemeral && copy->minor == original->minor &&
           has_reachable_endpoint(copy) && sim_is_converged();
}

/* The original takes its record over. A copy stays as it is, or joins as another site. */
bool copy_choose_owner(struct sim_set *set, const char *owner)
{
    struct set_record *record = &set->record;

    if (sim_now_ms() < set->api_until_ms)
        return false;
    if (set->is_foreign && !(set->is_copy && may_become_a_site(set)))
        return true;
    if (set->is_copy) {
        rules_fault("the copy joins as another site");
        set->is_foreign = set->is_copy = false;
        record->slot_count = 0;
        memset(&record->restore, 0, sizeof record->restore);
    }
    snprintf(record->ownership.owner, OWNER_BYTES, "%s", owner);
    set->record_writes++;
    set->taken_over_at_ms = sim_now_ms();
    return true;
}

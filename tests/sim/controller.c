/* The StatefulSet controller: which pods it creates and deletes. */
#include "sim.h"

/* A rolling update replaces pods from the highest ordinal down, each when the previous one is ready. The state of
 * lower ordinals is ignored. */
static void roll(const struct sim_set *set)
{
    for (int slot = set->first_slot + set->slot_count - 1; slot >= set->first_slot; slot--) {
        const struct pod *pod = &sim_pods.of[slot];
        if (!pod_is_wanted(slot) || set->updates_on_delete || pod_ordinal(slot) < set->partition)
            continue;
        if (pod->exists && !pod->is_deleted && pod->revision != set->revision) {
            sim_trace("pod %d is deleted to be made anew", slot);
            pod_delete(slot);
            return;
        }
        if (pod->revision != set->revision || !pod_is_ready(slot))
            return;
    }
}

/* OrderedReady creates pods one at a time, in ascending order. */
static bool may_create(const struct sim_set *set, int slot)
{
    for (int lower = set->first_slot; lower < slot && set->is_ordered; lower++)
        if (pod_is_wanted(lower) && !pod_is_ready(lower))
            return false;
    return true;
}

/* OrderedReady deletes pods in descending order, each when the previous one is gone. */
static bool may_delete(const struct sim_set *set, int slot)
{
    for (int higher = slot + 1; higher < set->first_slot + set->slot_count && set->is_ordered; higher++)
        if (sim_pods.of[higher].exists && !pod_is_wanted(higher))
            return false;
    return true;
}

/* Also models the garbage collector: a pod is deleted with the StatefulSet that owned it, even if a new StatefulSet
 * has the same name. */
void controller_tick(const struct sim_set *set)
{
    roll(set);
    for (int slot = set->first_slot; slot < set->first_slot + set->slot_count; slot++) {
        const struct pod *pod = &sim_pods.of[slot];
        bool is_orphan = !set->exists || pod->set_life != set->life;
        if (!pod->exists && pod_is_wanted(slot) && may_create(set, slot))
            pod_create(slot);
        else if (pod->exists && !pod->is_deleted && (is_orphan || (!pod_is_wanted(slot) && may_delete(set, slot))))
            pod_delete(slot);
    }
}

/* Operations on whole installations: a reinstall with another size, a new cluster at the source of a migration, a
 * StatefulSet with copied settings, and a change of the etcd-usher release. */
#include <string.h>

#include "sim.h"
#include "usher/volume/state_file.h"

enum { SECOND_MS = 1000, GONE_MS = 120 * 1000, STAYS_OUT_MS = 60 * 1000 };

/* A run has at most one of these. Without the set record, only the state files show which volumes hold the missing
 * voters, and the first release did not store the voters' URLs. */
static bool was_reinstalled, had_old_usher;

static bool has_pods(const struct sim_set *set)
{
    for (int slot = set->first_slot; slot < set->first_slot + set->slot_count; slot++)
        if (sim_pods.of[slot].exists)
            return true;
    return false;
}

/* Returns false if the pods terminate too slowly. The owner then gives up. */
static bool pods_have_gone(const struct sim_set *set)
{
    for (int64_t until_ms = sim_now_ms() + GONE_MS; has_pods(set) && sim_now_ms() < until_ms;)
        faults_pass_ms(SECOND_MS);
    return !has_pods(set);
}

static void install(struct sim_set *set, int64_t replicas)
{
    set->exists = true;
    set->life++;
    owner_scales(set, set->start, replicas);
}

/* `kubectl delete -k`, then `kubectl apply -k` with another replica count. The volumes remain, and the set record is
 * deleted. A backup tool may bring it back, as a new object. */
void install_again(struct sim_set *set)
{
    if (!schedule_is_on(SCHEDULE_REINSTALLED) || had_old_usher || sim_pods.is_ephemeral ||
        sim_pods.sets[EAST].life > 0 || set->replicas == 0)
        return;
    /* Until a member has refilled the set record, an outage that also loses a volume is indistinguishable from a
     * first start. */
    faults_heal(true);
    faults_pass_ms(SECOND_MS * 10);
    if (!sim_is_converged())
        return;
    was_reinstalled = true;
    rules_fault("the set is deleted with its record");
    set->exists = false;
    if (!pods_have_gone(set))
        return;
    set->record_life++;
    set->record_writes++;
    if (!schedule_is_on(SCHEDULE_COPIED_NAMESPACE) || rng_percent(60))
        record_empty(set);
    user_forgets_commands();
    rules_fault("it is installed again");
    install(set, rng_between(1, set->slot_count - set->start));
    owner_awaits_record(set);
}

/* Long after a migration, a user installs a new etcd at the source site, with new volumes and the leftover set
 * record. It is not part of the migrated cluster. */
void install_at_migration_source(void)
{
    struct sim_set *west = &sim_pods.sets[WEST];

    if (!schedule_is_on(SCHEDULE_FRESH_WHERE_MOVED) || !west->has_migrated || !pods_have_gone(west))
        return;
    for (int slot = west->first_slot; slot < west->first_slot + west->slot_count; slot++)
        pod_lose_volume(slot);
    rules_fault("a fresh etcd is installed where the former one moved away");
    west->is_foreign = true;
    pods_reset_settings(west);
    install(west, rng_between(1, west->slot_count - west->start));
    faults_pass_ms(STAYS_OUT_MS);
}

/* A second StatefulSet in the namespace, from a copied manifest that still names the same set record. */
void install_with_copied_settings(void)
{
    struct sim_set *east = &sim_pods.sets[EAST];

    if (!schedule_is_on(SCHEDULE_SHARED_RECORD) || east->life > 0 || sim_pods.sets[WEST].record.state != RECORD_CLUSTER)
        return;
    rules_fault("another set is installed with the set record of this one");
    east->is_foreign = east->shares_record = true;
    east->minor = sim_pods.sets[WEST].minor;
    pods_reset_settings(east);
    install(east, rng_between(1, east->slot_count));
}

/* This recreates all pods. Data written by the older release lacks the fields that were added since. */
void install_other_usher(struct sim_set *set)
{
    if (!schedule_is_on(SCHEDULE_OLD_USHER) || was_reinstalled || sim_pods.is_ephemeral || set->is_foreign)
        return;
    had_old_usher = true;
    set->has_old_usher = !set->has_old_usher;
    set->revision++;
    rules_fault(set->has_old_usher ? "etcd-usher is rolled back" : "etcd-usher is upgraded");
}

void install_newest_usher(struct sim_set *set)
{
    install_other_usher(set);
    for (int slot = set->first_slot; slot < set->first_slot + set->slot_count; slot++)
        if (sim_pods.of[slot].exists)
            pod_delete(slot);
}

/* The first release stored neither the member's own peer URLs nor the voters'. */
void old_usher_state_file(int slot)
{
    const char *data_dir = sim_pods.of[slot].settings.data_dir;
    struct state_file state;

    if (state_file_read(data_dir, &state, NULL) != STATE_FILE_READ)
        return;
    state.registered = (struct url_list){0};
    memset(state.voter_urls, 0, sizeof state.voter_urls);
    if (!state_file_write(data_dir, &state, NULL))
        rules_broken("the notes of slot %d cannot be written", slot);
}

/* The first release ignores the flags that were added later. */
void old_usher_reads(struct set_record *record)
{
    for (size_t i = 0; i < record->slot_count; i++)
        record->slots[i].has_left = record->slots[i].is_empty = false;
    record->has_migrated_away = record->has_others = false;
}

/* The first release preserves fields that it does not know. A mark expires with its member (`marked`). */
void old_usher_writes(const struct set_record *stored, struct set_record *record)
{
    for (size_t i = 0; i < stored->slot_count; i++)
        for (size_t k = 0; k < record->slot_count; k++)
            if (strcmp(stored->slots[i].name, record->slots[k].name) == 0 &&
                stored->slots[i].id.value == record->slots[k].id.value) {
                record->slots[k].has_left = stored->slots[i].has_left;
                record->slots[k].is_empty = stored->slots[i].is_empty;
            }
    record->has_migrated_away = stored->has_migrated_away;
    record->has_others = stored->has_others;
    record->ownership = stored->ownership;
}

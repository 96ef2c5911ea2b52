/* Whole installations, and what is copied from one to another: a set again with another size, a fresh one where the
 * former moved away, one whose settings were copied from its neighbour, and etcd-usher itself of another release. */
#include <string.h>

#include "sim.h"
#include "usher/disk/state_file.h"

enum { SECOND_MS = 1000, GONE_MS = 120 * 1000, STAYS_OUT_MS = 60 * 1000 };

/* One of both in a run: with the record gone only the notes tell whose volumes hold the missing voters, and the first
 * release did not write where those are. */
static bool was_reinstalled, had_old_usher;

static bool has_pods(const struct sim_set *set)
{
    for (int slot = set->first_slot; slot < set->first_slot + set->seats; slot++)
        if (sim_pods.of[slot].exists)
            return true;
    return false;
}

/* False: they end too slowly for this owner, who leaves it at that. */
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

/* `kubectl delete -k`, then `kubectl apply -k` with other replicas: the volumes stay, the set record goes. */
void install_again(struct sim_set *set)
{
    if (!schedule_is_on(SCHEDULE_REINSTALLED) || had_old_usher || sim_pods.is_ephemeral ||
        sim_pods.sets[EAST].life > 0 || set->replicas == 0)
        return;
    faults_heal(true); /* until a member has told the record again, an outage that also loses a volume cannot be told
                          from a first start */
    faults_pass_ms(SECOND_MS * 10);
    if (!sim_is_whole())
        return;
    was_reinstalled = true;
    rules_fault("the set is deleted with its record");
    set->exists = false;
    if (!pods_have_gone(set))
        return;
    record_empty(set);
    person_begins_anew();
    rules_fault("it is installed again");
    install(set, chance_between(1, set->seats - set->start));
    owner_awaits_record(set);
}

/* Months after the move somebody wants another etcd there: new volumes, and what was left of the record. It is no part
 * of the cluster that moved. */
void install_where_moved(void)
{
    struct sim_set *west = &sim_pods.sets[WEST];

    if (!schedule_is_on(SCHEDULE_FRESH_WHERE_MOVED) || !west->has_moved || !pods_have_gone(west))
        return;
    for (int slot = west->first_slot; slot < west->first_slot + west->seats; slot++)
        pod_lose_volume(slot);
    rules_fault("a fresh etcd is installed where the former one moved away");
    west->is_another = true;
    pods_settle_settings(west);
    install(west, chance_between(1, west->seats - west->start));
    faults_pass_ms(STAYS_OUT_MS);
}

/* A second set in the namespace, by a copied manifest: the set record's name was copied, too. */
void install_with_copied_settings(void)
{
    struct sim_set *east = &sim_pods.sets[EAST];

    if (!schedule_is_on(SCHEDULE_SHARED_RECORD) || east->life > 0 || sim_pods.sets[WEST].record.state != RECORD_CLUSTER)
        return;
    rules_fault("another set is installed with the set record of this one");
    east->is_another = east->shares_record = true;
    east->minor = sim_pods.sets[WEST].minor;
    pods_settle_settings(east);
    install(east, chance_between(1, east->seats));
}

/* All pods are made anew by it. What the former release wrote lacks what was added since. */
void install_other_usher(struct sim_set *set)
{
    if (!schedule_is_on(SCHEDULE_OLD_USHER) || was_reinstalled || sim_pods.is_ephemeral || set->is_another)
        return;
    had_old_usher = true;
    set->has_old_usher = !set->has_old_usher;
    set->revision++;
    rules_fault(set->has_old_usher ? "etcd-usher is rolled back" : "etcd-usher is upgraded");
}

void install_newest_usher(struct sim_set *set)
{
    install_other_usher(set);
    for (int slot = set->first_slot; slot < set->first_slot + set->seats; slot++)
        if (sim_pods.of[slot].exists)
            pod_delete(slot);
}

/* The first release knew neither our peer URLs nor the voters'. */
void old_usher_notes(int slot)
{
    const char *data_dir = sim_pods.of[slot].settings.data_dir;
    struct state_file notes;

    if (state_file_read(data_dir, &notes, NULL) != STATE_FILE_READ)
        return;
    notes.registered = (struct url_list){0};
    memset(notes.voter_urls, 0, sizeof notes.voter_urls);
    if (!state_file_write(data_dir, &notes, NULL))
        rules_broken("the notes of slot %d cannot be written", slot);
}

/* It sees no marks. */
void old_usher_reads(struct set_record *record)
{
    for (size_t i = 0; i < record->slot_count; i++)
        record->slots[i].has_left = record->slots[i].is_empty = false;
    record->has_migrated_away = record->has_others = false;
}

/* And keeps what it does not know. */
void old_usher_writes(const struct set_record *stored, struct set_record *record)
{
    for (size_t i = 0; i < stored->slot_count; i++)
        for (size_t k = 0; k < record->slot_count; k++)
            if (strcmp(stored->slots[i].name, record->slots[k].name) == 0) {
                record->slots[k].has_left = stored->slots[i].has_left;
                record->slots[k].is_empty = stored->slots[i].is_empty;
            }
    record->has_migrated_away = stored->has_migrated_away;
    record->has_others = stored->has_others;
}

/* The simulated Kubernetes API: pods, their StatefulSet, events, and the set record's ConfigMap. Its faults last
 * from under a second to minutes: timeouts, immediate errors, and status 429. */
#include <stdio.h>
#include <string.h>

#include "restore.h"
#include "usher/util/log.h"

enum { FAILS_PERCENT = 3, CALL_MS = 3000 };

static void sleep_ms(int64_t ms) { task_sleep_until(sim_now_ms() + ms); }

/* Returns false if the request failed without any effect. */
static bool api_answers(const struct caller *caller, struct deadline deadline, struct usher_error *err)
{
    const struct sim_set *set = pod_set(caller->slot);
    int64_t limit_ms = deadline_left_ms(deadline) < CALL_MS ? deadline_left_ms(deadline) : CALL_MS;
    enum api_fault trouble = sim_now_ms() < set->api_until_ms ? set->api : API_HEALTHY;

    if (trouble == API_TIMES_OUT || sim_pods.cut_off[caller->slot]) {
        sleep_ms(limit_ms);
        return usher_error_set(err, "the API does not answer");
    }
    sleep_ms(rng_between(1, 20));
    if (trouble == API_BUSY)
        return usher_error_set(err, "the API answers 429, too many requests");
    if (trouble == API_FAILS || (!sim_is_calm && rng_percent(FAILS_PERCENT)))
        return usher_error_set(err, "the API answers 500");
    return true;
}

/* Retry-After comes with a 429. */
static int64_t again_in_ms(const struct caller *caller)
{
    const struct sim_set *set = pod_set(caller->slot);
    return set->api == API_BUSY && sim_now_ms() < set->api_until_ms && !sim_pods.cut_off[caller->slot] ? 1000 : 0;
}

/* Sets that share a record are in one namespace. -1 = there is no such pod. */
static int slot_of_pod(int asked_by, const char *name)
{
    bool is_one_namespace = sim_pods.sets[EAST].shares_record;

    for (int slot = 0; slot < SLOTS; slot++) {
        char known[NAME_BYTES];
        sim_pod_name(slot, known);
        if ((is_one_namespace || pod_set(slot) == pod_set(asked_by)) && strcmp(name, known) == 0)
            return slot;
    }
    return -1;
}

static void read_pod(void *self, const char *name, struct deadline deadline, struct pod_facts *out,
                     struct usher_error *err)
{
    const struct caller *caller = self;
    int slot = caller->slot;
    const struct pod *pod;

    *out = (struct pod_facts){.ordinal = -1, .deletion_grace_ms = -1};
    if (!api_answers(caller, deadline, err)) {
        out->again_in_ms = again_in_ms(caller);
        return;
    }
    if (name != NULL)
        slot = slot_of_pod(caller->slot, name);
    if (slot < 0) {
        out->answer = API_NOT_FOUND;
        return;
    }
    pod = &sim_pods.of[slot];
    out->answer = pod->exists ? API_FOUND : API_NOT_FOUND;
    if (!pod->exists)
        return;
    snprintf(out->uid, sizeof out->uid, "%d-%u", slot, pod->life);
    snprintf(out->set_name, sizeof out->set_name, "%s", sim_set_name(pod_set(slot)));
    snprintf(out->set_uid, sizeof out->set_uid, "set-%d-%u", pod_set(slot)->first_slot, pod->set_life);
    out->is_deleted = pod->is_deleted;
    out->is_ready = sim_now_ms() < pod->ready_until_ms;
    out->is_unscheduled = pod->is_unscheduled;
    out->ordinal = pod_ordinal(slot);
    out->deletion_grace_ms = pod->is_deleted ? sim_grace_ms() : -1;
    out->data_volume = out->wal_volume = sim_pods.is_ephemeral ? VOLUME_EPHEMERAL : VOLUME_PERSISTENT;
}

static void read_set(void *self, const char *name, struct deadline deadline, struct stateful_set_facts *out,
                     struct usher_error *err)
{
    const struct caller *caller = self;
    const struct sim_set *set = pod_set(caller->slot);

    (void)name;
    *out = (struct stateful_set_facts){.replicas = -1, .created = -1, .ready = -1};
    if (!api_answers(caller, deadline, err)) {
        out->again_in_ms = again_in_ms(caller);
        return;
    }
    out->answer = set->exists || set->lingers ? API_FOUND : API_NOT_FOUND;
    if (out->answer != API_FOUND)
        return;
    out->is_deleted = !set->exists;
    snprintf(out->name, sizeof out->name, "%s", sim_set_name(set));
    snprintf(out->uid, sizeof out->uid, "set-%d-%u", set->first_slot, set->life);
    out->start = set->start;
    out->replicas = set->replicas;
    out->is_ordered = set->is_ordered;
    out->created = out->ready = 0;
    for (int slot = set->first_slot; slot < set->first_slot + set->slot_count; slot++) {
        out->created += sim_pods.of[slot].exists ? 1 : 0;
        out->ready += pod_is_ready(slot) ? 1 : 0;
    }
}

static void event(void *self, bool is_warning, const char *reason, const struct message *message)
{
    const struct caller *caller = self;

    (void)is_warning;
    sim_trace("event of slot %d: %s: %.300s", caller->slot, reason, message->text);
    user_reads(caller->slot, message->text);
}

static void set_api_interruptible(void *self, bool is_interruptible) { (void)self, (void)is_interruptible; }

static bool record_read(void *self, struct deadline deadline, struct set_record *out, struct usher_error *err)
{
    const struct caller *caller = self;
    const struct sim_set *set = pod_record_owner(caller->slot);

    if (!api_answers(caller, deadline, err))
        return false;
    *out = set->record;
    snprintf(out->version, sizeof out->version, "%u", set->record_writes);
    out->ownership = (struct record_ownership){0};
    if (caller->pod->has_old_usher) {
        old_usher_reads(out);
    } else if (!sim_pods.are_machines) {
        memcpy(out->ownership.owner, set->record.ownership.owner, OWNER_BYTES);
        snprintf(out->ownership.place, PLACE_BYTES, "%s/record-%d-%u", sim_namespace(set), set->first_slot,
                 set->record_life);
    }
    set_record_update_state(out);
    return true;
}

static bool record_swap(void *self, const struct set_record *record, struct deadline deadline, bool *out_conflict,
                        struct usher_error *err)
{
    struct caller *caller = self;
    struct sim_set *set = pod_record_owner(caller->slot);
    struct set_record next = *record;
    char version[32];

    *out_conflict = false;
    sim_may_die(caller);
    if (!api_answers(caller, deadline, err))
        return false;
    if (set->api == API_READ_ONLY && sim_now_ms() < set->api_until_ms)
        return usher_error_set(err, "the API answers 403, forbidden");
    snprintf(version, sizeof version, "%u", set->record_writes);
    *out_conflict = strcmp(record->version, version) != 0;
    if (*out_conflict)
        return usher_error_set(err, "somebody else wrote it");
    if (caller->pod->has_old_usher)
        old_usher_writes(&set->record, &next);
    if (sim_has_restores)
        restore_rules_record_written(caller, &set->record, &next);
    set->record = next;
    set->record_writes++;
    sim_may_die(caller);
    return !sim_answer_is_lost() || usher_error_set(err, "the answer was lost");
}

void sim_api_init(struct caller *caller, struct world *out_world, struct record_store *out_store)
{
    out_world->has_kubernetes = true;
    out_world->kube.read_pod = read_pod;
    out_world->kube.read_set = read_set;
    out_world->kube.record_event = event;
    out_world->kube.set_interruptible = set_api_interruptible;
    *out_store = (struct record_store){.self = caller, .keep_ms = 5000, .read = record_read, .swap = record_swap};
}

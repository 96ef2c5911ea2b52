/* Ends the waits of a restore request. Every agent times it on its own clock, so the request ends even if
 * its bootstrap member is gone. The compare-and-swap fails if the restore has advanced since the record was read. */
#include <stdio.h>
#include <string.h>

#include "usher/cluster/record_restore.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"
#include "usher/member/restore/restore.h"
#include "usher/member/restore/rules/restore_objection.h"
#include "usher/member/tasks/rules/member_owner.h"
#include "usher/util/log.h"

/* The end of a trial counts too, because the bootstrap member confirms its stop with it. */
static size_t count_stopped(const struct restore_request *request)
{
    size_t count = 0;

    for (size_t i = 0; i < request->member_count; i++)
        count += request->members[i].has_stopped ? 1 : 0;
    return count;
}

static void describe_wait(const struct set_record *record, int64_t waited_ms, char out[RESTORE_WHY_BYTES])
{
    bool is_trying = set_record_restore_phase(record) == RESTORE_PHASE_TRYING;
    const char *awaited = is_trying ? NULL : set_record_restore_awaited(record);

    if (set_record_restore_patience_ms(record, 0) == 0)
        snprintf(out, RESTORE_WHY_BYTES, "%.253s, which has the snapshot, has left the cluster", record->restore.slot);
    else
        snprintf(out, RESTORE_WHY_BYTES, "for %lld s, %.253s has not %s", (long long)(waited_ms / 1000),
                 awaited != NULL ? awaited : record->restore.slot,
                 is_trying ? "finished the trial of the restored data"
                 : awaited != NULL
                     ? "confirmed that its etcd has stopped"
                     : "begun the restore: it may be down, or a member of the old cluster may still respond");
}

void restore_withdraw_if_overdue(struct usher *usher)
{
    const struct set_record *record = &usher->record;
    int64_t now_ms = world_now_ms(usher->world), waited_ms;
    char evidence[RESTORE_WHY_BYTES];
    struct usher_error err = {0};

    if (!set_record_restore_is_pending(record))
        return;
    if (strcmp(usher->restore_wait.id, record->restore.id) != 0 ||
        usher->restore_wait.stopped != count_stopped(&record->restore)) {
        memcpy(usher->restore_wait.id, record->restore.id, sizeof usher->restore_wait.id);
        usher->restore_wait.stopped = count_stopped(&record->restore);
        usher->restore_wait.since_ms = now_ms;
    }
    waited_ms = now_ms - usher->restore_wait.since_ms;
    if (waited_ms < set_record_restore_patience_ms(record, observe_election_timeout_ms(usher)))
        return;
    describe_wait(record, waited_ms, evidence);
    if (apply_restore_withdraw(usher, REASON_RESTORE_TIMED_OUT, evidence, &err))
        log_line(LOG_LEVEL_WARN, reason_name(REASON_RESTORE_TIMED_OUT), "withdrew the restore request: %s", evidence);
    else
        log_failure(LOG_LEVEL_WARN, &err, "cannot withdraw the overdue restore request, will retry");
}

static bool is_scaled_away(const struct world *world, const char *slot)
{
    const struct stateful_set_facts named = stateful_set_named(slot);
    struct stateful_set_facts set = {0};
    struct pod_facts pod = {0};

    world->kube.read_pod(world->self, slot, deadline_in_ms(API_READ_MS), &pod, NULL);
    if (pod.answer == API_NOT_FOUND)
        world->kube.read_set(world->self, named.name, deadline_in_ms(API_READ_MS), &set, NULL);
    return restore_slot_is_scaled_away(slot, &pod, &set);
}

/* A withdrawal would not help: the old cluster may lack a quorum without these members, which could not leave it. */
void restore_skip_scaled_away(struct usher *usher)
{
    struct usher_error err = {0};
    struct set_record *record;
    const char *slot;
    bool is_edited = false;

    if (!usher->world->has_kubernetes || !usher->record.restore.accepts_newer_data)
        return;
    record = apply_record_edit(usher);
    while ((slot = set_record_restore_awaited(record)) != NULL && is_scaled_away(usher->world, slot) &&
           set_record_note_lost(record, slot))
        is_edited = true;
    if (is_edited && !apply_record_swap(usher, deadline_never(), &err))
        log_failure(LOG_LEVEL_WARN, &err, "cannot record that a member was scaled away during the restore, will retry");
}

/* The externally observable invariants of I1 to I14, checked at the step that would violate them. The checks use the
 * true state: which volume holds which member's data, which pods are desired, and which members run. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "restore.h"

/* A decision is based on a poll, so the agent cannot know what has happened since. */
enum { FRESH_MS = 6000, LATE_MS = 20000, START_MS = 3500 };
enum { BLOCKER_MS = 5 * 60 * 1000 };

struct sim_counts sim_counts;
static int64_t last_fault_ms, init_ended_at_ms[SLOTS];
static bool is_over;

void sim_trace(const char *format, ...)
{
    va_list arguments;

    if (!sim_is_verbose)
        return;
    printf("%9.3f  ", (double)sim_now_ms() / 1000);
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    printf("\n");
}

void rules_broken(const char *format, ...)
{
    va_list arguments;

    if (is_over)
        return;
    is_over = true;
    sim_describe();
    printf("%9.3f  BROKEN ", (double)sim_now_ms() / 1000);
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    printf("\n");
    fflush(stdout);
    _Exit(1);
}

void rules_fault(const char *what)
{
    last_fault_ms = sim_now_ms();
    sim_counts.faults++;
    sim_trace("fault: %s", what);
}

void rules_bootstrapped(int slot)
{
    sim_counts.bootstrapped++;
    sim_trace("etcd: slot %d founds a cluster", slot);
    if (sim_etcd.bootstrapped > 1)
        rules_broken("I1: slot %d founded a second cluster", slot);
}

static int slot_with_data_of(struct member_id id)
{
    int likeliest = etcd_member(id) != NULL ? etcd_member(id)->slot : 0;

    for (int i = 0; i < SLOTS; i++) {
        int slot = (likeliest + i) % SLOTS;
        struct wal_facts wal = {0};
        if (!pod_set(slot)->is_copy && pod_reads_wal(slot, &wal) && wal.state == WAL_IDS &&
            member_id_equals(wal.member, id))
            return slot;
    }
    return -1;
}

void rules_started(int slot, const struct sim_cluster *cluster, struct member_id id)
{
    const struct pod *pod = &sim_pods.of[slot];
    int other = etcd_slot_running(id);

    if (sim_has_restores)
        restore_rules_started(slot, cluster, id);
    if (pod_set(slot)->is_copy)
        rules_broken("I14: slot %d runs a member of the cluster that its namespace was copied from", slot);
    if (other >= 0)
        rules_broken("two etcd of one member run, in slots %d and %d", slot, other);
    if (etcd_was_removed(id) && cluster->leader >= 0 && pods_are_linked(slot, cluster->leader) &&
        cluster->leader_since_ms < pod->init_began_ms - FRESH_MS && last_fault_ms < pod->init_began_ms - FRESH_MS &&
        pod->etcd_again_ms <= pod->init_began_ms + FRESH_MS)
        rules_broken("I4: slot %d starts on the data of a member that was removed", slot);
}

/* True if the slot is scaled down, or was so recently that a removal requested then may only be applied now. */
static bool was_scaled_down(int slot)
{
    int64_t at_ms = sim_pods.of[slot].scaled_down_at_ms;
    return at_ms > 0 && sim_now_ms() - at_ms < LATE_MS;
}

void rules_removed(const struct sim_member *removed, int asked_by)
{
    const struct pod *pod = &sim_pods.of[removed->slot];
    int data = slot_with_data_of(removed->id);

    if (asked_by >= 0 && pod_set(asked_by)->is_foreign && pod_set(asked_by) != pod_set(removed->slot))
        rules_broken("I14: slot %d removed the member of slot %d, which has another owner", asked_by, removed->slot);
    if (was_scaled_down(removed->slot) || asked_by == BY_USER)
        return;
    /* I2 allows an agent to remove a learner of its own StatefulSet that never starts. */
    if (removed->is_learner && !removed->is_started && data < 0 && asked_by != removed->slot &&
        pod_set(asked_by) == pod_set(removed->slot) && sim_now_ms() - removed->added_at_ms >= BLOCKER_MS)
        return;
    if (asked_by != removed->slot)
        rules_broken("I2: slot %d, whose seat was not given up, was removed by slot %d", removed->slot, asked_by);
    /* On SIGTERM, init removes the learner that it has added, and that request may be applied late: even after
     * the next pod has started and promoted that member (docs/limitations.md). */
    if ((removed->is_learner || sim_now_ms() - removed->added_at_ms < LATE_MS / 2) &&
        sim_now_ms() - last_fault_ms < LATE_MS)
        return;
    if (data >= 0 && !(sim_pods.is_ephemeral && (pod->is_deleted || !pod->exists)))
        rules_broken("I2: slot %d was removed, whose seat was not given up and whose data is there", removed->slot);
}

void rules_changed_voters(const struct sim_cluster *cluster, const char *what)
{
    size_t voters = 0, with_data = 0, linked = 0;

    for (size_t i = 0; i < cluster->count; i++) {
        const struct sim_member *member = &cluster->members[i];
        int slot = etcd_slot_running(member->id);
        if (member->is_learner)
            continue;
        voters++;
        with_data += slot_with_data_of(member->id) >= 0 ? 1 : 0;
        linked += slot >= 0 && cluster->leader >= 0 && pods_are_linked(slot, cluster->leader) ? 1 : 0;
    }
    if (voters == 0)
        rules_broken("I3: the last voter was removed");
    /* A disaster can take a volume while the change is on its way to the leader. */
    if (with_data <= voters / 2 && !(sim_has_restores && sim_now_ms() - last_fault_ms <= FRESH_MS))
        rules_broken("I3: after %s only %zu of %zu voters have data", what, with_data, voters);
    if (linked <= voters / 2 && sim_now_ms() - last_fault_ms > FRESH_MS)
        rules_broken("I3: after %s only %zu of %zu voters are up", what, linked, voters);
}

void rules_added(int asked_by)
{
    const struct pod *pod = &sim_pods.of[asked_by];

    if (pod_set(asked_by)->is_foreign)
        rules_broken("slot %d joined a cluster that its set is no part of", asked_by);
    for (int slot = 0; slot < SLOTS; slot++) {
        const struct sim_process *process = &sim_etcd.processes[slot];
        if (etcd_answers(slot) && pods_are_linked(slot, asked_by) &&
            (pod->minor > process->minor + 1 || process->minor > pod->minor + 1))
            rules_broken("A1: etcd 3.%u of slot %d was added to a cluster with 3.%u", pod->minor, asked_by,
                         process->minor);
    }
}

void rules_data(void)
{
    size_t voters = 0, with_data = 0;

    for (size_t i = 0; i < first_cluster->count; i++) {
        voters += first_cluster->members[i].is_learner ? 0 : 1;
        with_data +=
            !first_cluster->members[i].is_learner && slot_with_data_of(first_cluster->members[i].id) >= 0 ? 1 : 0;
    }
    if (sim_etcd.bootstrapped > 0 && !sim_pods.is_ephemeral && with_data <= voters / 2)
        rules_broken(
            "I12: the data of only %zu of %zu voters is in its place: acknowledged writes are lost, or in archives",
            with_data, voters);
}

void rules_init_ended(int slot, struct wal_facts before, bool had_leader)
{
    int64_t took_ms = sim_now_ms() - sim_pods.of[slot].init_began_ms;
    bool was_refused = pod_set(slot)->taken_over_at_ms > init_ended_at_ms[slot]; /* its record had another owner */

    init_ended_at_ms[slot] = sim_now_ms();
    if (!sim_has_restores && before.state == WAL_IDS && !had_leader && first_cluster->leader < 0 &&
        !etcd_was_removed(before.member) && !was_refused && took_ms > START_MS)
        rules_broken("I10: in an outage slot %d took %lld ms to start on its data", slot, (long long)took_ms);
}

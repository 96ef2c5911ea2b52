/* The steps of a restore request that change the set record. Each is one compare-and-swap on the record that the
 * decision was based on. */
#include <stdio.h>

#include "usher/core/cluster/record_restore.h"
#include "usher/disk/data_health.h"
#include "usher/disk/wal_header.h"
#include "usher/join/apply_parts.h"
#include "usher/join/etcd_stop.h"
#include "usher/join/restore.h"

enum { ASK_MS = 2000 };

/* The order of these steps keeps the confirmation true. The launcher opens its stop socket and then reads the plan once
 * more, so after the hold is written, a closed socket means that no etcd starts. The flag in usher.json keeps etcd
 * stopped if the pod restarts and cannot read the record. */
static bool confirm_stop(struct usher *usher, const struct join_decision *decision, struct usher_error *err)
{
    const struct settings *settings = usher->settings;
    bool has_data = cluster_id_equals(usher->facts.wal.cluster, decision->cluster);
    char line[PLAN_MESSAGE_BYTES];

    message_copy_line(&usher->message, line, sizeof line);
    if (!apply_hold(usher, PLAN_HOLD, decision->reason, line, err))
        return false;
    if (etcd_stop_is_possible(settings->plan_dir) || wal_etcd_holds_lock(settings->data_dir) == TRI_YES)
        return usher_error_set(err, "etcd is still running");
    if (has_data && !usher->state_file.is_stopped_for_restore) {
        usher->state_file.is_stopped_for_restore = true;
        if (!apply_state(usher, err))
            return false;
    }
    if (!set_record_note_stopped(apply_record_edit(usher), settings->join.slot_name,
                                 has_data ? data_newest_revision(settings->data_dir) : 0))
        return usher_error_set(
            err, "cannot confirm the stop: the restore request already lists the maximum number of members");
    return apply_record_swap(usher, deadline_never(), err);
}

static bool withdraw(struct usher *usher, const struct join_decision *decision, struct usher_error *err)
{
    char evidence[RESTORE_WHY_BYTES], why[2 * RESTORE_WHY_BYTES];

    restore_describe_decision(usher, decision, evidence, sizeof evidence);
    snprintf(why, sizeof why, "%s: %s", reason_sentence(decision->reason), evidence);
    if (set_record_withdraw_restore(apply_record_edit(usher), why) && !apply_record_swap(usher, deadline_never(), err))
        return false;
    usher_event(usher, true, "RestoreWithdrawn", why);
    return true;
}

static bool request_is_gone(struct usher_error *err)
{
    return usher_error_set(err, "cannot start the restore: the set record no longer has a request that this member can "
                                "start; `etcd-usher status` shows the current state");
}

/* This site may have missed a restore, so it takes over the other site's replaced clusters and its lower bound for
 * revisions. */
static bool join_restored(struct usher *usher, struct set_record *record, struct usher_error *err)
{
    const struct world *world = usher->world;
    const char *address = usher->facts.restored.address;
    struct volume_report successor = {0};

    world->agents.read_volumes(world->self, &address, 1, deadline_in_ms(ASK_MS), &successor);
    if (!cluster_id_equals(successor.cluster, usher->facts.restored.cluster))
        return usher_error_set(
            err, "cannot join the restored cluster yet: the other site's agent at %s no longer confirms its cluster ID",
            address);
    for (size_t i = 0; i < successor.replaced_count; i++)
        (void)set_record_note_replaced(record, successor.replaced[i]);
    return set_record_join_restored(record, successor.cluster, address, successor.min_revision) || request_is_gone(err);
}

static bool begin(struct usher *usher, struct usher_error *err)
{
    struct set_record *record = apply_record_edit(usher);

    if (restore_request_joins(&record->restore)) {
        if (!join_restored(usher, record, err))
            return false;
    } else if (!set_record_begin_restore(record, usher->settings->restore_bump)) {
        return request_is_gone(err);
    }
    if (!apply_record_swap(usher, deadline_never(), err))
        return false;
    usher_event(usher, false, "RestoreStarted",
                "all members have stopped: the restore replaces the cluster, and each member archives its old data on "
                "its volume");
    return true;
}

bool apply_restore_step(struct usher *usher, const struct join_decision *decision, struct usher_error *err)
{
    if (decision->action == JOIN_CONFIRM_STOP)
        return confirm_stop(usher, decision, err);
    return decision->action == JOIN_WITHDRAW_RESTORE ? withdraw(usher, decision, err) : begin(usher, err);
}

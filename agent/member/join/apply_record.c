/* Updates the set record and permits: claim, bootstrap, forget, adopt. Writes are compare-and-swaps on a fresh read. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "launcher_link.h"
#include "usher/cluster/record_restore.h"
#include "usher/destructive/destructive.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"
#include "usher/member/join/plan.h"
#include "usher/member/restore/restore.h"
#include "usher/member/tasks/rules/record_verdict.h"
#include "usher/util/log.h"
#include "usher/util/text_file.h"
#include "usher/util/utc_time.h"
#include "usher/volume/data_health.h"
#include "usher/volume/snapshot_file.h"
#include "usher/volume/wal_header.h"

/* A conflict means that another agent has written, and after a membership change each of them may do so. */
enum { PERMIT_REMOVAL_ATTEMPTS = 8 };

/* Edits go to a copy, so that an unwritten change is never taken for the stored record. */
struct set_record *apply_record_edit(struct usher *usher)
{
    usher->edited = usher->record;
    return &usher->edited;
}

static bool write_edited(struct usher *usher, struct deadline deadline, bool *out_is_conflict, struct usher_error *err)
{
    struct deadline by = deadline_earlier(deadline, usher_deadline(usher, RECORD_SWAP_MS));

    *out_is_conflict = false;
    observe_expire_record(usher); /* whatever the outcome, read it again before the next decision */
    if (usher->record_store.swap(usher->record_store.self, &usher->edited, by, out_is_conflict, err)) {
        usher->record = usher->edited;
        usher->counters.record_writes++;
        return true;
    }
    if (*out_is_conflict)
        return usher_error_set(err, "the set record was modified concurrently");
    return usher_error_wrap(err, "cannot write the set record");
}

bool apply_record_swap(struct usher *usher, struct deadline deadline, struct usher_error *err)
{
    bool is_conflict;

    return write_edited(usher, deadline, &is_conflict, err);
}

static bool record_is_unreadable(const struct usher *usher, struct usher_error *err)
{
    usher_error_message(err, &usher->observed.record_problem.message);
    return usher_error_wrap(err, "cannot read the set record");
}

static bool make_nonce(struct usher *usher, struct usher_error *err)
{
    if (usher->state_file.nonce[0] != '\0' && !usher->state_file.nonce_was_used)
        return true; /* a used nonce belongs to an abandoned cluster; each bootstrap needs its own */
    snprintf(usher->state_file.nonce, sizeof usher->state_file.nonce, "%016llx%016llx",
             (unsigned long long)usher->world->clock.random(usher->world->self),
             (unsigned long long)usher->world->clock.random(usher->world->self));
    usher->state_file.nonce_was_used = usher->state_file.was_voter = usher->state_file.is_stopped_for_restore = false;
    return apply_state(usher, err); /* durable before any other agent can see it */
}

/* Rereads and claims the record just before the plan is written: versions up to 0.1 detect a bootstrap by the claim. */
static bool claim(struct usher *usher, struct usher_error *err)
{
    const struct set_record *record = &usher->record;
    const char *slot = usher->settings->join.slot_name;
    char time_text[UTC_TIME_BYTES];

    if (usher->record_store.read == NULL)
        return true;
    observe_record(usher);
    if (record->state == RECORD_CLAIMED && strcmp(record->claim.slot, slot) == 0 &&
        strcmp(record->claim.nonce, usher->state_file.nonce) == 0)
        return true;
    utc_time_text(time(NULL), UTC_RFC3339, time_text);
    if (!set_record_claim(apply_record_edit(usher), slot, usher->state_file.nonce, time_text))
        return usher_error_set(err, "the set record is no longer empty (%s); retrying",
                               usher->observed.record_problem.text);
    return apply_record_swap(usher, deadline_never(), err) ||
           usher_error_wrap(err, "cannot claim the bootstrap in the set record");
}

bool apply_rearm_bootstrap(struct usher *usher, struct usher_error *err)
{
    return plan_dir_remove(usher->settings, "launched", err);
}

/* A request has claimed the bootstrap already, with its ID as the nonce. */
static bool adopt_restore_request(struct usher *usher, struct usher_error *err)
{
    const char *id = usher->record.restore.id;

    if (strcmp(usher->state_file.nonce, id) != 0) {
        /* The launcher would continue with what it had restored for an earlier request. */
        if (!data_dir_discard_restore(usher->settings->data_dir, usher->settings->wal_dir, err))
            return false;
        memcpy(usher->state_file.nonce, id, sizeof usher->state_file.nonce);
        /* With a forgotten cluster, the nonce would count as forgotten too. */
        usher->state_file.cluster = (struct cluster_id){0};
        usher->state_file.endpoint_count = 0;
        usher->state_file.nonce_was_used = usher->state_file.was_voter = usher->state_file.is_stopped_for_restore =
            false;
        if (!apply_state(usher, err))
            return false;
    }
    return snapshot_file_offer(usher->settings->data_dir, id, err);
}

bool apply_bootstrap(struct usher *usher, const struct join_decision *decision, struct usher_error *err)
{
    bool is_claimed = join_bootstraps_restore(&usher->facts) ? adopt_restore_request(usher, err)
                                                             : make_nonce(usher, err) && claim(usher, err);

    return is_claimed && apply_rearm_bootstrap(usher, err) && apply_plan(usher, decision, err);
}

static bool drop_from_file(struct usher *usher, const struct permit *permit, struct usher_error *err)
{
    char path[PATH_BYTES + 32];
    struct bounded_text text = {.max_bytes = 8192};
    bool is_done;

    snprintf(path, sizeof path, "%s/usher-permit", usher->settings->data_dir);
    for (size_t i = 0; i < usher->facts.file_permits.count; i++) {
        const struct permit *other = &usher->facts.file_permits.permits[i];
        if (other->kind == permit->kind && strcmp(other->name, permit->name) == 0)
            continue;
        bounded_text_printf(&text, "%s%s=%s", text.length_bytes > 0 ? "," : "", permit_kind_name(other->kind),
                            other->name);
    }
    is_done = text.length_bytes == 0 ? text_file_remove(path, err)
                                     : text_file_write(path, bounded_text_c(&text), text.length_bytes, 0640, true, err);
    bounded_text_done(&text);
    return is_done;
}

static bool drop_from_record(struct usher *usher, const struct permit *permit, int attempts, struct usher_error *err)
{
    bool is_conflict = true;

    for (int attempt = 0; attempt < attempts && is_conflict; attempt++) {
        observe_record(usher);
        if (usher->record.state == RECORD_UNREADABLE)
            return record_is_unreadable(usher, err);
        if (!set_record_drop_permit(apply_record_edit(usher), permit))
            return usher_error_set(err, "the permit has been removed from the set record in the meantime");
        if (write_edited(usher, deadline_never(), &is_conflict, err))
            return true;
    }
    return false;
}

bool apply_drop_permit(struct usher *usher, const struct permit *permit, struct usher_error *err)
{
    if (permit->source == PERMIT_FROM_FILE)
        return drop_from_file(usher, permit, err);
    return drop_from_record(usher, permit, 1, err);
}

bool apply_drop_used_permit(struct usher *usher, const struct permit *permit, struct usher_error *err)
{
    if (permit->source == PERMIT_FROM_FILE)
        return drop_from_file(usher, permit, err);
    return drop_from_record(usher, permit, PERMIT_REMOVAL_ATTEMPTS, err);
}

bool apply_forget(struct usher *usher, const struct permit *permit, struct usher_error *err)
{
    if (permit->source == PERMIT_FROM_FILE && !drop_from_file(usher, permit, err))
        return false; /* a permit that cannot be removed could be used twice */
    log_line(LOG_LEVEL_WARN, reason_name(REASON_FORGET), "clearing %s from the set record, as approved by a permit",
             permit->name);
    if (permit->kind == PERMIT_RESTORE)
        return !set_record_begin_permitted_restore(apply_record_edit(usher),
                                                   data_newest_revision(usher->settings->data_dir),
                                                   usher->settings->restore_bump) ||
               apply_record_swap(usher, deadline_never(), err);
    return !set_record_forget(apply_record_edit(usher)) || apply_record_swap(usher, deadline_never(), err);
}

static void warn_of_removed_permit(void)
{
    struct message warning;

    message_set(&warning, "removed a permit to abandon this cluster from the set record");
    message_seen(&warning, "the cluster is running");
    message_next(
        &warning,
        "to restore a snapshot anyway, stop all members before you give the permit, or follow docs/restore.md");
    log_message(LOG_LEVEL_WARN, NULL, &warning);
}

bool apply_record_adopt(struct usher *usher, struct cluster_id cluster, struct member_id id,
                        const struct member_list *list_or_null, struct deadline deadline, struct usher_error *err)
{
    size_t permits = usher->record.permits.count;
    bool is_edited;

    if (usher->record_store.read == NULL)
        return true;
    switch (record_judge(&usher->record, cluster)) {
    case RECORD_ACCEPTS_OURS: break;
    case RECORD_INCONCLUSIVE: return record_is_unreadable(usher, err);
    case RECORD_NAMES_ANOTHER: return usher_error_set(err, "the set record names a different cluster");
    case RECORD_FORGOT_OURS:
        return usher_error_set(err, "the set record lists this member's cluster as permanently abandoned");
    }
    if (set_record_restore_phase(&usher->record) == RESTORE_PHASE_BOOTSTRAPPING &&
        strcmp(usher->state_file.nonce, usher->record.restore.id) != 0)
        return usher_error_set(err, "a restore is in progress: the set record expects the cluster that %s bootstraps",
                               usher->record.restore.slot);
    is_edited = set_record_adopt(apply_record_edit(usher), cluster, usher->settings->join.slot_name, id, list_or_null);
    is_edited |= set_record_note_revision(&usher->edited, cluster_view_revision(&usher->view, cluster),
                                          usher->settings->restore_bump);
    if (!is_edited)
        return true;
    if (!apply_record_swap(usher, deadline, err))
        return false;
    if (usher->record.permits.count < permits)
        warn_of_removed_permit();
    return true;
}

bool apply_record_empty(struct usher *usher, struct usher_error *err)
{
    return !set_record_note_empty(apply_record_edit(usher), usher->settings->join.slot_name) ||
           apply_record_swap(usher, deadline_never(), err);
}

bool apply_record_snapshot(struct usher *usher, const struct taken_snapshot *snapshot, struct usher_error *err)
{
    return !set_record_note_snapshot(apply_record_edit(usher), snapshot) ||
           apply_record_swap(usher, deadline_never(), err);
}

bool apply_record_sites_joined(struct usher *usher, struct usher_error *err)
{
    apply_record_edit(usher)->restore.awaits_sites = false;
    return apply_record_swap(usher, deadline_never(), err);
}

bool apply_record_migrated(struct usher *usher, struct deadline deadline, struct usher_error *err)
{
    if (usher->record_store.read == NULL)
        return true;
    observe_record(usher);
    if (usher->record.state == RECORD_UNREADABLE)
        return record_is_unreadable(usher, err);
    return !set_record_note_migrated(apply_record_edit(usher)) || apply_record_swap(usher, deadline, err);
}

/* A restore request's changes to the set record. Each is one compare-and-swap on the record that the decision used. */

enum { ASK_MS = 2000 };

/* The order of these steps keeps the confirmation true. The launcher opens its stop socket and then reads the plan once
 * more, so after the hold is written, a closed socket means that no etcd starts. The flag in usher.json keeps etcd
 * stopped if the pod restarts and cannot read the record. */
static bool confirm_stop(struct usher *usher, const struct join_decision *decision, struct usher_error *err)
{
    const struct settings *settings = usher->settings;
    bool has_data = cluster_id_equals(usher->facts.wal.cluster, decision->cluster);
    char line[PLAN_MESSAGE_BYTES];

    message_copy_line(&usher->progress.message, line, sizeof line);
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

bool apply_restore_withdraw(struct usher *usher, enum reason reason, const char *evidence, struct usher_error *err)
{
    char why[2 * RESTORE_WHY_BYTES];

    snprintf(why, sizeof why, "%s%s%s", reason_sentence(reason), evidence[0] != '\0' ? ": " : "", evidence);
    if (set_record_withdraw_restore(apply_record_edit(usher), why) && !apply_record_swap(usher, deadline_never(), err))
        return false;
    usher_event_text(usher, true, "RestoreWithdrawn", why);
    return true;
}

static bool withdraw(struct usher *usher, const struct join_decision *decision, struct usher_error *err)
{
    char evidence[RESTORE_WHY_BYTES];

    restore_describe_decision(usher, decision, evidence, sizeof evidence);
    return apply_restore_withdraw(usher, decision->reason, evidence, err);
}

static bool request_is_gone(struct usher_error *err)
{
    return usher_error_set(err, "cannot start the restore: the set record no longer has a request that this member can "
                                "start; `etcd-usher status` shows the current state");
}

/* This site may have missed a restore, so adopt the other site's replaced clusters and minimum revision. */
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
    usher_event_text(
        usher, false, "RestoreStarted",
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

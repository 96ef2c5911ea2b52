/* Applies the join decision to the data, the member list and the start plan. Bootstrap and the set record are in
 * apply_record.c, plans in apply_plan.c, and usher.json in apply_state.c. */
#include "usher/member/join/apply.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/cluster/retry_schedule.h"
#include "usher/destructive/destructive.h"
#include "usher/member/join/observe.h"
#include "usher/member/join/plan.h"
#include "usher/member/messages/wait_details.h"
#include "usher/member/restore/restore.h"
#include "usher/util/log.h"
#include "usher/volume/wal_header.h"

/* etcd needs each voter connected for 5 s. After that, identify the unavailable one, and repeat periodically. */
enum { UNAVAILABLE_AFTER_MS = 8000, UNAVAILABLE_EVERY_MS = 10000 };
enum { RESTORE_STEP_AGAIN_MS = 250 };

/* Maps the outcome of a membership call to an apply_result. `err` receives etcd's message. */
static enum apply_result classify_response(struct usher *usher, const struct etcd_answer *answer, const char *what,
                                           int64_t *out_again_in_ms, struct usher_error *err)
{
    enum call_outcome outcome = answer->outcome;

    if (outcome == CALL_OK && cluster_id_differs(answer->cluster, usher->view.cluster))
        outcome = CALL_UNKNOWN; /* another cluster responded, so the decision was not applied to ours */
    if (outcome == CALL_OK) {
        usher->applied.attempts = 0;
        *out_again_in_ms = 0;
        return APPLY_DONE;
    }
    usher_error_set(err, "%s: %s", what, answer->message[0] != '\0' ? answer->message : "no response");
    *out_again_in_ms =
        retry_delay_ms(retry_class_of(answer), usher->applied.attempts, usher->world->clock.random(usher->world->self));
    usher->applied.attempts++;
    return outcome == CALL_REFUSED || outcome == CALL_NOT_SENT ? APPLY_REFUSED : APPLY_AMBIGUOUS;
}

static enum apply_result no_voter(int64_t *out_again_in_ms, struct usher_error *err)
{
    usher_error_set(err, "cannot send the membership change: no voter is reachable");
    *out_again_in_ms = JOIN_AGAIN_SOON_MS;
    return APPLY_REFUSED;
}

/* etcd accepts one learner at a time. Its error does not name the current one, so take that from the member list. */
static void note_learner_limit(struct usher *usher, struct usher_error *err)
{
    char text[LEARNER_TEXT_BYTES];

    usher->applied.learners_refused = member_list_learner_count(&usher->view.list);
    usher->applied.learners_refused_at_ms = world_now_ms(usher->world);
    usher_describe_learner(usher, text, sizeof text);
    if (text[0] == '\0')
        return;
    usher_error_set(err, "member add failed: etcd has reached its learner limit (too many learner members)");
    usher_error_seen(err, "%s", text);
}

/* The check is slow, and a restarting voter is back in seconds, so it runs only for a lasting refusal, every 10 s. */
static void describe_unavailable_voters(struct usher *usher, const char *address, struct usher_error *err)
{
    int64_t now_ms = world_now_ms(usher->world);
    bool is_lasting = usher->progress.waiting_for == REASON_VOTER_AWAY &&
                      now_ms - usher->progress.waiting_since_ms >= UNAVAILABLE_AFTER_MS;

    if (!is_lasting) {
        message_clear(&usher->applied.unavailable);
        return;
    }
    if (usher->applied.unavailable.text[0] == '\0' ||
        now_ms - usher->applied.unavailable_checked_at_ms >= UNAVAILABLE_EVERY_MS) {
        wait_details_describe_unavailable(usher, address, &usher->applied.unavailable);
        usher->applied.unavailable_checked_at_ms = now_ms;
    }
    usher_error_message(err, &usher->applied.unavailable);
}

/* Tries the leader first, then the others in rotation. A voter refuses the add if it lacks a connection to another
 * voter, but a fully connected one accepts it. */
static const char *choose_voter_for_add(const struct usher *usher)
{
    const char *leader = usher_some_voter(usher, (struct member_id){0});
    size_t rotation = usher->applied.is_unhealthy ? usher->applied.attempts : 0, count = 0;

    for (size_t i = 0; i < usher->view.endpoint_count; i++)
        count += usher->view.endpoints[i].state == ENDPOINT_SERVING ? 1 : 0;
    rotation = count > 0 ? rotation % count : 0;
    for (size_t i = 0; rotation > 0 && i < usher->view.endpoint_count; i++) {
        const struct endpoint_view *endpoint = &usher->view.endpoints[i];
        bool may_serve =
            endpoint->state == ENDPOINT_SERVING && cluster_id_equals(endpoint->cluster, usher->view.cluster);
        if (may_serve && !url_equals(endpoint->address, leader) && --rotation == 0)
            return endpoint->address;
    }
    return leader;
}

static enum apply_result add_local_member(struct usher *usher, bool as_voter, struct member_list *list,
                                          int64_t *out_again_in_ms, struct usher_error *err)
{
    const struct world *world = usher->world;
    const struct url_list *urls = &usher->settings->join.peer_urls;
    const char *address = choose_voter_for_add(usher);
    struct etcd_answer answer = {0};
    enum apply_result result;

    if (address == NULL)
        return no_voter(out_again_in_ms, err);
    if (!state_file_can_write(usher->settings->data_dir, err)) /* the join record must be writable */
        return APPLY_FAILED;
    if (as_voter)
        world->destructive->add_voter(world->self, address, urls, deadline_in_ms(WRITE_CALL_MS), &answer, list);
    else
        world->destructive->add_learner(world->self, address, urls, deadline_in_ms(WRITE_CALL_MS), &answer, list);
    result = classify_response(usher, &answer, "member add failed", out_again_in_ms, err);
    usher->applied.learners_refused = 0;
    usher->applied.is_unhealthy = result == APPLY_REFUSED && answer.refusal == REFUSAL_UNHEALTHY_CLUSTER;
    if (result == APPLY_REFUSED && answer.refusal == REFUSAL_TOO_MANY_LEARNERS)
        note_learner_limit(usher, err);
    if (usher->applied.is_unhealthy)
        describe_unavailable_voters(usher, address, err);
    if (result != APPLY_DONE)
        return result;
    usher->counters.adds++;
    usher->applied.added = answer.added;
    usher->applied.is_awaited = as_voter && member_list_voter_count(&usher->view.list) == 1;
    usher->state_file.join_record.cluster = usher->view.cluster;
    usher->state_file.join_record.member = answer.added;
    usher->state_file.left.cluster = (struct cluster_id){0}; /* that data is gone; a restore can bring its ID back */
    usher->state_file.left.member = (struct member_id){0};
    /* A learner's etcd serves no member list, so its sidecar needs these endpoints. */
    apply_state_set_members(usher, answer.added);
    /* Without the join record the entry is not ours: the next iteration removes it (J11) and retries. */
    if (!apply_state(usher, err))
        return APPLY_FAILED;
    if (!apply_record_adopt(usher, usher->view.cluster, answer.added, &usher->view.list, deadline_never(), err))
        log_failure(LOG_LEVEL_WARN, err, "the set record was not updated and will be retried");
    /* Last, so that a hanging API does not delay the writes. */
    usher_event_text(usher, false, as_voter ? "VoterAdded" : "LearnerAdded",
                     as_voter ? "this pod was added to the cluster as a voter, because the cluster's etcd version does "
                                "not support learners"
                              : "this pod was added to the cluster as a learner");
    /* etcd responds to an add with the resulting member list, which is as recent as a linearizable read. After adding a
     * voter, such a read may be impossible until the local etcd runs. */
    if (member_list_find(list, answer.added) != NULL)
        observe_take_list(usher, list);
    return APPLY_DONE;
}

static enum apply_result apply_add(struct usher *usher, bool as_voter, int64_t *out_again_in_ms,
                                   struct usher_error *err)
{
    struct member_list *list = calloc(1, sizeof *list);
    enum apply_result result;

    if (list == NULL) {
        usher_error_set(err, "out of memory");
        return APPLY_FAILED;
    }
    result = add_local_member(usher, as_voter, list, out_again_in_ms, err);
    free(list);
    return result;
}

static enum apply_result apply_remove(struct usher *usher, struct member_id target, int64_t *out_again_in_ms,
                                      struct usher_error *err)
{
    const struct world *world = usher->world;
    const char *address = usher_some_voter(usher, target);
    struct etcd_answer answer = {0};
    enum apply_result result;

    if (address == NULL)
        return no_voter(out_again_in_ms, err);
    /* If the agent restarts before the member is added again, it must know that this volume is joining. */
    if (usher->facts.wal.state == WAL_NONE) {
        apply_state_set_members(usher, target);
        if (!apply_state(usher, err))
            return APPLY_FAILED;
    }
    world->destructive->remove(world->self, address, target, deadline_in_ms(WRITE_CALL_MS), &answer);
    if (answer.outcome != CALL_NOT_SENT)
        usher->applied.our_removal_at_ms = world_now_ms(world);
    if (answer.outcome == CALL_REFUSED && answer.refusal == REFUSAL_MEMBER_NOT_FOUND)
        answer.outcome = CALL_OK; /* already removed, as the next poll will show */
    result = classify_response(usher, &answer, "member remove failed", out_again_in_ms, err);
    if (result == APPLY_DONE)
        usher->counters.removals++;
    return result;
}

/* Updates usher.json first, so that the state of the old data can never be taken for that of new data. */
static bool clear_member_state(struct usher *usher, struct usher_error *err)
{
    usher->state_file.nonce[0] = '\0';
    usher->state_file.nonce_was_used = false;
    usher->state_file.join_record.cluster = (struct cluster_id){0};
    usher->state_file.join_record.member = (struct member_id){0};
    usher->state_file.was_voter = false;
    usher->state_file.registered = (struct url_list){0};
    if (usher->facts.volume.is_of_other_slot == TRI_YES) { /* do not return to the previous owner's cluster */
        usher->state_file.cluster = (struct cluster_id){0};
        usher->state_file.endpoint_count = usher->state_file.voter_count = 0;
    }
    return apply_state(usher, err);
}

static const char *archive_label(enum reason reason)
{
    switch ((int)reason) {
    case REASON_ARCHIVE_STALE: return "removed";
    case REASON_ARCHIVE_REMAINS: return "remains";
    case REASON_ARCHIVE_UNREADABLE: return "unreadable";
    case REASON_ARCHIVE_DAMAGED: return "damaged";
    case REASON_ARCHIVE_REPLACED: return "replaced";
    default: return "by-permit";
    }
}

static enum apply_result apply_archive_or_delete(struct usher *usher, const struct join_decision *decision,
                                                 struct usher_error *err)
{
    const struct settings *settings = usher->settings;
    char path[PATH_BYTES + 128] = "";
    const struct permit *permit = &decision->used_permit;
    bool names_slot = permit->kind != PERMIT_UNKNOWN && strcmp(permit->name, settings->join.slot_name) == 0;
    bool is_done;

    if (!apply_hold(usher, PLAN_HOLD, decision->reason, "the old data is being archived or deleted", err))
        return APPLY_FAILED;
    /* Remove the permit first: the slot outlives this data, and its next data must not be archived too. */
    if (names_slot && !apply_drop_permit(usher, permit, err))
        return APPLY_FAILED;
    if (decision->reason == REASON_ARCHIVE_REPLACED &&
        cluster_id_is_known(decision->cluster)) /* so that this membership does not block a bootstrap */
        usher->state_file.cluster = decision->cluster;
    /* After our own aborted first start (J6), keep the claim's nonce and the join record for the next attempt. */
    if (decision->action != JOIN_DELETE_REMAINS && !clear_member_state(usher, err))
        return APPLY_FAILED;
    if (decision->action == JOIN_ARCHIVE)
        is_done = data_dir_archive(settings->data_dir, settings->wal_dir, archive_label(decision->reason),
                                   decision->target, path, sizeof path, err);
    else
        is_done = data_dir_delete_member(settings->data_dir, settings->wal_dir, decision->action == JOIN_DROP, err);
    if (!is_done)
        return APPLY_FAILED;
    usher->counters.archives++;
    if (path[0] != '\0') {
        struct message message;
        message_set(&message, "archived the old data in %s", path);
        usher_warn(usher, decision->reason, "StaleDataArchived", &message);
    }
    if (permit->kind != PERMIT_UNKNOWN && !names_slot && !apply_drop_used_permit(usher, permit, err))
        log_failure(LOG_LEVEL_WARN, err, "cannot remove the used permit (harmless: the data that it names is gone)");
    return APPLY_DONE;
}

/* At a start, records in usher.json which slot owns the data, and that a bootstrap is over once its WAL exists. Best
 * effort: a start never waits for it, and the sidecar retries. */
static void save_state_at_start(struct usher *usher)
{
    bool has_new_wal =
        usher->facts.wal.state == WAL_IDS && usher->state_file.nonce[0] != '\0' && !usher->state_file.nonce_was_used;
    struct usher_error err = {0};

    if (usher->state_file_status == STATE_FILE_UNREADABLE ||
        (usher->state_file.slot[0] != '\0' && !has_new_wal && !usher->state_file.is_stopped_for_restore))
        return;
    usher->state_file.is_stopped_for_restore = false;
    usher->state_file.nonce_was_used |= has_new_wal;
    if (!apply_state(usher, &err))
        log_failure(LOG_LEVEL_WARN, &err, "cannot update the member state file usher.json; continuing");
}

/* START, START_JOINING: removes a start= permit, writes the plan, then the set record, which never delays a start. */
static bool apply_start(struct usher *usher, const struct join_decision *decision, struct usher_error *err)
{
    struct usher_error record_error = {0};

    if (decision->used_permit.kind == PERMIT_START && !apply_drop_permit(usher, &decision->used_permit, err))
        return usher_error_wrap(err, "the start= permit is not used, because it cannot be removed first");
    if (!apply_plan(usher, decision, err))
        return false;
    save_state_at_start(usher);
    if (!apply_record_adopt(usher, decision->cluster, decision->target,
                            usher->view.live == LIVE_REACHABLE ? &usher->view.list : NULL, usher->observed.start_by,
                            &record_error))
        log_failure(LOG_LEVEL_WARN, &record_error, "the set record was not updated and will be retried");
    return true;
}

static enum apply_result apply_action(struct usher *usher, const struct join_decision *decision,
                                      int64_t *out_again_in_ms, struct usher_error *err)
{
    enum apply_result result = APPLY_DONE;

    switch (decision->action) {
    case JOIN_ADD: return apply_add(usher, decision->reason == REASON_ADD_VOTER, out_again_in_ms, err);
    case JOIN_REMOVE:
        result = apply_remove(usher, decision->target, out_again_in_ms, err);
        if (result == APPLY_DONE && decision->used_permit.kind != PERMIT_UNKNOWN &&
            !apply_drop_used_permit(usher, &decision->used_permit, err))
            log_failure(LOG_LEVEL_WARN, err,
                        "cannot remove the used permit (harmless: the member that it names is gone)");
        return result;
    case JOIN_MARK_LEFT:
        return apply_state_left(usher, usher->facts.wal.cluster, usher->facts.wal.member, err) ? APPLY_DONE
                                                                                               : APPLY_FAILED;
    case JOIN_ARCHIVE:
    case JOIN_DROP:
    case JOIN_DELETE_REMAINS: return apply_archive_or_delete(usher, decision, err);
    case JOIN_CONFIRM_STOP:
    case JOIN_WITHDRAW_RESTORE:
    case JOIN_BEGIN_RESTORE:
        if (apply_restore_step(usher, decision, err))
            return APPLY_DONE;
        *out_again_in_ms = RESTORE_STEP_AGAIN_MS; /* usually a concurrent write by another member */
        return APPLY_REFUSED;
    case JOIN_FORGET: return apply_forget(usher, &decision->used_permit, err) ? APPLY_DONE : APPLY_FAILED;
    case JOIN_BOOTSTRAP: return apply_bootstrap(usher, decision, err) ? APPLY_DONE : APPLY_FAILED;
    case JOIN_START:
    case JOIN_START_JOINING: return apply_start(usher, decision, err) ? APPLY_DONE : APPLY_FAILED;
    case JOIN_WAIT:
        if (decision->reason == REASON_CLUSTER_IS_OLDER)
            apply_state_rollback(usher, usher->facts.rollback);
        if ((decision->reason == REASON_RECORD_HAS_CLUSTER || decision->reason == REASON_NO_QUORUM_WAIT ||
             decision->reason == REASON_QUORUM_LOST || decision->reason == REASON_WAIT_FOR_CLUSTER) &&
            !apply_record_empty(usher, err))
            log_failure(LOG_LEVEL_WARN, err, "cannot note in the set record that this volume is empty");
        /* Otherwise one failed read of the record would start the old etcd, and other sites would see no restore. */
        if (decision->reason == REASON_RESTORE_TRYING && usher->facts.wal.state == WAL_IDS &&
            !apply_state_needs_record(usher, err))
            log_failure(LOG_LEVEL_WARN, err, "cannot note in usher.json that this member has stopped for a restore");
        return apply_plan(usher, decision, err) ? APPLY_DONE : APPLY_FAILED;
    case JOIN_HOLD_REMOVED:
    case JOIN_REFUSE:
        /* Otherwise one failed read of the record, after any restart, would start the copy of a member. */
        if (decision->reason == REASON_FOREIGN_RECORD && usher->facts.wal.state == WAL_IDS &&
            !apply_state_needs_record(usher, err))
            log_failure(LOG_LEVEL_WARN, err, "cannot note in usher.json that the set record has another owner");
        return apply_plan(usher, decision, err) ? APPLY_DONE : APPLY_FAILED;
    case JOIN_KEEP:
        return decision->reason != REASON_BOOTSTRAP_PLANNED || apply_rearm_bootstrap(usher, err) ? APPLY_DONE
                                                                                                 : APPLY_FAILED;
    case JOIN_UNKNOWN: break;
    }
    return APPLY_DONE;
}

enum apply_result apply_join(struct usher *usher, const struct join_decision *decision, int64_t *out_again_in_ms,
                             struct usher_error *err)
{
    enum apply_result result;

    *out_again_in_ms = 0;
    result = apply_action(usher, decision, out_again_in_ms, err);
    if (result == APPLY_FAILED)
        *out_again_in_ms = JOIN_AGAIN_MS;
    return result;
}

bool apply_undo_add(struct usher *usher, struct deadline deadline, struct usher_error *err)
{
    const struct world *world = usher->world;
    const struct member *ours;
    struct etcd_answer answer = {0};
    const char *address;

    if (!member_id_is_known(usher->applied.added))
        return true;
    observe_cluster(usher, deadline);
    if (usher->view.live != LIVE_REACHABLE)
        return usher_error_set(err, "cannot read the member list; this pod will handle its entry when it next starts");
    ours = member_list_find(&usher->view.list, usher->applied.added);
    if (ours == NULL)
        return true;
    if (member_is_started(ours) || !ours->is_learner)
        return usher_error_set(err,
                               "the member has started or been promoted in the meantime, so it stays in the cluster");
    address = usher_some_voter(usher, usher->applied.added);
    if (address == NULL)
        return usher_error_set(err, "no voter is reachable");
    world->destructive->remove(world->self, address, usher->applied.added, deadline, &answer);
    return answer.outcome == CALL_OK || usher_error_set(err, "%s", answer.message);
}

bool apply_discard_earlier_run(const struct settings *settings, struct usher_error *err)
{
    return wal_etcd_holds_lock(settings->data_dir) == TRI_YES ||
           (plan_discard(settings, err) && data_dir_discard_restore(settings->data_dir, settings->wal_dir, err));
}

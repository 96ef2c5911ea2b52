/* The sidecar's part in a restore: it notices a request and stops etcd; from there the join table takes over
 * (member/join/rules/join_restore.c). During an outage it also names the best source to restore from. */
#include "usher/member/restore/restore.h"

#include <stdio.h>
#include <string.h>

#include "member/join/launcher_link.h"
#include "usher/cluster/record_restore.h"
#include "usher/member/entry_points.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"
#include "usher/member/tasks/task.h"
#include "usher/util/text_file.h"
#include "usher/volume/snapshot_file.h"

enum { READ_PROMPTED_MS = 900, READ_PROMPTED_IN_TRIAL_MS = 100, READ_IN_OUTAGE_MS = 5000 };
enum { SIGNAL_AGAIN_MS = 5000, PROMPT_AGAIN_MS = 5000, STOPPING_ITERATION_MS = 100 };
/* The outage begins when the first member stops, and then each poll blocks until its timeout. So the task is rerun
 * without a poll while it expects the end of the trial, and while etcd shuts down. */
enum { RERUN_MS = 50, PROBE_MS = 200 };

struct restore_memory {
    bool is_prompted; /* another agent or the restore command asked us to read the record */
    int64_t read_at_ms, signal_at_ms, prompt_at_ms, advice_line_at_ms;
    bool is_shutting_down;        /* etcd got SIGTERM, and has not exited yet */
    int64_t closed_since_ms;      /* since when it has refused clients; 0 = it has not */
    char cleaned_id[NONCE_BYTES]; /* the request whose staged snapshot is deleted */
    char advice[RESTORE_ADVICE_BYTES];
};

static int64_t outage_ms(const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;

    /* A member with an empty volume accepts a response from any cluster. */
    if (usher->view.live == LIVE_REACHABLE && !cluster_id_differs(usher->view.cluster, usher->record.cluster))
        return 0;
    return iteration_without_quorum_ms(iteration);
}

static bool is_in_trial(const struct iteration *iteration)
{
    return set_record_restore_phase(&iteration->usher->record) == RESTORE_PHASE_TRYING;
}

/* A healthy member reads the record only every few minutes, and one whose etcd is down reads it in the join loop. */
static void refresh_record(struct restore_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    int64_t since_ms = now_ms - memory->read_at_ms;
    bool is_in_outage = iteration->plan == PLAN_START && outage_ms(iteration) >= READ_IN_OUTAGE_MS;
    int64_t prompted_ms = is_in_trial(iteration) ? READ_PROMPTED_IN_TRIAL_MS : READ_PROMPTED_MS;

    memory->is_prompted |= iteration_take_prompt(iteration);
    if (iteration->asked != LEAVE_NOT_ASKED || since_ms < (memory->is_prompted ? prompted_ms : READ_IN_OUTAGE_MS) ||
        !(memory->is_prompted || is_in_outage || set_record_is_restoring(&iteration->usher->record)))
        return;
    memory->is_prompted = false;
    (void)iteration_read_record(iteration);
    memory->read_at_ms = iteration_now_ms(iteration);
}

/* Returns true if the plan keeps etcd from starting again. */
static bool hold_etcd(const struct iteration *iteration)
{
    struct usher_error err = {0};

    if (iteration->plan != PLAN_START)
        return true;
    if (!apply_hold(iteration->usher, PLAN_HOLD, REASON_RESTORE_STOPPING, reason_sentence(REASON_RESTORE_STOPPING),
                    &err)) {
        log_failure(LOG_LEVEL_ERROR, &err, "cannot stop etcd for the restore");
        return false;
    }
    if (!apply_state_needs_record(iteration->usher, &err)) /* or one failed read of the record would start etcd again */
        log_failure(LOG_LEVEL_WARN, &err, "cannot note in usher.json that this member has stopped for a restore");
    iteration_change_state(iteration, MEMBER_STATE_START_OPEN);
    iteration_report(iteration, "stop", REASON_RESTORE_STOPPING, NULL);
    return true;
}

static void stop_etcd(struct restore_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    if (now_ms < memory->signal_at_ms || !etcd_stop_request(iteration->usher->settings->plan_dir))
        return;
    memory->signal_at_ms = now_ms + SIGNAL_AGAIN_MS;
    memory->is_shutting_down = true;
}

static void watch_shutdown(struct restore_memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    const struct usher *usher = iteration->usher;
    const struct world *world = usher->world;

    if (!etcd_stop_is_possible(usher->settings->plan_dir) || !set_record_restore_is_pending(&usher->record)) {
        memory->is_shutting_down = false;
        memory->closed_since_ms = 0;
        iteration_poll_local_next(iteration);
        iteration_again_in(iteration, 1);
        return;
    }
    if (world->network.port_accepts(world->self, usher->settings->local_endpoint, deadline_in_ms(PROBE_MS)) != TRI_NO)
        memory->closed_since_ms = 0;
    else if (memory->closed_since_ms == 0)
        memory->closed_since_ms = now_ms;
    else if (restore_request_kills(&usher->record.restore, now_ms - memory->closed_since_ms))
        (void)etcd_kill_request(usher->settings->plan_dir);
    iteration_rerun_task_at(iteration, now_ms + RERUN_MS);
}

/* The join task does not run in a terminating pod, and the restore would wait for this member until its deadline. */
static void confirm_stop_while_terminating(struct usher *usher)
{
    const struct restore_member *ours = restore_request_find(&usher->record.restore, usher->settings->join.slot_name);
    struct usher_error err = {0};
    struct join_decision decision;

    if ((ours != NULL && ours->has_stopped) || join_bootstraps_restore(&usher->facts))
        return;
    observe_join(usher);
    decision = join_decide(&usher->facts);
    if (decision.action == JOIN_CONFIRM_STOP && !apply_restore_step(usher, &decision, &err))
        log_failure(LOG_LEVEL_INFO, &err, "cannot confirm the stop for the restore yet");
}

static void follow_request(struct restore_memory *memory, const struct iteration *iteration)
{
    /* The others stop once they have read that the trial has passed. */
    if (set_record_restore_phase(&iteration->usher->record) == RESTORE_PHASE_STOPPING &&
        set_record_restore_awaited(&iteration->usher->record) != NULL &&
        iteration_is_due(iteration, &memory->prompt_at_ms, PROMPT_AGAIN_MS)) {
        observe_prompt_agents(iteration->usher);
        restore_skip_scaled_away(iteration->usher);
    }
    if (iteration->asked != LEAVE_NOT_ASKED && iteration->own.port_accepts == TRI_NO)
        confirm_stop_while_terminating(iteration->usher);
    if (iteration->plan == PLAN_START || iteration->usher->facts.etcd_runs_here == TRI_YES)
        iteration_again_in(iteration, STOPPING_ITERATION_MS);
}

/* The launcher has its own link to the file, which is deleted once the member serves. */
static void delete_staged(struct restore_memory *memory, const struct iteration *iteration)
{
    const struct set_record *record = &iteration->usher->record;
    const struct settings *settings = iteration->usher->settings;
    char path[STAGED_PATH_BYTES];

    if (record->restore.id[0] == '\0' || set_record_is_restoring(record) ||
        strcmp(memory->cleaned_id, record->restore.id) == 0)
        return;
    snapshot_file_staged_path(settings->data_dir, record->restore.id, path);
    if (text_file_remove(path, NULL) && snapshot_file_discard_tried(settings->data_dir, settings->wal_dir, NULL))
        memcpy(memory->cleaned_id, record->restore.id, sizeof memory->cleaned_id);
}

static void advise(struct restore_memory *memory, const struct iteration *iteration)
{
    memory->advice[0] = '\0';
    if (iteration->asked == LEAVE_NOT_ASKED && iteration->access == REASON_UNKNOWN)
        snprintf(memory->advice, sizeof memory->advice, "%s",
                 restore_advise_in_outage(iteration->usher, outage_ms(iteration), &memory->advice_line_at_ms));
}

/* reconcile.c puts its etcd on hold. */
static bool has_replaced_data(const struct iteration *iteration)
{
    return set_record_replaced(&iteration->usher->record, iteration->cluster) &&
           iteration->usher->facts.wal.state == WAL_IDS;
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct restore_memory *memory = own;
    const struct set_record *record = &iteration->usher->record;
    int64_t now_ms = iteration_now_ms(iteration);
    bool is_stopping, is_superseded;

    if (iteration->usher->record_store.read == NULL)
        return;
    refresh_record(memory, iteration, now_ms);
    restore_withdraw_if_overdue(iteration->usher);
    is_stopping = iteration_stops_for_restore(iteration);
    is_superseded = set_record_has_superseded(record, iteration->usher->settings->join.slot_name,
                                              iteration->usher->state_file.nonce, iteration->cluster);
    if (is_stopping || is_superseded ? hold_etcd(iteration)
                                     : iteration->plan != PLAN_START && has_replaced_data(iteration))
        stop_etcd(memory, iteration, now_ms);
    if (memory->is_shutting_down)
        watch_shutdown(memory, iteration, now_ms);
    else if (is_in_trial(iteration) && !is_stopping && iteration_is_serving_voter(iteration))
        iteration_rerun_task_at(iteration, now_ms + RERUN_MS);
    if (is_stopping)
        follow_request(memory, iteration);
    delete_staged(memory, iteration);
    advise(memory, iteration);
}

static void report(const void *own, struct report *out)
{
    const struct restore_memory *memory = own;

    out->restore_advice = memory->advice;
}

const struct sidecar_task task_restore = {run_iteration, report, sizeof(struct restore_memory)};

/* The sidecar's part in a restore: it notices a request and stops etcd; from there the join table takes over
 * (core/join/join_restore.c). During an outage it also names the best source to restore from. */
#include "usher/join/restore.h"

#include <stdio.h>
#include <string.h>

#include "usher/core/cluster/record_restore.h"
#include "usher/disk/snapshot_file.h"
#include "usher/join/apply.h"
#include "usher/join/launcher_link.h"
#include "usher/sidecar/task.h"
#include "usher/util/text_file.h"

enum { READ_PROMPTED_MS = 900, READ_IN_OUTAGE_MS = 5000 };
enum { SIGNAL_AGAIN_MS = 5000, PROMPT_AGAIN_MS = 5000, STOPPING_ITERATION_MS = 100 };

struct memory {
    bool is_prompted; /* another agent or the restore command asked us to read the record */
    int64_t read_at_ms, signal_at_ms, prompt_at_ms, advice_line_at_ms;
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

/* A healthy member reads the record only every few minutes, and one whose etcd is down reads it in the join loop. */
static void refresh_record(struct memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    int64_t since_ms = now_ms - memory->read_at_ms;
    bool is_in_outage = iteration->plan == PLAN_START && outage_ms(iteration) >= READ_IN_OUTAGE_MS;

    memory->is_prompted |= iteration->is_prompted;
    if (iteration->asked != LEAVE_NOT_ASKED ||
        since_ms < (memory->is_prompted ? READ_PROMPTED_MS : READ_IN_OUTAGE_MS) ||
        !(memory->is_prompted || is_in_outage || set_record_is_restoring(&iteration->usher->record)))
        return;
    memory->is_prompted = false;
    (void)iteration_read_record(iteration);
    memory->read_at_ms = iteration_now_ms(iteration);
}

static void hold_etcd(const struct iteration *iteration)
{
    struct usher_error err = {0};

    if (!apply_hold(iteration->usher, PLAN_HOLD, REASON_RESTORE_STOPPING, reason_sentence(REASON_RESTORE_STOPPING),
                    &err)) {
        log_failure(LOG_LEVEL_ERROR, &err, "cannot stop etcd for the restore");
        return;
    }
    iteration_change_state(iteration, MEMBER_STATE_START_OPEN);
    iteration_report(iteration, "stop", REASON_RESTORE_STOPPING, NULL);
}

/* Stops etcd only once the plan is on hold; otherwise it would restart. */
static void stop_etcd(struct memory *memory, const struct iteration *iteration, int64_t now_ms)
{
    if (iteration->plan == PLAN_START || now_ms < memory->signal_at_ms)
        return;
    if (etcd_stop_request(iteration->usher->settings->plan_dir))
        memory->signal_at_ms = now_ms + SIGNAL_AGAIN_MS;
}

static void follow_request(struct memory *memory, const struct iteration *iteration)
{
    if (iteration->plan == PLAN_START)
        hold_etcd(iteration);
    /* The others stop once they have read that the trial has passed. */
    if (set_record_restore_phase(&iteration->usher->record) == RESTORE_PHASE_STOPPING &&
        set_record_restore_awaited(&iteration->usher->record) != NULL &&
        iteration_is_due(iteration, &memory->prompt_at_ms, PROMPT_AGAIN_MS))
        observe_prompt_agents(iteration->usher);
    if (iteration->plan == PLAN_START || iteration->usher->facts.etcd_runs_here == TRI_YES)
        iteration_again_in(iteration, STOPPING_ITERATION_MS);
}

/* The launcher has its own link to the file, which is deleted once the member serves. */
static void delete_staged(struct memory *memory, const struct iteration *iteration)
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

static void advise(struct memory *memory, const struct iteration *iteration)
{
    memory->advice[0] = '\0';
    if (iteration->asked == LEAVE_NOT_ASKED && iteration->access == REASON_UNKNOWN)
        snprintf(memory->advice, sizeof memory->advice, "%s",
                 restore_advise_in_outage(iteration->usher, outage_ms(iteration), &memory->advice_line_at_ms));
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct memory *memory = own;
    const struct set_record *record = &iteration->usher->record;
    int64_t now_ms = iteration_now_ms(iteration);
    bool is_stopping, is_superseded;

    if (iteration->usher->record_store.read == NULL)
        return;
    refresh_record(memory, iteration, now_ms);
    restore_withdraw_if_overdue(iteration->usher);
    is_stopping = set_record_restore_stops(record, iteration->usher->settings->join.slot_name);
    is_superseded = set_record_has_superseded(record, iteration->usher->settings->join.slot_name,
                                              iteration->usher->state_file.nonce, iteration->cluster);
    if (is_superseded && iteration->plan == PLAN_START)
        hold_etcd(iteration);
    if (is_stopping || is_superseded ||
        (set_record_replaced(record, iteration->cluster) && iteration->usher->facts.wal.state == WAL_IDS))
        stop_etcd(memory, iteration, now_ms);
    if (is_stopping)
        follow_request(memory, iteration);
    delete_staged(memory, iteration);
    advise(memory, iteration);
}

static void report(const void *own, struct report *out)
{
    const struct memory *memory = own;

    out->restore_advice = memory->advice;
}

const struct sidecar_task task_restore = {run_iteration, report, sizeof(struct memory)};

/* The sidecar's part in a restore: it notices a request and stops etcd; from there the join table takes over
 * (core/join/join_restore.c). During an outage it also names the best source to restore from. */
#include "usher/join/restore.h"

#include <stdio.h>
#include <string.h>

#include "usher/core/cluster/record_restore.h"
#include "usher/disk/snapshot_file.h"
#include "usher/join/apply_parts.h"
#include "usher/join/etcd_stop.h"
#include "usher/sidecar/task.h"
#include "usher/util/log.h"
#include "usher/util/text_file.h"

enum {
    READ_PROMPTED_MS = 900,
    READ_IN_OUTAGE_MS = 5000,
    SIGNAL_AGAIN_MS = 5000,
    PROMPT_AGAIN_MS = 5000,
    STOPPING_ITERATION_MS = 100
};

struct memory {
    bool is_prompted; /* another agent or the restore command asked us to read the record */
    int64_t read_at_ms, signal_at_ms, prompt_at_ms, advice_line_at_ms;
    char cleaned_id[NONCE_BYTES]; /* the request whose staged snapshot is deleted */
    char advice[RESTORE_ADVICE_BYTES];
};

static int64_t outage_ms(const struct turn *turn, int64_t now_ms)
{
    const struct usher *usher = turn->usher;

    /* A member with an empty volume accepts a response from any cluster. */
    return turn->own.has_quorum || (usher->view.live == LIVE_REACHABLE &&
                                    !cluster_id_differs(usher->view.cluster, usher->record.cluster))
               ? 0
               : now_ms - (turn->quorum_read_at_ms < 0 ? turn->started_at_ms : turn->quorum_read_at_ms);
}

/* A healthy member reads the record only every few minutes, and a member whose etcd is down reads it in the join loop.
 */
static void refresh_record(struct memory *memory, const struct turn *turn, int64_t now_ms)
{
    int64_t since_ms = now_ms - memory->read_at_ms;
    bool is_in_outage = turn->plan == PLAN_START && outage_ms(turn, now_ms) >= READ_IN_OUTAGE_MS;

    memory->is_prompted |= turn->is_prompted;
    if (turn->asked != LEAVE_NOT_ASKED || since_ms < (memory->is_prompted ? READ_PROMPTED_MS : READ_IN_OUTAGE_MS) ||
        !(memory->is_prompted || is_in_outage || set_record_is_restoring(&turn->usher->record)))
        return;
    memory->is_prompted = false;
    (void)iteration_read_record(turn);
    memory->read_at_ms = turn->usher->world->now_ms(turn->usher->world->self);
}

static void hold_etcd(const struct turn *turn)
{
    struct usher_error err = {0};

    if (!apply_hold(turn->usher, PLAN_HOLD, REASON_RESTORE_STOPPING, reason_sentence(REASON_RESTORE_STOPPING), &err)) {
        log_error("cannot stop etcd for the restore: %s", err.text);
        return;
    }
    iteration_change_state(turn, STANDING_START_OPEN);
    iteration_report(turn, "stop", REASON_RESTORE_STOPPING, "");
}

/* Stops etcd only once the plan is on hold; otherwise it would restart. */
static void stop_etcd(struct memory *memory, const struct turn *turn, int64_t now_ms)
{
    if (turn->plan == PLAN_START || now_ms < memory->signal_at_ms)
        return;
    if (etcd_stop_request(turn->usher->settings->plan_dir))
        memory->signal_at_ms = now_ms + SIGNAL_AGAIN_MS;
}

static void follow_request(struct memory *memory, const struct turn *turn, int64_t now_ms)
{
    if (turn->plan == PLAN_START)
        hold_etcd(turn);
    /* The command that made the request may have been killed before it told the others. */
    if (now_ms >= memory->prompt_at_ms && set_record_restore_awaited(&turn->usher->record) != NULL) {
        observe_prompt_agents(turn->usher);
        memory->prompt_at_ms = now_ms + PROMPT_AGAIN_MS;
    }
    if (turn->plan == PLAN_START || turn->usher->facts.etcd_lives_here == TRI_YES)
        iteration_again_in(turn, STOPPING_ITERATION_MS);
}

/* The launcher has its own link to the file, which is deleted once the member serves. */
static void delete_staged(struct memory *memory, const struct turn *turn)
{
    const struct set_record *record = &turn->usher->record;
    char path[STAGED_PATH_BYTES];

    if (record->restore.id[0] == '\0' || set_record_is_restoring(record) ||
        strcmp(memory->cleaned_id, record->restore.id) == 0)
        return;
    snapshot_file_staged_path(turn->usher->settings->data_dir, record->restore.id, path);
    if (text_file_remove(path, NULL))
        memcpy(memory->cleaned_id, record->restore.id, sizeof memory->cleaned_id);
}

static void advise(struct memory *memory, const struct turn *turn, int64_t now_ms)
{
    memory->advice[0] = '\0';
    if (turn->asked == LEAVE_NOT_ASKED && turn->access == REASON_UNKNOWN)
        snprintf(memory->advice, sizeof memory->advice, "%s",
                 restore_advise_in_outage(turn->usher, outage_ms(turn, now_ms), &memory->advice_line_at_ms));
}

static void take_turn(void *own, const struct turn *turn)
{
    struct memory *memory = own;
    const struct set_record *record = &turn->usher->record;
    int64_t now_ms = turn->usher->world->now_ms(turn->usher->world->self);
    bool is_stopping, is_superseded;

    if (turn->usher->record_store.read == NULL)
        return;
    refresh_record(memory, turn, now_ms);
    is_stopping = set_record_restore_phase(record) == RESTORE_PHASE_STOPPING;
    is_superseded = set_record_has_superseded(record, turn->usher->settings->join.slot_name, turn->usher->notes.nonce,
                                              turn->cluster);
    if (is_superseded && turn->plan == PLAN_START)
        hold_etcd(turn);
    if (is_stopping || is_superseded ||
        (set_record_replaced(record, turn->cluster) && turn->usher->facts.wal.state == WAL_IDS))
        stop_etcd(memory, turn, now_ms);
    if (is_stopping)
        follow_request(memory, turn, now_ms);
    delete_staged(memory, turn);
    advise(memory, turn, now_ms);
}

static void report(const void *own, struct report *out)
{
    const struct memory *memory = own;

    out->restore_advice = memory->advice;
}

const struct duty duty_restore = {take_turn, report, sizeof(struct memory)};

/* Keeps our StatefulSet's UID in the set record. While the record is not known to be ours, this task replaces all
 * others except the join (loop.c): it reports that, and keeps the member from leaving. */
#include "usher/cluster/record_owner.h"
#include "usher/member/entry_points.h"
#include "usher/member/join/observe.h"
#include "usher/member/messages/message.h"
#include "usher/member/tasks/task.h"

enum { RECORD_AGAIN_MS = 5000, SET_RETRY_MS = 30 * 1000, SET_AGAIN_MS = 5 * 60 * 1000 };

struct owner_memory {
    int64_t record_again_at_ms, set_again_at_ms;
    bool was_reported;
};

static void refresh_set_uid(struct owner_memory *memory, const struct iteration *iteration)
{
    bool is_new = false;

    if (iteration->usher->record.ownership.verdict != OWNERSHIP_OURS || !iteration_is_serving_voter(iteration) ||
        iteration->asked != LEAVE_NOT_ASKED || !iteration_is_due(iteration, &memory->set_again_at_ms, SET_RETRY_MS))
        return;
    if (observe_set_uid(iteration->usher, &is_new))
        memory->set_again_at_ms = iteration_now_ms(iteration) + SET_AGAIN_MS;
    if (is_new)
        iteration_update_record_at(iteration, 0);
}

static void stand_back(struct owner_memory *memory, const struct iteration *iteration)
{
    struct usher *usher = iteration->usher;
    enum reason reason = record_owner_reason(&usher->record);
    struct message message;

    message_for_owner(&usher->record, usher->settings->set_record, &usher->settings->join.peer_urls, &message);
    /* While etcd is down, the join decision reports it. */
    if (iteration->own.port_accepts == TRI_YES && record_is_withheld(&usher->record)) {
        if (!memory->was_reported)
            usher_warn(usher, reason, "ForeignRecord", &message);
        memory->was_reported = true;
        iteration_note(iteration, "refuse", reason, &message);
    }
    if (iteration->asked != LEAVE_NOT_ASKED) /* a hook must not fail because the member stays */
        iteration_answer_leave(iteration, iteration->asked == LEAVE_ASKED_ADMIN ? USHER_EXIT_REFUSED : USHER_EXIT_DONE,
                               reason, &message, false);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct owner_memory *memory = own;
    struct usher *usher = iteration->usher;

    if (!record_owner_may_act(&usher->record) && iteration->own.port_accepts == TRI_YES &&
        iteration_is_due(iteration, &memory->record_again_at_ms, RECORD_AGAIN_MS))
        observe_record(usher);
    if (!record_owner_may_act(&usher->record)) {
        stand_back(memory, iteration);
        return;
    }
    if (memory->was_reported) {
        iteration_report(iteration, "keep", REASON_ETCD_LIVES, NULL);
        iteration_update_record_at(iteration, 0);
    }
    memory->was_reported = false;
    refresh_set_uid(memory, iteration);
}

const struct sidecar_task task_owner = {run_iteration, NULL, sizeof(struct owner_memory)};

/* Warns that, without a set record, only its volume keeps a --bootstrap=once member from creating a second cluster. */
#include <string.h>

#include "usher/member/entry_points.h"
#include "usher/member/tasks/task.h"

struct clusters_memory {
    bool may_bootstrap_again;
};

/* The only voter's volume is the whole cluster, so a new bootstrap after its loss is intended. */
static bool may_bootstrap_again(const struct iteration *iteration)
{
    const struct join_settings *join = &iteration->usher->settings->join;
    const char *bootstrap_name = join->bootstrap_once_name;

    return join->bootstrap == BOOTSTRAP_ONCE &&
           (strcmp(bootstrap_name, join->slot_name) == 0 || strcmp(bootstrap_name, join->name) == 0) &&
           member_list_voter_count(&iteration->usher->view.list) > 1;
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct clusters_memory *memory = own;
    bool was_reported = memory->may_bootstrap_again;
    struct message message;

    if (iteration->usher->record_store.read != NULL || !iteration_is_listed(iteration))
        return;
    memory->may_bootstrap_again = may_bootstrap_again(iteration);
    if (!memory->may_bootstrap_again || was_reported)
        return;
    message_set_reason(&message, REASON_MAY_BOOTSTRAP_AGAIN);
    log_message(LOG_LEVEL_WARN, reason_name(REASON_MAY_BOOTSTRAP_AGAIN), &message);
}

static void report(const void *own, struct report *out)
{
    const struct clusters_memory *memory = own;
    out->may_bootstrap_again = memory->may_bootstrap_again;
}

const struct sidecar_task task_clusters = {run_iteration, report, sizeof(struct clusters_memory)};

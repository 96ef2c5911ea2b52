#include "usher/member/tasks/persist_removal.h"

#include <string.h>

#include "usher/member/entry_points.h"
#include "usher/member/tasks/task.h"

enum { CALL_MS = 1000, RETRY_MS = 5000 };

bool removal_persist(const struct world *world, const char *address)
{
    struct etcd_answer answer = {0};

    world->etcd.propose_noop(world->self, address, deadline_in_ms(CALL_MS), &answer);
    if (answer.outcome != CALL_OK)
        log_info("the last member removal may not survive a crash until etcd's next write: %s", answer.message);
    return answer.outcome == CALL_OK;
}

/* --- the task --- */
/* It covers every removal: also one by etcdctl, by an older agent, or by an agent that was killed right after it. */

struct persist_memory {
    size_t voter_count; /* as of the last member list; 0 = none was seen */
    struct member_id voters[MEMBERS_MAX];
    bool is_pending;
    int64_t retry_at_ms;
};

static void compare_voters(struct persist_memory *memory, const struct usher *usher)
{
    const struct member_list *list = &usher->view.list;

    if (memory->voter_count == 0) { /* a voter may have been removed while this sidecar was down */
        memory->voter_count = usher->state_file.voter_count;
        memcpy(memory->voters, usher->state_file.voters, sizeof memory->voters);
    }
    for (size_t i = 0; i < memory->voter_count; i++)
        memory->is_pending |= member_list_find(list, memory->voters[i]) == NULL;
    memory->voter_count = 0;
    for (size_t i = 0; i < list->count; i++)
        if (!list->members[i].is_learner)
            memory->voters[memory->voter_count++] = list->members[i].id;
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct persist_memory *memory = own;
    const struct usher *usher = iteration->usher;

    if (!iteration_has_member_list(iteration))
        return;
    compare_voters(memory, usher);
    if (!memory->is_pending || !iteration_is_serving_voter(iteration) ||
        iteration_now_ms(iteration) < memory->retry_at_ms)
        return;
    if (removal_persist(usher->world, usher->settings->local_endpoint)) {
        memory->is_pending = false;
        return;
    }
    memory->retry_at_ms = iteration_now_ms(iteration) + RETRY_MS;
    iteration_poll_again(iteration); /* the members may have changed meanwhile, and a later task may remove one */
}

const struct sidecar_task task_persist_removal = {run_iteration, NULL, sizeof(struct persist_memory)};

/* Finds the Kubernetes node of each member of our set, so that the status can name a node on which the quorum depends.
 * Nodes of other sites are left out, because two Kubernetes clusters may use the same names. */
#include <string.h>

#include "usher/maintain/entry_points.h"
#include "usher/member/survey.h"
#include "usher/member/tasks/task.h"

enum { ASK_MS = 1000, ASK_EVERY_MS = 60 * 1000 };

struct nodes_memory {
    char node[NAME_BYTES]; /* ours, which never changes */
    struct member_nodes others;
    int64_t pod_at_ms, agents_at_ms;
};

static void read_own_node(struct nodes_memory *memory, const struct usher *usher)
{
    struct pod_facts pod = {0};

    usher->world->kube.read_pod(usher->world->self, NULL, usher_deadline(usher, ASK_MS), &pod, NULL);
    if (pod.answer == API_FOUND && strcmp(pod.uid, usher->settings->pod_uid) == 0)
        memcpy(memory->node, pod.node, sizeof memory->node);
}

static void ask_agents(struct member_nodes *out, const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    struct member_query queries[MEMBERS_MAX];
    struct agent_report reports[MEMBERS_MAX] = {0};

    *out = (struct member_nodes){.read_at_ms = iteration_now_ms(iteration)};
    for (size_t i = 0; i < usher->view.list.count; i++) {
        const struct member *member = &usher->view.list.members[i];
        if (member_id_equals(member->id, iteration->id) || member->client_urls.count == 0 ||
            !set_record_has_id(&usher->record, member->id))
            continue;
        queries[out->count] = (struct member_query){
            .agent = {.member = member->id, .url = member->client_urls.url[0], .report = &reports[out->count]}};
        out->of[out->count++].id = member->id;
    }
    if (out->count > 0)
        usher->world->etcd.ask(usher->world->self, queries, out->count, usher_deadline(usher, ASK_MS));
    for (size_t i = 0; i < out->count; i++)
        memcpy(out->of[i].node, reports[i].node, sizeof out->of[i].node);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct nodes_memory *memory = own;

    if (!iteration->usher->world->has_kubernetes || !iteration_is_listed(iteration))
        return;
    if (memory->node[0] == '\0' && iteration_is_due(iteration, &memory->pod_at_ms, ASK_EVERY_MS))
        read_own_node(memory, iteration->usher);
    else if (memory->node[0] != '\0' && iteration_is_due(iteration, &memory->agents_at_ms, ASK_EVERY_MS))
        ask_agents(&memory->others, iteration);
}

static void report(const void *own, struct report *out)
{
    const struct nodes_memory *memory = own;

    memcpy(out->status.node, memory->node, sizeof out->status.node);
    out->other_nodes = &memory->others;
}

const struct sidecar_task task_nodes = {run_iteration, report, sizeof(struct nodes_memory)};

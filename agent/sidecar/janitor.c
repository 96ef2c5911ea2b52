/* The janitor (--janitor-after): the leader's sidecar removes any dead member. It requests every member's status a few
 * times in that period, and never calls the Kubernetes API. */
#include <stdio.h>

#include "dead.h"
#include "usher/core/sidecar/dead_member.h"
#include "usher/join/observe.h"
#include "usher/sidecar/task.h"

struct memory {
    struct dead_removal removal;
    struct traffic_counters ear; /* peer traffic counters from the last check */
};

static bool is_applicable(const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;

    return usher->settings->janitor_after_ms > 0 && iteration->own.answered && iteration_is_serving_voter(iteration) &&
           iteration_is_leader(iteration) && !iteration->is_stopping &&
           !iteration->standing.other_cluster_is_recorded && cluster_id_equals(usher->view.cluster, iteration->cluster);
}

/* An unresponsive member counts as down only if our etcd has also received no traffic from it since the last check. */
static void check_peer_traffic(struct memory *memory, const struct iteration *iteration, bool is_down[MEMBERS_MAX])
{
    const struct world *world = iteration->usher->world;
    const char *own = iteration->usher->settings->local_endpoint;
    const struct member_list *list = &iteration->usher->view.list;
    struct traffic_counters before = memory->ear;

    memory->ear = (struct traffic_counters){.raft_term = iteration->own.raft_term};
    for (size_t i = 0; i < list->count; i++) {
        struct member_id id = list->members[i].id;
        struct peer_metrics reading = {0};
        if (!is_down[i])
            continue;
        world->etcd.read_peer_metrics(world->self, &own, 1, id, deadline_in_ms(PEER_METRICS_READ_MS), &reading);
        is_down[i] = peer_metrics_had_no_traffic(&before, iteration->own.raft_term, id, &reading);
        peer_metrics_store(&memory->ear, id, &reading);
    }
}

static struct dead_decision check(void *own, const struct iteration *iteration, enum peer_connectivity gauge,
                                  struct member_id *out_target)
{
    struct memory *memory = own;
    struct usher *usher = iteration->usher;
    struct janitor_facts facts = {.dead = {.view = &usher->view, .gauge = gauge, .now_ms = iteration_now_ms(iteration)},
                                  .ours = iteration->id,
                                  .leader = iteration->own.leader,
                                  .min_voters = usher->settings->min_voters};
    const struct member *member;

    dead_find_down(iteration, false, facts.is_down);
    check_peer_traffic(memory, iteration, facts.is_down);
    *out_target = janitor_choose(&memory->removal.watch, &facts);
    member = member_list_find(&usher->view.list, *out_target);
    snprintf(memory->removal.name, NAME_BYTES, "%s",
             member == NULL || member->name[0] == '\0' ? "no name" : member->name);
    if (gauge == CONNECTIVITY_DISCONNECTED)
        observe_health(usher, &facts.dead.health);
    return janitor_decide(&memory->removal.watch, *out_target, &facts, usher->settings->janitor_after_ms);
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct memory *memory = own;
    const struct dead_kind kind = {
        .memory = memory,
        .is_applicable = is_applicable,
        .check = check,
        .why = "it was unreachable for longer than --janitor-after",
        .event = "DeadMemberRemoved",
        .remove = REASON_JANITOR_REMOVE,
        .after_ms = iteration->usher->settings->janitor_after_ms,
    };

    dead_run(&memory->removal, &kind, iteration);
}

const struct sidecar_task task_janitor = {run_iteration, NULL, sizeof(struct memory)};

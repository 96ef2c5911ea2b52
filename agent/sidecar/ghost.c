/* Runs on voters, and removes ghosts: members of our set that were scaled down without leaving. The members are asked
 * for their status a few times per --ghost-after. While all of them respond, the Kubernetes API is not called. */
#include <stdio.h>

#include "dead.h"
#include "usher/core/sidecar/dead_member.h"
#include "usher/join/observe.h"
#include "usher/sidecar/task.h"

enum { API_MS = 1000 };

struct memory {
    struct dead_removal removal;
    bool is_suspect;           /* there is no proof that it belongs to our set */
    struct member_id reported; /* the suspect that was already reported */
};

static bool is_applicable(const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;

    return usher->world->has_kubernetes && iteration->own.answered && iteration_is_serving_voter(iteration) &&
           !iteration->is_stopping && !iteration->standing.other_cluster_is_recorded &&
           usher->record.state == RECORD_CLUSTER && cluster_id_equals(usher->record.cluster, iteration->cluster) &&
           cluster_id_equals(usher->view.cluster, iteration->cluster);
}

/* Reads our pod, its StatefulSet, and the scaled-down pod. A failed read proves nothing. */
static struct member_id ask_api(struct memory *memory, const struct iteration *iteration, struct ghost_facts *facts)
{
    const struct world *world = iteration->usher->world;
    struct usher_error err = {0};
    struct pod_facts pod = {0};
    int64_t ordinal;
    struct member_id target;

    world->kube.read_pod(world->self, NULL, deadline_in_ms(API_MS), &facts->own_pod, &err);
    if (facts->own_pod.answer == API_FOUND && facts->own_pod.set_name[0] != '\0')
        world->kube.read_set(world->self, facts->own_pod.set_name, deadline_in_ms(API_MS), &facts->set, &err);
    if (facts->own_pod.answer == API_UNKNOWN || facts->set.answer == API_UNKNOWN) {
        log_failure(LOG_LEVEL_DEBUG, &err, "cannot check for scaled-down members in the Kubernetes API");
        return memory->removal.watch.target; /* unknown: the timer keeps running for a while, without action */
    }
    target = ghost_choose(facts, &ordinal);
    memory->is_suspect = !member_id_is_known(target);
    if (memory->is_suspect)
        target = ghost_suspect(facts, &ordinal);
    if (!member_id_is_known(target))
        return target;
    snprintf(memory->removal.name, sizeof memory->removal.name, "%.*s-%lld", NAME_BYTES - 24, facts->set.name,
             (long long)ordinal);
    world->kube.read_pod(world->self, memory->removal.name, deadline_in_ms(API_MS), &pod, &err);
    facts->pod = pod.answer;
    return target;
}

/* Warns once. This happens, for example, if the Kubernetes API was unavailable for the whole life of the member's
 * pod. */
static struct dead_decision warn_suspect(struct memory *memory, const struct iteration *iteration,
                                         struct member_id target)
{
    char hex[ID_TEXT_BYTES];
    struct message message;

    id_to_hex(target.value, hex);
    message_set(&message,
                "member %s is down, and is not removed automatically because it may belong to another StatefulSet",
                hex);
    message_seen(&message, "it is named like the scaled-down pod %.200s, but the set record does not have its ID",
                 memory->removal.name);
    message_next(&message,
                 "keep it if another site has a pod of that name, as in a migration. Otherwise run "
                 "`etcd-usher remove-member %s`",
                 hex);
    log_message(LOG_LEVEL_WARN, NULL, &message);
    usher_event(iteration->usher, true, "GhostUnproven", message.text);
    memory->reported = target;
    return dead_forget(&memory->removal.watch);
}

static struct dead_decision check(void *own, const struct iteration *iteration, enum peer_connectivity gauge,
                                  struct member_id *out_target)
{
    struct memory *memory = own;
    struct usher *usher = iteration->usher;
    struct ghost_facts facts = {.dead = {.view = &usher->view, .gauge = gauge, .now_ms = iteration_now_ms(iteration)},
                                .record = &usher->record,
                                .peer_urls = &usher->settings->join.peer_urls,
                                .ours = iteration->id,
                                .our_uid = usher->settings->pod_uid};
    struct dead_decision decision;

    *out_target =
        dead_find_down(iteration, true, facts.is_down) ? ask_api(memory, iteration, &facts) : (struct member_id){0};
    if (!member_id_is_known(*out_target))
        memory->reported = (struct member_id){0};
    if (memory->is_suspect && member_id_equals(memory->reported, *out_target))
        return dead_forget(&memory->removal.watch);
    if (gauge == CONNECTIVITY_DISCONNECTED)
        observe_health(usher, &facts.dead.health);
    decision = ghost_decide(&memory->removal.watch, *out_target, &facts, usher->settings->ghost_after_ms);
    if (!memory->is_suspect)
        return decision;
    if (decision.action == DEAD_REMOVE)
        return warn_suspect(memory, iteration, *out_target);
    decision.reason = REASON_UNKNOWN; /* the reason would announce a removal */
    return decision;
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct memory *memory = own;
    const struct dead_kind kind = {
        .memory = memory,
        .is_applicable = is_applicable,
        .needs_record = true,
        .check = check,
        .why = "it was scaled down, and its pod no longer exists",
        .event = "GhostRemoved",
        .remove = REASON_GHOST_REMOVE,
        .after_ms = iteration->usher->settings->ghost_after_ms,
        .is_urgent =
            member_id_is_known(iteration->usher->other_learner.id) && !iteration->usher->other_learner.is_started,
        .trusts_traffic_counter = true, /* its pod is gone */
    };

    dead_run(&memory->removal, &kind, iteration);
}

const struct sidecar_task task_ghost = {run_iteration, NULL, sizeof(struct memory)};

/* Detects an OrderedReady deadlock after a full outage: the controller creates the next pod only when ours is ready,
 * which needs that pod for a quorum. Calls the Kubernetes API every 5 s, only while our etcd runs without one. */
#include <stdio.h>
#include <string.h>

#include "usher/member/entry_points.h"
#include "usher/member/join/rules/join_decision.h"
#include "usher/member/restore/restore.h"
#include "usher/member/tasks/rules/health_verdict.h"
#include "usher/member/tasks/rules/member_owner.h"
#include "usher/member/tasks/task.h"
#include "usher/util/bounded_text.h"
#include "voters.h"

enum { ASK_EVERY_MS = 5000, ASK_MS = 1000, QUORUM_GRACE_MS = 5000, LIST_BYTES = 2048 };

struct peers_memory {
    bool are_not_created;
    bool are_scaled_down; /* `logged` then has the replica count that restores the quorum */
    struct voters voters;
    int64_t asked_at_ms; /* 0 = never */
    struct message logged;
};

static bool has_to_ask(const struct iteration *iteration, int64_t now_ms)
{
    const struct usher *usher = iteration->usher;

    return usher->world->has_kubernetes && usher->state_file_status == STATE_FILE_READ &&
           (usher->state_file.was_voter || usher->view.live != LIVE_REACHABLE) &&
           iteration->own.port_accepts == TRI_YES && !iteration->own.has_quorum && !iteration->is_stopping &&
           !iteration->state.was_removed && !iteration->state.has_left &&
           (iteration->quorum_read_at_ms < 0 || now_ms - iteration->quorum_read_at_ms >= QUORUM_GRACE_MS);
}

/* Counts the voters in the set record that have no pod. Reads pods only while the controller has some to create. */
static size_t count_voters_without_pod(const struct voters *voters, const struct iteration *iteration,
                                       const struct stateful_set_facts *set)
{
    const struct usher *usher = iteration->usher;
    struct deadline deadline = deadline_in_ms(ASK_MS);
    size_t missing = 0;

    for (size_t i = 0; set->created < set->replicas && i < voters->count; i++)
        for (size_t k = 0; k < usher->record.slot_count; k++) {
            struct pod_facts pod;
            if (!member_id_equals(usher->record.slots[k].id, voters->ids[i]) ||
                member_id_equals(voters->ids[i], iteration->id) || deadline_left_ms(deadline) == 0)
                continue;
            usher->world->kube.read_pod(usher->world->self, usher->record.slots[k].name, deadline, &pod, NULL);
            missing += pod.answer == API_NOT_FOUND ? 1 : 0;
        }
    return missing;
}

/* "etcd-1", "etcd-1 and etcd-2", "etcd-1, etcd-2 and etcd-3" */
static void list_pods(const struct missing_voters *missing, const char *set_name, char out[LIST_BYTES])
{
    for (size_t i = 0; i < missing->count; i++)
        text_append(out, LIST_BYTES, i + 1 == missing->count ? " and " : ", ", "%.60s-%lld", set_name,
                    (long long)missing->ordinals[i]);
}

static void report_pods_wait(const struct iteration *iteration)
{
    struct message message;

    message_set_reason(&message, REASON_PODS_WAIT_FOR_US);
    iteration_report(iteration, "wait", REASON_PODS_WAIT_FOR_US, &message);
}

/* Logs each message once per outage. */
static void log_once(struct peers_memory *memory, const struct iteration *iteration, enum log_level level,
                     enum reason reason, const struct message *message)
{
    iteration_note(iteration, "wait", reason, message);
    if (strcmp(memory->logged.text, message->text) != 0)
        log_message(level, reason_name(reason), message);
    memory->logged = *message;
}

/* Reports a permanently lost quorum: our data is intact, but too many other voters have lost theirs. */
static bool report_lost_quorum(struct peers_memory *memory, const struct iteration *iteration)
{
    struct message message;
    const char *advice;
    size_t lost;

    if (memory->voters.may_be_more ||
        !quorum_is_lost(&iteration->usher->record, NULL, memory->voters.ids, memory->voters.count, &lost))
        return false;
    advice = restore_advice(iteration->usher);
    message_set(&message, "the quorum is permanently lost: %zu of %zu voters restarted with empty volumes", lost,
                memory->voters.count);
    message_next(&message, "%s", advice[0] != '\0' ? advice : reason_remedy(REASON_QUORUM_LOST));
    log_once(memory, iteration, LOG_LEVEL_ERROR, REASON_QUORUM_LOST, &message);
    return true;
}

static void report_scaled_down_voters(struct peers_memory *memory, const struct iteration *iteration,
                                      const struct stateful_set_facts *set)
{
    const struct usher *usher = iteration->usher;
    const struct member_owners owners = {.record = &usher->record,
                                         .set = set,
                                         .peer_urls = &usher->settings->join.peer_urls,
                                         .view = &usher->view,
                                         .cluster = iteration->cluster};
    const struct voters *voters = &memory->voters;
    struct missing_voters missing;
    char pods[LIST_BYTES] = "", start[64] = "";
    struct message message;

    memory->are_scaled_down = false;
    iteration_read_record(iteration); /* it shows which pods restarted with an empty volume */
    if (report_lost_quorum(memory, iteration))
        return;
    if (!member_owner_find_missing(&owners, voters->ids, voters->peer_urls, voters->count, &missing)) {
        /* If are_not_created is set, we report ready and the controller creates the pods. */
        if (!memory->are_not_created && stateful_set_waits_for_us(set))
            report_pods_wait(iteration);
        return;
    }
    list_pods(&missing, set->name, pods);
    if (missing.start != set->start)
        snprintf(start, sizeof start, " with ordinals.start %lld", (long long)missing.start);
    message_set(&message, "no quorum: the StatefulSet was scaled down, but the removed pods are still voters");
    message_next(&message, "scale the StatefulSet to at least %lld%s: the volume%s of %s hold%s the missing voter%s%s",
                 (long long)missing.replicas, start, missing.count == 1 ? "" : "s", pods, missing.count == 1 ? "s" : "",
                 missing.count == 1 ? "" : "s",
                 missing.is_guess ? " (matched by name only: first check that no other site has a pod of that name)"
                                  : "");
    log_once(memory, iteration, LOG_LEVEL_WARN, REASON_SEATS_MISSING, &message);
    memory->are_scaled_down = true;
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct peers_memory *memory = own;
    const struct usher *usher = iteration->usher;
    const struct world *world = usher->world;
    int64_t now_ms = iteration_now_ms(iteration);
    struct stateful_set_facts set = {.replicas = -1, .created = -1};
    struct pod_facts pod;
    bool were_missing = memory->are_not_created;

    if (!has_to_ask(iteration, now_ms)) {
        memory->are_not_created = memory->are_scaled_down = false;
        message_clear(&memory->logged);
        return;
    }
    if (memory->asked_at_ms != 0 && now_ms - memory->asked_at_ms < ASK_EVERY_MS)
        return;
    world->kube.read_pod(world->self, NULL, deadline_in_ms(ASK_MS), &pod, NULL);
    if (pod.answer == API_FOUND && pod.set_name[0] != '\0')
        world->kube.read_set(world->self, pod.set_name, deadline_in_ms(ASK_MS), &set, NULL);
    memory->asked_at_ms = iteration_now_ms(iteration);
    voters_read(iteration, &memory->voters);
    memory->are_not_created = usher->state_file.was_voter &&
                              health_peers_are_not_created(&set, pod.set_uid, memory->voters.count,
                                                           count_voters_without_pod(&memory->voters, iteration, &set));
    if (memory->are_not_created && !were_missing)
        iteration_report(iteration, "serve", REASON_PEERS_NOT_CREATED, NULL);
    /* Reporting ready does not help if voters were scaled down: the controller will not create their pods. */
    report_scaled_down_voters(memory, iteration, &set);
}

static void report(const void *own, struct report *out)
{
    const struct peers_memory *memory = own;

    out->peers_are_not_created = memory->are_not_created;
    out->peers_asked_at_ms = memory->asked_at_ms == 0 ? -1 : memory->asked_at_ms;
    out->scale_down_warning = memory->are_scaled_down ? &memory->logged : NULL;
}

const struct sidecar_task task_peers = {run_iteration, report, sizeof(struct peers_memory)};

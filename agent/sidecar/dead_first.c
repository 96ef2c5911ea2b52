/* Before our member leaves, removes a dead peer that should have left with it. Otherwise the quorum rule would block
 * our leave until the pod is killed anyway, or a terminating StatefulSet would leave a dead member to the remaining
 * sites. */
#include <stdio.h>

#include "leave.h"
#include "usher/core/sidecar/leave_decision.h"
#include "usher/join/apply.h"
#include "usher/join/observe.h"
#include "usher/sidecar/task.h"

enum { API_MS = 1000, POD_AGAIN_MS = 1000, OPTIONAL_WAIT_MS = 10 * 1000 };

/* Reads the peer metrics once per call, two seconds apart. The gauge can leak, so only the second read may report
 * "connected". */
static enum peer_connectivity read_connectivity(struct leaving *leaving, const struct iteration *iteration,
                                                struct member_id dead)
{
    const struct usher *usher = iteration->usher;
    struct connectivity_watch *watch = &leaving->gauge;
    bool is_second = peer_connectivity_is_second(watch, dead, iteration_now_ms(iteration));
    enum peer_connectivity verdict =
        connectivity_watch_read(watch, usher->world, &usher->view, dead, deadline_in_ms(PEER_METRICS_READ_MS));

    return verdict == CONNECTIVITY_CONNECTED && !is_second ? CONNECTIVITY_UNKNOWN : verdict;
}

static void remove_dead(const struct iteration *iteration, struct member_id dead, const char *pod_name)
{
    struct usher *usher = iteration->usher;
    const char *address = usher_some_voter(usher, dead);
    struct etcd_answer answer = {0};
    char hex[ID_TEXT_BYTES];
    struct message message;

    if (address == NULL)
        return;
    iteration_report(iteration, "remove", REASON_LEAVE_DEAD_FIRST, NULL);
    id_to_hex(dead.value, hex);
    usher->world->etcd.remove(usher->world->self, address, dead, deadline_in_ms(WRITE_CALL_MS), &answer);
    if (answer.outcome != CALL_OK) {
        log_line(LOG_LEVEL_INFO, reason_name(REASON_LEAVE_DEAD_FIRST), "removing member %s (%.200s) failed: %s", hex,
                 pod_name, answer.message);
        return;
    }
    usher->counters.removals++;
    message_set(&message, "member %s (%.200s) was removed: %s", hex, pod_name,
                reason_sentence(REASON_LEAVE_DEAD_FIRST));
    usher_warn(usher, REASON_LEAVE_DEAD_FIRST, "GhostRemoved", message.text);
}

/* A member that could leave without this removal waits for it only briefly. */
static bool has_time(const struct leaving *leaving, const struct iteration *iteration)
{
    return leaving->last.action == LEAVE_WAIT ||
           iteration_now_ms(iteration) - iteration->leaving_since_ms < OPTIONAL_WAIT_MS;
}

/* Caches the pod, because the loop runs 20 times a second during a leave. The cached answer stays valid while the
 * Kubernetes API fails. */
static const struct pod_facts *read_pod_of(struct leaving *leaving, const struct iteration *iteration,
                                           struct member_id dead, const char *pod_name)
{
    const struct world *world = iteration->usher->world;
    struct dead_pod *known = &leaving->dead;
    struct pod_facts pod;

    if (!member_id_equals(known->member, dead))
        *known = (struct dead_pod){.member = dead};
    if (iteration_now_ms(iteration) < known->again_at_ms)
        return &known->pod;
    world->kube.read_pod(world->self, pod_name, deadline_in_ms(API_MS), &pod, NULL);
    known->again_at_ms = iteration_now_ms(iteration) + POD_AGAIN_MS;
    if (pod.answer != API_UNKNOWN)
        known->pod = pod;
    return &known->pod;
}

void leaving_remove_dead_first(struct leaving *leaving, const struct iteration *iteration,
                               const struct leave_facts *facts)
{
    const struct world *world = iteration->usher->world;
    int64_t ordinal;
    struct member_id dead = leave_choose_dead(facts, &leaving->last, &ordinal);
    const struct pod_facts *pod;
    char pod_name[NAME_BYTES + 24];
    struct leave_decision decision;

    if (!member_id_is_known(dead) || !world->has_kubernetes || !has_time(leaving, iteration))
        return;
    snprintf(pod_name, sizeof pod_name, "%s-%lld", leaving->set.name, (long long)ordinal);
    pod = read_pod_of(leaving, iteration, dead, pod_name);
    decision = leave_decide_dead(facts, dead, pod, CONNECTIVITY_UNKNOWN);
    if (decision.action == LEAVE_WAIT)
        decision = leave_decide_dead(facts, dead, pod, read_connectivity(leaving, iteration, dead));
    if (decision.action == LEAVE_ACTION_UNKNOWN)
        return;
    leaving->last = decision;
    if (decision.action == LEAVE_REMOVE_DEAD)
        remove_dead(iteration, dead, pod_name);
}

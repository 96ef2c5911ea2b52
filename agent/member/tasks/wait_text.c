/* Explains why a restart is held, or a leave waits. Nothing here affects a decision. */
#include <inttypes.h>
#include <stdio.h>

#include "leave.h"
#include "usher/cluster/member_health.h"
#include "usher/member/tasks/task.h"

enum { PROBE_MS = 300, PODS_MS = 700, JOINERS_MAX = 3, POD_NAME_BYTES = NAME_BYTES + 24 };

static const char *peer_url_of(const struct member *member)
{
    return member->peer_urls.count > 0 ? member->peer_urls.url[0] : "";
}

/* `wanted` and `out` are indexed like the member list. */
static void probe_peer_urls(const struct iteration *iteration, const struct member_list *list,
                            const bool wanted[MEMBERS_MAX], enum reach out[MEMBERS_MAX])
{
    const struct world *world = iteration->usher->world;
    enum reach results[MEMBERS_MAX] = {REACH_UNKNOWN};
    const char *urls[MEMBERS_MAX];
    size_t indexes[MEMBERS_MAX] = {0}, count = 0;

    for (size_t i = 0; i < list->count; i++)
        if (wanted[i] && list->members[i].peer_urls.count > 0) {
            indexes[count] = i;
            urls[count++] = peer_url_of(&list->members[i]);
        }
    if (count > 0)
        world->network.probe(world->self, urls, count, deadline_in_ms(PROBE_MS), results);
    for (size_t i = 0; i < count; i++)
        out[indexes[i]] = results[i];
}

static const char *network_cause(enum reach reach)
{
    switch (reach) {
    case REACH_NO_NAME: return "has no DNS record for";
    case REACH_REFUSED: return "refuses connections at";
    case REACH_TIMEOUT: return "does not answer (host down, network cut, or outdated DNS record) at";
    case REACH_ACCEPTS: return "is not healthy, although it accepts connections at";
    case REACH_UNKNOWN: break;
    }
    return "is not healthy at";
}

/* A member that is waited for. */
struct awaited {
    const struct member *member;
    bool is_healthy, is_stopping, is_leaving, has_no_pod, pod_is_unread;
    enum reach reach;
    const struct pod_facts *pod; /* as last found; NULL = never */
};

/* NULL if only the network can explain the wait. */
static const char *pod_cause(const struct awaited *awaited)
{
    if (awaited->has_no_pod)
        return "has no pod";
    if (awaited->pod != NULL && awaited->pod->is_unscheduled)
        return "has a Pending pod without a node";
    if (awaited->member->is_learner)
        return "is still a learner";
    if (!awaited->is_healthy)
        return NULL;
    if (awaited->is_stopping)
        return "still votes, but refuses connections to its client port, as a stopping etcd does";
    if (awaited->is_leaving)
        return "was scaled down, and has not left the cluster yet";
    return awaited->pod_is_unread ? "may be terminating too: the Kubernetes API does not report on its pod"
                                  : "is terminating too";
}

static void add_node(struct message *message, const char *name, const struct pod_facts *pod, bool is_gone)
{
    if (pod == NULL || pod->node[0] == '\0')
        return;
    message_seen(message, " (pod %.100s %son node %.100s", name, is_gone ? "was " : "", pod->node);
    if (!is_gone && pod->waiting_reason[0] != '\0')
        message_seen(message, ": %s", pod->waiting_reason);
    message_seen(message, ")");
}

static void add_awaited(struct message *message, const struct iteration *iteration, const struct awaited *awaited)
{
    const char *name = usher_name_of(iteration->usher, awaited->member), *cause = pod_cause(awaited);

    message_seen(message, "waiting for %.100s (%" PRIx64 "), which ", name, awaited->member->id.value);
    if (cause != NULL)
        message_seen(message, "%s", cause);
    else
        message_seen(message, "%s %.200s", network_cause(awaited->reach), peer_url_of(awaited->member));
    add_node(message, name, awaited->pod, awaited->has_no_pod);
    message_seen(message, "; ");
}

static void add_tolerance(struct message *message, const struct member_list *list, const struct quorum_health *health)
{
    size_t voters = member_list_voter_count(list), quorum = quorum_size(voters);
    size_t healthy = quorum_healthy_voters(list, health, (struct member_id){0});

    message_seen(message, "%zu of %zu voters are healthy, and %zu may fail", healthy, voters,
                 healthy > quorum ? healthy - quorum : 0);
}

static void add_remedy(struct message *message, enum reason reason)
{
    if (reason_has_remedy(reason))
        message_next(message, "%s", reason_remedy(reason));
}

/* --- a restart --- */
static void add_held_for(struct message *message, const struct iteration *iteration, const struct restart_hold *hold,
                         const struct restart_facts *facts)
{
    const struct member_list *list = &facts->leave->cluster.view->list;
    enum reach reach[MEMBERS_MAX] = {REACH_UNKNOWN};
    bool is_down[MEMBERS_MAX] = {false};

    for (size_t i = 0; i < list->count; i++)
        is_down[i] = restart_waits_for(facts, i) && !facts->health.is_healthy[i] && !list->members[i].is_learner;
    probe_peer_urls(iteration, list, is_down, reach);
    for (size_t i = 0; i < list->count; i++) {
        const struct known_pod *known = other_pods_find(&hold->others, list->members[i].id);
        if (restart_waits_for(facts, i))
            add_awaited(
                message, iteration,
                &(struct awaited){.member = &list->members[i],
                                  .is_healthy = facts->health.is_healthy[i],
                                  .is_stopping = member_is_stopping(facts->leave->cluster.view, &list->members[i]),
                                  .is_leaving = restart_member_is_leaving(facts, i),
                                  .has_no_pod = facts->others[i].answer == API_NOT_FOUND,
                                  .pod_is_unread = facts->others[i].is_unread && !facts->others[i].is_terminating,
                                  .reach = reach[i],
                                  .pod = known != NULL ? &known->facts : NULL});
    }
    if (restart_awaits_replacement(facts))
        message_seen(message, "the third voter was removed, and a new pod has %d s to join in its place; ",
                     RESTART_REPLACEMENT_MS / 1000);
}

void restart_describe(const struct iteration *iteration, const struct restart_hold *hold,
                      const struct restart_facts *facts, const struct restart_decision *decision,
                      struct message *message)
{
    message_set(message, "%s", reason_sentence(decision->reason));
    if (decision->voters > 0) {
        const struct quorum_health health = member_health_without_stopping(facts->leave->cluster.view, &facts->health);
        add_held_for(message, iteration, hold, facts);
        add_tolerance(message, &facts->leave->cluster.view->list, &health);
        message_seen(message, "; without this member %zu would remain, and %zu are needed", decision->left,
                     quorum_size(decision->voters));
    }
    if (decision->reason == REASON_PEER_CERTIFICATE_UNTRUSTED)
        message_prepend(message, "delaying this restart: ");
    add_remedy(message, decision->reason);
}

/* --- a leave --- */
static struct pod_facts read_pod(const struct iteration *iteration, const char *name, struct deadline deadline)
{
    const struct world *world = iteration->usher->world;
    struct pod_facts pod = {0};

    if (world->has_kubernetes && deadline_left_ms(deadline) > 0)
        world->kube.read_pod(world->self, name, deadline, &pod, NULL);
    return pod;
}

static void add_members(struct message *message, const struct iteration *iteration, const struct member_list *list,
                        const bool wanted[MEMBERS_MAX])
{
    enum reach reach[MEMBERS_MAX] = {REACH_UNKNOWN};
    struct deadline deadline;

    probe_peer_urls(iteration, list, wanted, reach);
    deadline = deadline_in_ms(PODS_MS);
    for (size_t i = 0; i < list->count; i++) {
        const struct record_slot *slot = set_record_find(&iteration->usher->record, list->members[i].id);
        struct pod_facts pod = {0};
        if (!wanted[i])
            continue;
        if (slot != NULL)
            pod = read_pod(iteration, slot->name, deadline);
        add_awaited(message, iteration,
                    &(struct awaited){.member = &list->members[i],
                                      .has_no_pod = pod.answer == API_NOT_FOUND,
                                      .reach = reach[i],
                                      .pod = &pod});
    }
}

/* A missing voter named like a scaled-down pod, which would be removed automatically if the set record had its ID. */
static const struct member *find_unproven(const struct cluster_facts *cluster)
{
    const struct member_owners owners = cluster_member_owners(cluster);

    for (size_t i = 0; i < cluster->view->list.count; i++) {
        const struct member *member = &cluster->view->list.members[i];
        if (!member->is_learner && !cluster->health.is_healthy[i] && !set_record_has_id(cluster->record, member->id) &&
            !member_owner_is_scaled_down(&owners, member, NULL) &&
            stateful_set_excludes(cluster->set, stateful_set_ordinal(cluster->set->name, member->name)) == TRI_YES)
            return member;
    }
    return NULL;
}

static void add_missing_voters(struct message *message, const struct iteration *iteration,
                               const struct leave_facts *facts, enum reason reason)
{
    const struct member_list *list = &facts->cluster.view->list;
    const struct member *unproven = find_unproven(&facts->cluster);
    const struct quorum_health health = cluster_lasting_health(&facts->cluster);
    bool is_down[MEMBERS_MAX] = {false};
    char hex[ID_TEXT_BYTES];

    for (size_t i = 0; i < list->count; i++)
        is_down[i] = !list->members[i].is_learner && !health.is_healthy[i];
    add_members(message, iteration, list, is_down);
    add_tolerance(message, list, &health);
    if (unproven == NULL) {
        add_remedy(message, reason);
        return;
    }
    id_to_hex(unproven->id.value, hex);
    message_next(
        message,
        "member %s is not in the set record, so it is not removed automatically. If it belongs to another site, start "
        "it. If it was this StatefulSet's pod %.100s, run `etcd-usher remove-member %s`",
        hex, unproven->name, hex);
}

/* There is no member list, so the endpoints that were asked stand in for it. */
static void add_endpoints(struct message *message, const struct iteration *iteration, const struct cluster_view *view)
{
    const struct state_file *state_file = &iteration->usher->state_file;
    const char *before = "";

    for (size_t i = 0; i < view->endpoint_count; i++) {
        if (view->endpoints[i].problem[0] == '\0')
            continue;
        message_seen(message, "%s%.200s: %.100s", before, view->endpoints[i].address, view->endpoints[i].problem);
        before = "; ";
    }
    if (state_file->voter_count > 0)
        message_seen(message, "%s%zu of the %zu last known voters are needed", before,
                     quorum_size(state_file->voter_count), state_file->voter_count);
    add_remedy(message, view->access != REASON_UNKNOWN ? view->access : REASON_LEAVE_NO_QUORUM);
}

/* The first pods that our StatefulSet wants, other than ours. */
static void add_wanted_pods(struct message *message, const struct iteration *iteration, const struct leave_facts *facts)
{
    const struct stateful_set_facts *set = facts->cluster.set;
    struct deadline deadline = deadline_in_ms(PODS_MS);

    for (int64_t i = 0; stateful_set_wants_others(set, facts->ordinal) && i < set->replicas && i < JOINERS_MAX; i++) {
        char name[POD_NAME_BYTES];
        struct pod_facts pod;
        if (set->start + i == facts->ordinal)
            continue;
        snprintf(name, sizeof name, "%s-%lld", set->name, (long long)set->start + i);
        pod = read_pod(iteration, name, deadline);
        message_seen(message, "waiting for %.100s, which %s", name,
                     pod.answer == API_NOT_FOUND ? "has no pod"
                     : pod.is_unscheduled        ? "has a Pending pod without a node"
                                                 : "has not joined yet");
        add_node(message, name, &pod, false);
        message_seen(message, "; ");
    }
}

static void add_joiners(struct message *message, const struct iteration *iteration, const struct leave_facts *facts)
{
    const struct member_list *list = &facts->cluster.view->list;
    bool is_learner[MEMBERS_MAX] = {false};

    for (size_t i = 0; i < list->count; i++)
        is_learner[i] = list->members[i].is_learner;
    if (member_list_learner_count(list) > 0) {
        add_members(message, iteration, list, is_learner);
    } else {
        add_wanted_pods(message, iteration, facts);
        if (facts->has_other_sites)
            message_seen(message, "no pod of another site has joined yet; ");
    }
    message_seen(message, "this is the only voter, and 0 may fail");
    add_remedy(message, REASON_LEAVE_LAST_VOTER);
}

void leave_describe(const struct iteration *iteration, const struct leaving *leaving, const struct leave_facts *facts,
                    struct message *message)
{
    enum reason reason = leaving->last.reason;

    message_set(message, "%s", reason_sentence(reason));
    if (reason == REASON_LEAVE_QUORUM || reason == REASON_LEAVE_DEAD_FIRST)
        add_missing_voters(message, iteration, facts, reason);
    else if (reason == REASON_LEAVE_NO_QUORUM)
        add_endpoints(message, iteration, facts->cluster.view);
    else if (reason == REASON_LEAVE_LAST_VOTER)
        add_joiners(message, iteration, facts);
    else if (reason == REASON_LEAVE_UNPROVEN && leaving->api_problem.text[0] != '\0')
        message_seen(message, "%.600s", leaving->api_problem.text);
    else if (reason == REASON_LEAVE_UNPROVEN && facts->proof == PROOF_PAUSED)
        message_seen(message, "the set record does not list the members of all pods of this StatefulSet");
    else
        add_remedy(message, reason);
}

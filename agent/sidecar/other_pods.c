/* What a restart hold knows about the pods of the other members. Two pods that terminate at once see each other's etcd
 * as healthy, and a member that is down may have no pod. The Kubernetes API reports on the pods of our set record; the
 * others report on themselves in /status. */
#include <string.h>

#include "grace.h"
#include "leave.h"

enum { POD_MS = 2000, POD_LEAST_MS = 200, ITERATION_BUDGET_MS = 1000, AGENTS_MS = 1000 };

const struct known_pod *other_pods_find(const struct other_pods *others, struct member_id member)
{
    for (size_t i = 0; i < MEMBERS_MAX; i++)
        if (member_id_equals(others->known[i].member, member))
            return &others->known[i];
    return NULL;
}

/* Finds or adds the entry. NULL: the table is full. */
static struct known_pod *entry_of(struct other_pods *others, struct member_id member)
{
    for (size_t i = 0; i < MEMBERS_MAX; i++) {
        struct known_pod *known = &others->known[i];
        if (!member_id_is_known(known->member))
            known->member = member;
        if (member_id_equals(known->member, member))
            return known;
    }
    return NULL;
}

static bool is_unrecorded(const struct iteration *iteration, const struct member *member)
{
    return !member_id_equals(member->id, iteration->id) &&
           set_record_find(&iteration->usher->record, member->id) == NULL;
}

bool other_pods_include_other_sites(const struct iteration *iteration, const struct member_list *list)
{
    for (size_t i = 0; i < list->count; i++)
        if (is_unrecorded(iteration, &list->members[i]))
            return true;
    return false;
}

/* A failed read keeps the previous result. One that is forbidden will not succeed later, so it is not waited for. */
static void read_pod(struct known_pod *known, const struct pod_facts *ours, const struct iteration *iteration,
                     const char *name)
{
    const struct world *world = iteration->usher->world;
    struct pod_facts pod = {0};
    int64_t ordinal = stateful_set_ordinal(ours->set_name, name);

    world->kube.read_pod(world->self, name, grace_call_deadline(iteration, POD_LEAST_MS, POD_MS), &pod, NULL);
    if (pod.answer == API_UNKNOWN) {
        known->pod.is_unread = !pod.is_forbidden;
        known->pod.ordinal = ordinal;
        return;
    }
    if (pod.answer == API_NOT_FOUND && known->pod.answer != API_NOT_FOUND)
        known->gone_since_ms = iteration_now_ms(iteration);
    known->pod = (struct other_pod){
        .answer = pod.answer, .is_ending = pod.answer == API_FOUND && pod.is_deleted, .ordinal = ordinal};
    if (pod.answer != API_FOUND)
        return;
    known->facts = pod;
    if (ordinal < 0) /* another StatefulSet shares the set record */
        known->pod.set_order = strcmp(pod.set_uid, ours->set_uid);
}

/* If an agent does not respond, its previous report is kept. */
static void ask_agents(struct other_pods *others, const struct pod_facts *ours, const struct iteration *iteration,
                       const struct member_list *list)
{
    const struct world *world = iteration->usher->world;
    struct termination_report reports[MEMBERS_MAX];

    if (!other_pods_include_other_sites(iteration, list))
        return;
    world->agents.read_terminations(world->self, list, deadline_in_ms(AGENTS_MS), reports);
    for (size_t i = 0; i < list->count; i++) {
        struct known_pod *known = reports[i].was_heard && is_unrecorded(iteration, &list->members[i])
                                      ? entry_of(others, list->members[i].id)
                                      : NULL;
        if (known != NULL)
            known->pod = (struct other_pod){.answer = API_FOUND,
                                            .is_ending = reports[i].end.is_ending,
                                            .set_order = strcmp(reports[i].end.set_uid, ours->set_uid),
                                            .ordinal = reports[i].end.ordinal};
    }
}

bool other_pods_read(struct other_pods *others, const struct leaving *leaving, const struct iteration *iteration,
                     const struct leave_facts *facts)
{
    const struct member_list *list = &facts->cluster.view->list;
    int64_t began_ms = iteration_now_ms(iteration);

    if (!iteration->usher->world->has_kubernetes || facts->pod_is_deleted != TRI_YES)
        return true;
    if (began_ms < others->again_at_ms)
        return false;
    for (; others->next < list->count; others->next++) {
        struct member_id id = list->members[others->next].id;
        const struct record_slot *slot = set_record_find(&iteration->usher->record, id);
        struct known_pod *known = slot == NULL || member_id_equals(id, iteration->id) ? NULL : entry_of(others, id);
        if (known == NULL)
            continue;
        if (iteration_now_ms(iteration) - began_ms >= ITERATION_BUDGET_MS)
            return false;
        read_pod(known, &leaving->pod, iteration, slot->name);
    }
    ask_agents(others, &leaving->pod, iteration, list);
    others->next = 0;
    others->again_at_ms = began_ms + OTHER_PODS_AGAIN_MS;
    return true;
}

void other_pods_fill(struct other_pods *others, const struct iteration *iteration, struct restart_facts *facts)
{
    const struct member_list *list = &facts->leave->cluster.view->list;
    /* The health is as old as this iteration's linearizable read, which may be seconds ago if the API server is
     * slow. */
    int64_t observed_at_ms = iteration->list_read_at_ms > iteration->quorum_read_at_ms ? iteration->list_read_at_ms
                                                                                       : iteration->quorum_read_at_ms;
    bool is_any_ending = false;

    for (size_t i = 0; i < list->count; i++) {
        const struct known_pod *known = other_pods_find(others, list->members[i].id);
        if (known == NULL)
            continue;
        facts->others[i] = known->pod;
        facts->others[i].gone_for_ms =
            known->pod.answer == API_NOT_FOUND ? iteration_now_ms(iteration) - known->gone_since_ms : 0;
        is_any_ending |= (known->pod.is_ending || known->pod.is_unread) && facts->health.is_healthy[i];
    }
    if (!is_any_ending)
        others->end_since_ms = -1;
    else if (others->end_since_ms < 0)
        others->end_since_ms = iteration_now_ms(iteration);
    facts->others_end_for_ms = is_any_ending ? observed_at_ms - others->end_since_ms : 0;
}

#include "observe_needs.h"

#include <string.h>

#include "usher/member/join/observe.h"
#include "usher/member/join/plan.h"

static void observe_stateful_set(struct usher *usher)
{
    struct join_facts *facts = &usher->facts;
    const struct world *world = usher->world;
    struct pod_facts pod;

    if (usher->observed.set_is_cached)
        return;
    world->kube.read_pod(world->self, NULL, deadline_in_ms(API_READ_MS), &pod, NULL);
    if (pod.answer == API_FOUND && pod.set_name[0] != '\0')
        world->kube.read_set(world->self, pod.set_name, deadline_in_ms(API_READ_MS), &facts->set, NULL);
    else if (pod.answer == API_FOUND)
        facts->set.answer = API_NOT_FOUND; /* a pod without a StatefulSet */
    facts->set_was_ready |= facts->set.answer == API_FOUND && facts->set.ready > 0;
}

static void observe_before_voter_add(struct usher *usher)
{
    if (usher->facts.has_api)
        observe_stateful_set(usher);
    observe_sync(usher);
}

static void observe_local_list(struct usher *usher)
{
    const struct world *world = usher->world;
    struct cluster_view *view = &usher->view;
    struct deadline deadline = deadline_in_ms(HEALTH_POLL_MS);

    for (size_t i = 0; i < view->endpoint_count && !usher->facts.has_own_list; i++)
        if (view->endpoints[i].state == ENDPOINT_NO_QUORUM && member_id_is_known(view->endpoints[i].member))
            usher->facts.has_own_list =
                world->etcd.read_local_members(world->self, view->endpoints[i].address, deadline, &view->cluster,
                                               &view->list_from, &view->list) &&
                !cluster_id_differs(view->cluster, join_wanted_cluster(&usher->facts));
    if (usher->facts.has_own_list)
        observe_here(usher);
}

/* The member list is final here, so what was known about its members expires. */
static void observe_versions(struct usher *usher)
{
    observe_member_versions(usher);
    usher_watch_learner(usher, usher->facts.wal.member);
    usher->facts.our_connectivity = usher->facts.learner_connectivity = CONNECTIVITY_UNKNOWN;
    usher->facts.our_id_has_traffic = false;
}

static enum peer_connectivity read_connectivity(struct usher *usher, struct member_id id)
{
    return connectivity_watch_read(&usher->observed.connectivity, usher->world, &usher->view, id,
                                   deadline_in_ms(PEER_METRICS_READ_MS));
}

static void observe_our_connectivity(struct usher *usher)
{
    struct member_id id = our_entry_find(&usher->facts).member->id;

    usher->facts.our_connectivity = read_connectivity(usher, id);
    usher->facts.our_id_has_traffic = peer_connectivity_has_traffic(&usher->observed.connectivity, id);
}

static void observe_times(struct usher *usher)
{
    struct join_facts *facts = &usher->facts;
    int64_t now_ms = world_now_ms(usher->world);

    facts->record_unread_ms =
        usher->observed.record_unread_since_ms < 0 ? 0 : now_ms - usher->observed.record_unread_since_ms;
    facts->polled_for_ms = usher->progress.observing_since_ms < 0 ? 0 : now_ms - usher->progress.observing_since_ms;
    facts->learners_refused =
        now_ms - usher->applied.learners_refused_at_ms < REFUSAL_KEPT_MS ? usher->applied.learners_refused : 0;
    facts->since_our_removal_ms = usher->applied.our_removal_at_ms < 0 ? -1 : now_ms - usher->applied.our_removal_at_ms;
    facts->learner_gone_ms = usher_learner_gone_ms(usher);
}

/* Only the operator can know that a proxy forwards the peers' traffic for every member. */
static bool ignores_proxy(const struct settings *settings)
{
    char list[sizeof settings->ignored_checks], *rest = list;

    memcpy(list, settings->ignored_checks, sizeof list);
    while (rest != NULL)
        if (strcmp(strsep(&rest, ","), reason_name(REASON_PEER_URL_PROXIED)) == 0)
            return true;
    return false;
}

static void read_fact(struct usher *usher, const struct join_need *need)
{
    struct join_facts *facts = &usher->facts;

    switch (need->fact) {
    case JOIN_FACT_STATEFUL_SET: observe_stateful_set(usher); break;
    case JOIN_FACT_LOCAL_LIST: observe_local_list(usher); break;
    case JOIN_FACT_VERSIONS: observe_versions(usher); break;
    case JOIN_FACT_OUR_CONNECTIVITY: observe_our_connectivity(usher); break;
    case JOIN_FACT_TIMES: observe_times(usher); break;
    case JOIN_FACT_LEARNER_CONNECTIVITY:
        facts->learner_connectivity = read_connectivity(usher, usher->other_learner.id);
        break;
    case JOIN_FACT_CANDIDACY: observe_candidacy(usher); break;
    case JOIN_FACT_OTHER_AGENTS: observe_other_agents(usher); break;
    case JOIN_FACT_LOST_REVISION: observe_lost_revision(usher); break;
    case JOIN_FACT_PLAN: facts->plan_restores = plan_restores(usher->settings); break;
    case JOIN_FACT_SNAPSHOT: observe_snapshot(usher); break;
    case JOIN_FACT_OTHER_PODS: observe_other_pods(usher); break;
    case JOIN_FACT_SUCCESSOR: observe_successor(usher); break;
    case JOIN_FACT_QUOTA: observe_quota(usher); break;
    case JOIN_FACT_URL_HOLDER:
        facts->reachability.holder = observe_url_holder(usher, need->decision.target, deadline_in_ms(REACHABILITY_MS));
        break;
    case JOIN_FACT_PEER_DIAL: observe_peer_dial(usher); break;
    case JOIN_FACT_REACHABILITY: observe_reachability(usher); break;
    case JOIN_FACT_URL_LISTENER: observe_url_listener(usher); break;
    case JOIN_FACT_LOG: observe_log(usher); break;
    case JOIN_FACT_V2_KEYS: observe_v2_keys(usher); break;
    case JOIN_FACT_TRIAL: observe_trial(usher); break;
    case JOIN_FACT_PROXY:
        if (!ignores_proxy(usher->settings))
            observe_proxy(usher);
        break;
    case JOIN_FACT_SYNC: observe_before_voter_add(usher); break;
    case JOIN_FACT_NONE:
    case JOIN_FACT_COUNT: break;
    }
}

void observe_needed_facts(struct usher *usher, enum join_fact last)
{
    bool was_read[JOIN_FACT_COUNT] = {false};
    struct join_need need = join_next_need(&usher->facts, last);

    while (need.fact != JOIN_FACT_NONE) {
        read_fact(usher, &need);
        was_read[need.fact] = true;
        need = join_next_need(&usher->facts, need.fact);
    }
    /* These two waits last only while consecutive observations need their fact. */
    if (!was_read[JOIN_FACT_REACHABILITY])
        usher->observed.probing_since_ms = -1;
    if (!was_read[JOIN_FACT_TRIAL])
        usher->observed.trial_since_ms = -1;
    if (need.decision.action == JOIN_START_JOINING)
        observe_discard_trial(usher);
}

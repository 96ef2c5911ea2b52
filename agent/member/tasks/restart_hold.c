/* The restart hold: gathers the facts for restart_decide() when our member stays in the cluster, and acts on it. */
#include <stdlib.h>
#include <string.h>

#include "leave.h"
#include "usher/member/join/observe.h"
#include "usher/member/tasks/grace.h"
#include "usher/member/tasks/peer_certificate.h"
#include "usher/member/tasks/task.h"
#include "usher/util/log.h"

/* --- the other pods --- */
/* What a restart hold knows about the pods of the other members. Two pods that terminate at once see each other's etcd
 * as healthy, and a member that is down may have no pod. The Kubernetes API reports on the pods of our set record; the
 * others report on themselves in /status. */

enum { OTHER_PODS_AGAIN_MS = 2000 };
enum { POD_MS = 2000, POD_LEAST_MS = 200, ITERATION_BUDGET_MS = 1000, AGENTS_MS = 1000 };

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
static void read_other_pod(struct known_pod *known, const struct pod_facts *ours, const struct iteration *iteration,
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
        .answer = pod.answer, .is_terminating = pod.answer == API_FOUND && pod.is_deleted, .ordinal = ordinal};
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
    struct agent_report reports[MEMBERS_MAX];

    if (!other_pods_include_other_sites(iteration, list))
        return;
    survey_agents(world, list, deadline_in_ms(AGENTS_MS), reports);
    for (size_t i = 0; i < list->count; i++) {
        struct known_pod *known = reports[i].responded && is_unrecorded(iteration, &list->members[i])
                                      ? entry_of(others, list->members[i].id)
                                      : NULL;
        if (known != NULL)
            known->pod = (struct other_pod){.answer = API_FOUND,
                                            .is_terminating = reports[i].end.is_terminating,
                                            .set_order = strcmp(reports[i].end.set_uid, ours->set_uid),
                                            .ordinal = reports[i].end.ordinal};
    }
}

/* Continues the round, if one is due. True: it was completed just now, or there is nothing to read. */
static bool other_pods_read(struct other_pods *others, const struct leaving *leaving, const struct iteration *iteration,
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
        read_other_pod(known, &leaving->pod, iteration, slot->name);
    }
    ask_agents(others, &leaving->pod, iteration, list);
    others->next = 0;
    others->again_at_ms = began_ms + OTHER_PODS_AGAIN_MS;
    return true;
}

/* Fills `facts->others` and `facts->others_end_for_ms`. Needs `facts->health`. */
static void other_pods_fill(struct other_pods *others, const struct iteration *iteration, struct restart_facts *facts)
{
    const struct member_list *list = &facts->leave->cluster.view->list;
    /* The health is as old as this iteration's linearizable read: seconds, if the API server is slow. */
    int64_t observed_at_ms = iteration->list_read_at_ms > iteration->quorum_read_at_ms ? iteration->list_read_at_ms
                                                                                       : iteration->quorum_read_at_ms;
    bool is_any_terminating = false;

    for (size_t i = 0; i < list->count; i++) {
        const struct known_pod *known = other_pods_find(others, list->members[i].id);
        if (known == NULL)
            continue;
        facts->others[i] = known->pod;
        facts->others[i].gone_for_ms =
            known->pod.answer == API_NOT_FOUND ? iteration_now_ms(iteration) - known->gone_since_ms : 0;
        is_any_terminating |= (known->pod.is_terminating || known->pod.is_unread) && facts->health.is_healthy[i];
    }
    if (!is_any_terminating)
        others->end_since_ms = -1;
    else if (others->end_since_ms < 0)
        others->end_since_ms = iteration_now_ms(iteration);
    facts->others_end_for_ms = is_any_terminating ? observed_at_ms - others->end_since_ms : 0;
}

/* --- leadership transfer --- */
bool leaving_transfer_leader(struct leaving *leaving, const struct iteration *iteration, struct member_id to,
                             struct deadline deadline)
{
    struct usher *usher = iteration->usher;
    struct etcd_answer answer = {0};

    leaving->leader_moves_tried++;
    usher->world->etcd.move_leader(usher->world->self, usher->settings->local_endpoint, to, deadline, &answer);
    if (answer.outcome == CALL_OK)
        usher->counters.leader_moves++;
    else
        log_warn("the leadership transfer failed: %s", answer.message);
    return answer.outcome == CALL_OK;
}

/* --- the hold --- */
/* Delays a restart that would lose the quorum, and transfers the leadership before a leader stops. */

enum { TRANSFER_MS = 3000, POLL_AGAIN_MS = 200, EVENTS_MAX = 3 };
enum { CERTIFICATE_AGAIN_MS = 5000 }; /* etcd logs each check of its peer port */

static void begin_hold(struct restart_hold *hold, int64_t asked_since_ms)
{
    if (hold->is_holding && hold->asked_since_ms == asked_since_ms)
        return;
    *hold = (struct restart_hold){.is_holding = true, .asked_since_ms = asked_since_ms, .others.end_since_ms = -1};
}

/* Reports each new text once. Building it probes the peer URLs, so it is refreshed only as often as the pods. */
static void report_hold(struct leaving *leaving, const struct iteration *iteration, const struct restart_facts *facts,
                        const struct restart_decision *decision)
{
    struct restart_hold *hold = &leaving->restart;
    struct message message;

    if (hold->reported_reason == decision->reason && iteration_now_ms(iteration) < hold->report_again_at_ms)
        return;
    restart_describe(iteration, hold, facts, decision, &message);
    hold->reported_reason = decision->reason;
    hold->report_again_at_ms = iteration_now_ms(iteration) + OTHER_PODS_AGAIN_MS;
    if (strcmp(hold->reported.text, message.text) == 0)
        return;
    hold->reported = message;
    iteration_send_progress(iteration, &message);
    iteration_note(iteration, "hold", decision->reason, &message);
    log_action(LOG_LEVEL_WARN, "hold", decision->reason, &message);
    if (reason_has_remedy(decision->reason) && hold->events < EVENTS_MAX) {
        hold->events++;
        usher_event(iteration->usher, true, "RestartHeld", &message);
    }
}

static bool remember_stall(struct other_pods *others, struct member_id member, const struct agent_report *report)
{
    struct known_pod *known = entry_of(others, member);
    bool is_stalled = restart_counts_as_stalled(known != NULL && known->is_stalled, report);

    if (known != NULL)
        known->is_stalled = is_stalled;
    return is_stalled;
}

/* Without a member list, only the host of its peer URL connects a member with the polled addresses. Returns the
 * client port there that accepted a connection, or NULL. Those that refused one become the member's client URLs. */
static const struct endpoint_view *match_endpoints(const struct cluster_view *view, struct member *member)
{
    struct url_list refused = {0};

    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (!member_id_equals(endpoint->member, member->id) &&
            !url_has_host_of(endpoint->address, member->peer_urls.url[0]))
            continue;
        if (endpoint->reach == REACH_ACCEPTS)
            return endpoint;
        if (endpoint->reach == REACH_REFUSED && refused.count < MEMBER_URLS_MAX)
            memcpy(refused.url[refused.count++], endpoint->address, URL_BYTES);
    }
    member->client_urls = refused;
    return NULL;
}

/* etcd refuses the member list to an agent without valid credentials, but serves its metrics. The voters that were last
 * seen, and our etcd's connections to them, then stand in for the list. The result is not marked as reachable, so no
 * membership change can rest on it. The caller frees it; NULL = out of memory. */
static struct cluster_view *view_without_access(struct other_pods *others, const struct iteration *iteration,
                                                struct quorum_health *out_health)
{
    const struct usher *usher = iteration->usher;
    struct agent_report agents[MEMBERS_MAX];
    struct cluster_view *view = calloc(1, sizeof *view);

    if (view == NULL)
        return NULL;
    view->cluster = iteration->cluster;
    view->endpoint_count = usher->view.endpoint_count;
    memcpy(view->endpoints, usher->view.endpoints, view->endpoint_count * sizeof view->endpoints[0]);
    for (size_t i = 0; i < usher->state_file.voter_count; i++) {
        struct member *member = &view->list.members[view->list.count++];
        member->id = usher->state_file.voters[i];
        member->peer_urls.count = usher->state_file.voter_urls[i][0] != '\0' ? 1 : 0;
        memcpy(member->peer_urls.url[0], usher->state_file.voter_urls[i], URL_BYTES);
    }
    survey_agents(usher->world, &view->list, deadline_in_ms(AGENTS_MS), agents);
    for (size_t i = 0; i < view->list.count; i++) {
        struct member_signs signs = {.response = RESPONSE_SERVES};
        if (!member_id_equals(view->list.members[i].id, iteration->id)) {
            const struct endpoint_view *port = match_endpoints(view, &view->list.members[i]);
            struct peer_metrics peer =
                survey_peer(usher->world, usher->settings->local_endpoint, view->list.members[i].id);
            signs = (struct member_signs){.has_traffic = peer.was_read && peer.shows_connected,
                                          .is_unresponsive = port != NULL && member_read_has_failed(port),
                                          .is_stalled = remember_stall(others, view->list.members[i].id, &agents[i])};
            out_health->is_silent[i] = port == NULL;
        }
        out_health->is_healthy[i] = member_health_judge(&signs) == MEMBER_HEALTHY;
    }
    return view;
}

/* True if any response from the other members or the API could delay the restart. If not, they are not queried. */
static bool may_hold(const struct restart_facts *restart)
{
    struct leave_facts leave = *restart->leave;
    struct restart_facts worst = *restart;

    worst.health = (struct quorum_health){0};
    leave.has_lost_quorum = false;
    if (leave.pod_is_deleted == TRI_UNKNOWN && restart->has_api)
        leave.pod_is_deleted = TRI_YES;
    worst.leave = &leave;
    return restart_decide(&worst).action != RESTART_GO;
}

/* A hold is released only on pods that were read in this iteration: another pod may have begun to terminate since the
 * last round. A HOLD without a reason means that the round is not complete yet. */
static struct restart_decision decide_on_fresh_pods(struct leaving *leaving, const struct iteration *iteration,
                                                    struct restart_facts *restart)
{
    struct other_pods *others = &leaving->restart.others;
    bool is_fresh = other_pods_read(others, leaving, iteration, restart->leave);
    struct restart_decision decision;

    other_pods_fill(others, iteration, restart);
    decision = restart_decide(restart);
    if (is_fresh || decision.action == RESTART_HOLD)
        return decision;
    others->again_at_ms = 0;
    if (!other_pods_read(others, leaving, iteration, restart->leave))
        return (struct restart_decision){.action = RESTART_HOLD};
    other_pods_fill(others, iteration, restart);
    return restart_decide(restart);
}

/* A check without a result leaves the last result in place. It is repeated at once, because the next iteration may
 * release the pod. */
static bool would_not_rejoin(struct restart_hold *hold, const struct iteration *iteration)
{
    int64_t now_ms = iteration_now_ms(iteration);
    enum tri is_untrusted = now_ms >= hold->certificate_at_ms ? peer_certificate_is_untrusted(iteration) : TRI_UNKNOWN;

    if (is_untrusted != TRI_UNKNOWN) {
        hold->would_not_rejoin = is_untrusted == TRI_YES;
        hold->certificate_at_ms = now_ms + CERTIFICATE_AGAIN_MS;
    }
    return hold->would_not_rejoin;
}

static struct restart_decision decide_restart(struct leaving *leaving, const struct iteration *iteration,
                                              struct restart_facts *restart, struct leave_facts *leave)
{
    const struct world *world = iteration->usher->world;
    int64_t now_ms = iteration_now_ms(iteration);

    restart->asked_for_ms = now_ms - iteration->leaving_since_ms;
    restart->without_quorum_ms = iteration->quorum_read_at_ms < 0 ? -1 : now_ms - iteration->quorum_read_at_ms;
    restart->has_api = world->has_kubernetes && !leaving_is_forbidden(leaving);
    restart->would_not_rejoin = restart->has_api && would_not_rejoin(&leaving->restart, iteration);
    restart->set_wants_no_pods = stateful_set_wants_no_pods(&leaving->set);
    restart->has_lost_third_voter = member_list_voter_count(&leave->cluster.view->list) == 2 &&
                                    iteration->three_voters_at_ms >= 0 &&
                                    now_ms - iteration->three_voters_at_ms < RESTART_REPLACEMENT_MS;
    if (!may_hold(restart) &&
        (restart->has_api ||
         !member_id_equals(leave->cluster.leader, leave->cluster.ours))) /* leadership transfer needs no API */
        return (struct restart_decision){0};
    if (leave->cluster.view == &iteration->usher->view)
        survey_health(iteration->usher->world, &iteration->usher->view, POLL_ENDED_EARLY, &restart->health);
    /* Check whether our pod is terminating and its StatefulSet exists: the --leave policy may not have needed that. */
    leaving_read_proof(leaving, iteration);
    leave->pod_is_deleted = leaving_pod_is_deleted(leaving, iteration);
    leave->ordinal = leaving->pod.ordinal;
    restart->set_wants_no_pods = stateful_set_wants_no_pods(&leaving->set);
    restart->is_orphaned = leaving->pod.answer == API_FOUND && leaving->pod.set_name[0] == '\0';
    return decide_on_fresh_pods(leaving, iteration, restart);
}

/* Each pod publishes its own termination before it asks about those of other sites. So of two pods that terminate at
 * once, at least one sees the other. Returns true if ours is published at the end of this iteration. */
static bool publish_termination(struct leaving *leaving, const struct iteration *iteration,
                                const struct member_list *list)
{
    if (leaving->termination_is_published || !other_pods_include_other_sites(iteration, list))
        return false;
    leaving_read_proof(leaving, iteration);
    leaving->termination_is_published = leaving_pod_is_deleted(leaving, iteration) == TRI_YES;
    return leaving->termination_is_published;
}

static void report_released(const struct iteration *iteration, const struct restart_hold *hold, bool is_deadline_over)
{
    static const char expired[] =
        "the grace period is ending, so etcd stops now; the cluster may have no quorum until more voters are back";

    if (is_deadline_over) {
        log_line(LOG_LEVEL_WARN, reason_name(hold->reported_reason), "%s", expired);
        usher_event_text(iteration->usher, true, "RestartHoldExpired", expired);
    } else {
        log_info("no longer delaying this restart to protect the quorum: etcd stops now");
    }
}

static bool holds(struct leaving *leaving, const struct iteration *iteration, struct restart_facts *restart,
                  struct leave_facts *leave)
{
    const struct world *world = iteration->usher->world;
    struct restart_decision decision;

    if (publish_termination(leaving, iteration, &leave->cluster.view->list))
        return true;
    decision = decide_restart(leaving, iteration, restart, leave);
    switch (decision.action) {
    case RESTART_HOLD:
        if (decision.reason != REASON_UNKNOWN)
            report_hold(leaving, iteration, restart, &decision);
        world->clock.wait(world->self, deadline_in_ms(decision.ends_in_ms > 0 ? decision.ends_in_ms : POLL_AGAIN_MS));
        return true;
    case RESTART_MOVE_LEADER:
        iteration_report(iteration, "move-leader", decision.reason, NULL);
        (void)leaving_transfer_leader(leaving, iteration, decision.target, deadline_in_ms(TRANSFER_MS));
        return true;
    case RESTART_GO: break;
    }
    if (leaving->restart.reported.text[0] != '\0')
        report_released(iteration, &leaving->restart, leave->is_deadline_over);
    leaving->restart.is_holding = false;
    return false;
}

bool leaving_holds_restart(struct leaving *leaving, const struct iteration *iteration, const struct leave_facts *facts)
{
    struct leave_facts leave = *facts;
    struct restart_facts restart = {.leave = &leave};
    bool is_locked_out = facts->cluster.view->live != LIVE_REACHABLE && facts->cluster.view->access != REASON_UNKNOWN &&
                         iteration->own.has_quorum;
    struct cluster_view *stand_in = NULL;
    bool is_held;

    begin_hold(&leaving->restart, iteration->leaving_since_ms);
    if (is_locked_out && facts->asked != LEAVE_ASKED_SIGNAL)
        stand_in = view_without_access(&leaving->restart.others, iteration, &restart.health);
    if (stand_in != NULL) {
        restart.list_is_remembered = true;
        leave.cluster.view = stand_in;
        leave.cluster.leader = (struct member_id){0};
    }
    is_held = holds(leaving, iteration, &restart, &leave);
    free(stand_in);
    return is_held;
}

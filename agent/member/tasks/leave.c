/* The leave task: evaluates a pending leave request once per iteration, until it is answered. */
#include "leave.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "member/join/launcher_link.h"
#include "member/tasks/rules/removal_steps.h"
#include "usher/destructive/destructive.h"
#include "usher/member/entry_points.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"
#include "usher/member/tasks/grace.h"
#include "usher/member/tasks/peer_certificate.h"
#include "usher/member/tasks/rules/leave_decision.h"
#include "usher/member/tasks/task.h"
#include "usher/util/log.h"

/* --- progress --- */
/* Reports a message to the caller and in the log, unless it repeats the last one. */
static void report_progress(struct leaving *leaving, const struct iteration *iteration, const struct message *message)
{
    if (strcmp(leaving->last_progress.text, message->text) == 0)
        return;
    leaving->last_progress = *message;
    iteration_send_progress(iteration, message);
    log_action(LOG_LEVEL_INFO, "leaving", leaving->last.reason, message);
}

static void report_step(struct leaving *leaving, const struct iteration *iteration, const char *headline)
{
    struct message message;

    message_set(&message, "%s", headline);
    report_progress(leaving, iteration, &message);
}

/* --- leadership transfer --- */
/* Asks our etcd to transfer the leadership to `to`, and logs a failure. Returns true on success. */
static bool transfer_leader(struct leaving *leaving, const struct iteration *iteration, struct member_id to,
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

/* --- the removal of our member --- */
enum { CALL_LEAST_MS = 1000, WATCH_MS = 1000, WATCH_EVERY_MS = 20, DRAIN_MS = 500, DRAIN_EVERY_MS = 2 };

/* Asks the voter at `address` to remove the member `id`. */
static void call_remove(struct leaving *leaving, const struct iteration *iteration, const char *address,
                        struct member_id id, struct etcd_answer *out)
{
    const struct world *world = iteration->usher->world;
    int64_t timeout_ms =
        removal_timeout_ms(observe_election_timeout_ms(iteration->usher), leaving->removal.unanswered, WRITE_CALL_MS);

    world->destructive->remove(world->self, address, id, grace_call_deadline(iteration, CALL_LEAST_MS, timeout_ms),
                               out);
    if (out->outcome == CALL_UNKNOWN)
        leaving->removal.unanswered++;
}

static void report_removal_step(struct leaving *leaving, const struct iteration *iteration, const char *action,
                                enum reason reason)
{
    leaving->last.reason = reason;
    iteration_report(iteration, action, reason, NULL);
    if (leaving->removals_tried == 0)
        report_step(leaving, iteration, reason_sentence(reason));
}

/* A request that reaches a member after its removal fails. On SIGTERM, etcd finishes its requests and tells its clients
 * to reconnect. Our stream keeps it voting meanwhile, in case another member fails before the removal. */
static void drain_etcd(const struct iteration *iteration, const struct leave_facts *leave)
{
    const struct world *world = iteration->usher->world;
    const struct settings *settings = iteration->usher->settings;
    /* The decision to drain holds for as long as its member list is recent. */
    struct deadline deadline = deadline_in_ms(LEAVE_LIST_FRESH_MS - leave->list_age_ms);

    if (!etcd_stop_is_possible(settings->plan_dir))
        return;
    if (!world->etcd.hold_stream(world->self, settings->local_endpoint, deadline) ||
        !etcd_stop_request(settings->plan_dir)) {
        world->etcd.release_stream(world->self);
        log_warn("cannot drain etcd: it did not accept a stream or the signal; requests in progress may fail");
        return;
    }
    log_info("draining etcd: it sends its clients to the other members, and votes until it is removed");
    deadline = deadline_in_ms(DRAIN_MS);
    while (world->network.port_accepts(world->self, settings->local_endpoint, deadline) == TRI_YES &&
           !deadline_is_over(deadline))
        if (world->clock.wait(world->self, deadline_in_ms(DRAIN_EVERY_MS)))
            break;
}

/* A removed etcd fails every request for up to a second, and after SIGTERM it waits for open watches. Closing its
 * connections sends its clients to the other members at once, and nothing will read its data again. */
static void kill_removed_etcd(const struct iteration *iteration, const struct leave_facts *leave)
{
    if (!removal_kills_etcd(leave) || !etcd_kill_request(iteration->usher->settings->plan_dir))
        return;
    log_info("killed the removed etcd, so that its clients reconnect to the other members");
    iteration_again_in(iteration, 1);
}

/* Sends the removal through another member while our etcd runs: with two voters, there is no quorum once it stops. */
static void remove_ourselves(struct leaving *leaving, const struct iteration *iteration,
                             const struct leave_facts *leave)
{
    struct usher *usher = iteration->usher;
    const char *address = usher_some_voter(usher, iteration->id);
    struct etcd_answer answer = {0};
    struct usher_error err = {0};

    report_removal_step(leaving, iteration, "remove", leaving->last.reason);
    leaving->removals_tried++;
    if (address == NULL) {
        log_warn("cannot remove this member yet: no other voter responds; retrying");
        return;
    }
    if (removal_drains_etcd(leave))
        drain_etcd(iteration, leave);
    call_remove(leaving, iteration, address, iteration->id, &answer);
    if (answer.outcome == CALL_OK || answer.outcome == CALL_UNKNOWN)
        iteration_change_state(iteration, MEMBER_STATE_REMOVAL_ASKED);
    if (answer.outcome == CALL_OK) {
        usher->counters.removals++;
        leaving->acknowledged_removal = iteration->id;
        /* Mark the data before our etcd learns of the removal, because the pod may terminate when etcd exits. */
        if (!apply_state_left(usher, iteration->cluster, iteration->id, &err))
            log_failure(LOG_LEVEL_ERROR, &err, "cannot mark the removed member's data as stale");
        kill_removed_etcd(iteration, leave);
    } else if (answer.refusal == REFUSAL_UNHEALTHY_CLUSTER) {
        leaving->removal.has_awaited_turn = false; /* the members ahead were probably refused too, and are not stuck */
        report_step(leaving, iteration,
                    "retrying the removal: etcd requires a quorum that has been connected for 5 s (etcdserver: "
                    "unhealthy cluster)");
    } else {
        report_step(leaving, iteration, answer.message);
    }
}

/* Returns once the leader's member list has changed, or after WATCH_MS. A poll would also reach the member ahead, whose
 * etcd panics on a status request that coincides with its removal. */
static void watch_member_list(const struct iteration *iteration, const struct leave_facts *leave)
{
    const struct world *world = iteration->usher->world;
    const char *address = usher_address_of(iteration->usher, leave->cluster.leader);
    struct deadline deadline = grace_call_deadline(iteration, WATCH_EVERY_MS, WATCH_MS);
    struct member_list *list = malloc(sizeof *list);
    struct cluster_id cluster;
    struct member_id from;

    while (list != NULL && address != NULL && deadline_left_ms(deadline) > 0 &&
           world->etcd.read_local_members(world->self, address, deadline, &cluster, &from, list) &&
           list->count == leave->cluster.view->list.count)
        if (world->clock.wait(world->self, deadline_in_ms(WATCH_EVERY_MS)))
            break;
    free(list);
}

static void await_turn(struct leaving *leaving, const struct iteration *iteration, const struct leave_facts *leave)
{
    if (!leaving->removal.has_awaited_turn)
        leaving->removal.turn_since_ms = iteration_now_ms(iteration);
    leaving->removal.has_awaited_turn = true;
    report_removal_step(leaving, iteration, "wait", REASON_LEAVE_TURN);
    if (!removal_awaits_leader(leave)) /* the member list does not show a leadership transfer */
        watch_member_list(iteration, leave);
}

/* Takes the next step towards the removal of our member, after LEAVE_REMOVE. */
static void advance_removal(struct leaving *leaving, const struct iteration *iteration, const struct leave_facts *leave)
{
    const struct removal *removal = &leaving->removal;
    int64_t waited_ms = removal->has_awaited_turn ? iteration_now_ms(iteration) - removal->turn_since_ms : 0;

    if (removal_awaits_turn(leave, waited_ms))
        await_turn(leaving, iteration, leave);
    else
        remove_ourselves(leaving, iteration, leave);
}

/* --- a dead peer --- */
/* Before our member leaves, removes a dead peer that should have left with it. Otherwise the quorum rule would block
 * our leave until the pod is killed, or a terminating StatefulSet would leave a dead member to the other sites. */

enum { API_MS = 1000, POD_AGAIN_MS = 1000, OPTIONAL_WAIT_MS = 10 * 1000 };

/* One read of the peer metrics per call, 2 s apart. The gauge can leak, so only the second may report "connected". */
static enum peer_connectivity read_connectivity(struct leaving *leaving, const struct iteration *iteration,
                                                struct member_id dead)
{
    const struct usher *usher = iteration->usher;
    struct connectivity_watch *watch = &leaving->connectivity;
    bool is_second = peer_connectivity_is_second(watch, dead, iteration_now_ms(iteration));
    enum peer_connectivity verdict =
        connectivity_watch_read(watch, usher->world, &usher->view, dead, deadline_in_ms(PEER_METRICS_READ_MS));

    return verdict == CONNECTIVITY_CONNECTED && !is_second ? CONNECTIVITY_UNKNOWN : verdict;
}

static void remove_dead(struct leaving *leaving, const struct iteration *iteration, struct member_id dead,
                        const char *pod_name)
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
    call_remove(leaving, iteration, address, dead, &answer);
    if (answer.outcome != CALL_OK) {
        log_line(LOG_LEVEL_INFO, reason_name(REASON_LEAVE_DEAD_FIRST), "removing member %s (%.200s) failed: %s", hex,
                 pod_name, answer.message);
        return;
    }
    usher->counters.removals++;
    message_set(&message, "member %s (%.200s) was removed: %s", hex, pod_name,
                reason_sentence(REASON_LEAVE_DEAD_FIRST));
    usher_warn(usher, REASON_LEAVE_DEAD_FIRST, "GhostRemoved", &message);
}

/* A member that could leave without this removal waits for it only briefly. */
static bool has_time(const struct leaving *leaving, const struct iteration *iteration)
{
    return leaving->last.action == LEAVE_WAIT ||
           iteration_now_ms(iteration) - iteration->leaving_since_ms < OPTIONAL_WAIT_MS;
}

/* Caches the pod, as the loop runs 20 times a second during a leave. The cache stays valid while the API fails. */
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

/* Removes a dead peer that was also scaled down, before our member leaves (leave_choose_dead). If there
 * is one, it replaces the decision in `leaving->last`, and the next iteration evaluates the request again. */
static void remove_dead_first(struct leaving *leaving, const struct iteration *iteration,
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
        remove_dead(leaving, iteration, dead, pod_name);
}

/* --- a restart: the other pods --- */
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

/* True if a member is missing from the set record. Only its own agent can report on its pod. */
static bool other_pods_include_other_sites(const struct iteration *iteration, const struct member_list *list)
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

/* --- a restart: the hold --- */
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

/* Without a member list, only the host of its peer URL connects a member with the polled addresses. Returns false if
 * no client port there accepted a connection. Those that refused one become the member's client URLs. */
static bool match_endpoints(const struct cluster_view *view, struct member *member)
{
    struct url_list refused = {0};

    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (!member_id_equals(endpoint->member, member->id) &&
            !url_has_host_of(endpoint->address, member->peer_urls.url[0]))
            continue;
        if (endpoint->reach == REACH_ACCEPTS)
            return true;
        if (endpoint->reach == REACH_REFUSED && refused.count < MEMBER_URLS_MAX)
            memcpy(refused.url[refused.count++], endpoint->address, URL_BYTES);
    }
    member->client_urls = refused;
    return false;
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
            struct peer_metrics peer =
                survey_peer(usher->world, usher->settings->local_endpoint, view->list.members[i].id);
            signs = (struct member_signs){.has_traffic = peer.was_read && peer.shows_connected,
                                          .is_stalled = remember_stall(others, view->list.members[i].id, &agents[i])};
            out_health->is_silent[i] = !match_endpoints(view, &view->list.members[i]);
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

/* A check without a response leaves the last result in place. */
static bool would_not_rejoin(struct restart_hold *hold, const struct iteration *iteration)
{
    enum tri is_untrusted = TRI_UNKNOWN;

    if (iteration_is_due(iteration, &hold->certificate_at_ms, CERTIFICATE_AGAIN_MS))
        is_untrusted = peer_certificate_is_untrusted(iteration);
    if (is_untrusted != TRI_UNKNOWN)
        hold->would_not_rejoin = is_untrusted == TRI_YES;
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
        (void)transfer_leader(leaving, iteration, decision.target, deadline_in_ms(TRANSFER_MS));
        return true;
    case RESTART_GO: break;
    }
    if (leaving->restart.reported.text[0] != '\0')
        report_released(iteration, &leaving->restart, leave->is_deadline_over);
    leaving->restart.is_holding = false;
    return false;
}

/* After a STAY, returns true if the answer must wait, because stopping etcd now would lose the quorum. */
static bool holds_restart(struct leaving *leaving, const struct iteration *iteration, const struct leave_facts *facts)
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

/* --- the request --- */
enum { LAST_CALL_MS = 1000, RECORD_AGAIN_MS = 2000 };
enum { DESCRIBE_AFTER_MS = 2000, DESCRIBE_AGAIN_MS = 5000, EVENT_AFTER_MS = 5000 };

/* Sets the reason's message. A remedy that needs no action is included only for a caller whose request failed. */
static void describe_answer(struct message *message, enum reason reason, bool has_failed)
{
    message_set(message, "%s", reason_sentence(reason));
    if (has_failed || reason_needs_action(reason))
        message_next(message, "%s", reason_remedy(reason));
}

static bool is_deadline_over(const struct iteration *iteration) { return grace_left_ms(iteration) <= 0; }

static void fill_facts(struct leaving *leaving, const struct iteration *iteration, struct leave_facts *facts)
{
    struct usher *usher = iteration->usher;
    const struct endpoint_view *leader = cluster_view_leader(&usher->view);

    facts->policy = usher->settings->leave;
    facts->asked = iteration->asked;
    facts->client_port_accepts = iteration->own.port_accepts;
    if ((facts->policy == LEAVE_PROVEN || facts->policy == LEAVE_ALWAYS) && iteration->asked != LEAVE_ASKED_ADMIN) {
        leaving_read_proof(leaving, iteration);
        facts->api_may_respond = leaving->api_may_respond;
    }
    facts->proof = leave_prove(&leaving->pod, &leaving->set, usher->settings->pod_uid);
    facts->pod_is_deleted = leaving_pod_is_deleted(leaving, iteration);
    facts->cluster.set = &leaving->set;
    facts->ordinal = leaving->pod.ordinal;
    facts->cluster.peer_urls = &usher->settings->join.peer_urls;
    facts->is_deadline_over = is_deadline_over(iteration);
    facts->cluster.view = &usher->view;
    facts->cluster.ours = iteration->id;
    facts->cluster.cluster = iteration->cluster;
    facts->cluster.record = &usher->record;
    facts->leader_moves_tried = leaving->leader_moves_tried;
    facts->removals_tried = leaving->removals_tried;
    facts->list_age_ms = iteration_now_ms(iteration) - iteration->list_read_at_ms;
    facts->removal_may_have_applied = iteration->state.removal_was_asked && leaving->removals_tried > 0;
    facts->removal_was_acknowledged = member_id_equals(leaving->acknowledged_removal, iteration->id) ||
                                      member_id_equals(usher->state_file.left.member, iteration->id);
    facts->election_timeout_ms = observe_election_timeout_ms(usher);
    facts->has_lost_quorum = iteration_without_quorum_ms(iteration) >= election_over_ms(facts->election_timeout_ms);
    facts->has_one_client_listener = observe_has_one_client_listener(usher);
    facts->has_other_sites = usher->has_seen_other_site;
    facts->was_last_voter = iteration->is_last_voter;
    for (size_t i = 0; i < usher->state_file.voter_count && usher->record.state == RECORD_CLUSTER; i++)
        facts->outsiders_voted |= !set_record_has_id(&usher->record, usher->state_file.voters[i]);
    if (leader != NULL)
        facts->cluster.leader = leader->member;
    facts->cluster.preference_count = usher->settings->leader_preference_count;
    memcpy(facts->cluster.preferences, usher->settings->leader_preferences, sizeof facts->cluster.preferences);
}

/* Checks the other members' health only if the decision depends on it, which keeps a STAY fast. */
static bool needs_health(const struct leave_facts *facts)
{
    bool may_pass;
    return facts->proof == PROOF_PAUSED || leave_objection(facts, &may_pass) == REASON_UNKNOWN;
}

static struct deadline call_deadline(const struct iteration *iteration)
{
    return grace_call_deadline(iteration, LAST_CALL_MS, WRITE_CALL_MS);
}

/* No other task reads the record during a request. An uninstall may delete it, so a copy that names our cluster is
 * never replaced by one that does not. */
static void read_record_sometimes(struct leaving *leaving, const struct iteration *iteration)
{
    if (iteration->usher->record_store.read == NULL || iteration_now_ms(iteration) < leaving->record_again_at_ms)
        return;
    (void)observe_record_again(iteration->usher, iteration->cluster);
    leaving->record_again_at_ms = iteration_now_ms(iteration) + RECORD_AGAIN_MS;
}

/* A member that joined just before the request is missing from our copy of the record, and would pass for another
 * site's: it would not be removed when dead, and would count as a voter that remains after a scale-down to 0. */
static void refresh_record(struct leaving *leaving, const struct iteration *iteration)
{
    if (leaving->record_read_for_ms == iteration->leaving_since_ms ||
        iteration->usher->record.state != RECORD_CLUSTER || is_deadline_over(iteration) ||
        !other_pods_include_other_sites(iteration, &iteration->usher->view.list))
        return;
    read_record_sometimes(leaving, iteration);
    leaving->record_read_for_ms = iteration->leaving_since_ms;
}

static bool record_may_end_wait(const struct leave_facts *facts, enum reason reason)
{
    return reason == REASON_LEAVE_QUORUM || reason == REASON_LEAVE_NO_QUORUM ||
           (facts->proof == PROOF_PAUSED && reason == REASON_LEAVE_UNPROVEN);
}

static enum usher_exit stay_exit(const struct leave_facts *facts, enum reason reason)
{
    if (facts->asked != LEAVE_ASKED_ADMIN)
        return USHER_EXIT_DONE; /* a hook must not fail because the member stays */
    if (reason == REASON_LEAVE_NO_QUORUM || reason == REASON_LEAVE_QUORUM || reason == REASON_STAY_NOT_TAKEN)
        return facts->is_deadline_over ? USHER_EXIT_TIMEOUT : USHER_EXIT_FAILED;
    return USHER_EXIT_REFUSED;
}

static void finish(struct leaving *leaving, const struct iteration *iteration, enum usher_exit exit, enum reason reason,
                   bool is_final)
{
    struct usher_counters *counters = &iteration->usher->counters;
    struct message message;

    if (is_final)
        counters->leaves_done++;
    else if (exit == USHER_EXIT_DONE || exit == USHER_EXIT_REFUSED)
        counters->leaves_stayed++;
    else
        counters->leaves_failed++;
    describe_answer(&message, reason, exit != USHER_EXIT_DONE);
    iteration_answer_leave(iteration, exit, reason, &message, is_final);
    leaving->leader_moves_tried = leaving->removals_tried = 0;
    message_clear(&leaving->last_progress);
    leaving->wait = (struct leave_wait){0};
    leaving->removal = (struct removal){0};
    iteration->usher->world->etcd.release_stream(iteration->usher->world->self);
}

/* Records the end of a migration, so that a pod that later starts with an empty volume does not take the migrated
 * cluster for its own. Returns false to retry in the next iteration. */
static bool record_migration(struct leaving *leaving, const struct iteration *iteration)
{
    struct cluster_facts facts = {.view = &iteration->usher->view,
                                  .record = &iteration->usher->record,
                                  .set = &leaving->set,
                                  .peer_urls = &iteration->usher->settings->join.peer_urls,
                                  .ours = iteration->id,
                                  .cluster = iteration->cluster};
    struct usher_error err = {0};

    if (!iteration->state.has_left || leaving->migration_was_recorded)
        return true;
    if (cluster_has_member_list(&facts))
        leaving->was_last_of_set = leave_was_last_of_set(&facts);
    if (!leaving->was_last_of_set)
        return true;
    leaving->migration_was_recorded =
        iteration_read_record(iteration) && apply_record_migrated(iteration->usher, call_deadline(iteration), &err);
    if (!leaving->migration_was_recorded)
        log_failure(LOG_LEVEL_WARN, &err,
                    "cannot note in the set record that the cluster has migrated to another site");
    return leaving->migration_was_recorded || is_deadline_over(iteration);
}

/* Events are sent last, so that the caller does not wait for them. */
static void finish_gone(struct leaving *leaving, const struct iteration *iteration)
{
    if (!record_migration(leaving, iteration))
        return;
    /* A member that others removed may rejoin. */
    finish(leaving, iteration, USHER_EXIT_DONE, REASON_LEFT, iteration->state.has_left);
    if (!leaving->left_event_was_sent)
        usher_event_text(iteration->usher, false, "Left", "this member left the cluster; its data is marked as stale");
    leaving->left_event_was_sent = true;
}

/* After a stop signal this is called many times a second. */
static void finish_stay(struct leaving *leaving, const struct iteration *iteration, const struct leave_facts *facts)
{
    enum reason reason = leaving->last.reason;
    struct message message;

    describe_answer(&message, reason, false);
    if (leaving->stayed_for != reason)
        iteration_report(iteration, "stay", reason, &message);
    finish(leaving, iteration, stay_exit(facts, reason), reason, false);
    if (leaving->stayed_for != reason)
        usher_event(iteration->usher, false, "Stayed", &message);
    leaving->stayed_for = reason;
}

/* Most waits are over within a moment. Only longer ones are worth the requests that find their cause, and an event. */
static void report_wait(struct leaving *leaving, const struct iteration *iteration, const struct leave_facts *facts)
{
    struct leave_wait *wait = &leaving->wait;
    int64_t waited_ms = iteration_now_ms(iteration) - iteration->leaving_since_ms;

    if (wait->reason == REASON_UNKNOWN)
        wait->again_at_ms = iteration_now_ms(iteration) + DESCRIBE_AFTER_MS;
    if (wait->reason != leaving->last.reason)
        describe_answer(&wait->message, leaving->last.reason, false);
    wait->reason = leaving->last.reason;
    if (iteration_now_ms(iteration) >= wait->again_at_ms) {
        leave_describe(iteration, leaving, facts, &wait->message);
        wait->again_at_ms = iteration_now_ms(iteration) + DESCRIBE_AGAIN_MS;
        if (!wait->has_event && waited_ms >= EVENT_AFTER_MS && facts->pod_is_deleted == TRI_YES) {
            wait->has_event = true;
            usher_event(iteration->usher, true, "LeaveHeld", &wait->message);
        }
    }
    iteration_report(iteration, "wait", wait->reason, &wait->message);
    report_progress(leaving, iteration, &wait->message);
}

static void decide_and_act(struct leaving *leaving, const struct iteration *iteration)
{
    struct leave_facts facts = {0};

    refresh_record(leaving, iteration);
    fill_facts(leaving, iteration, &facts);
    if (needs_health(&facts))
        survey_health(iteration->usher->world, &iteration->usher->view, POLL_ENDED_EARLY, &facts.cluster.health);
    leaving->last = leave_decide(&facts);
    remove_dead_first(leaving, iteration, &facts);
    if (leaving->last.action != LEAVE_STAY)
        leaving->stayed_for = REASON_UNKNOWN;
    switch (leaving->last.action) {
    case LEAVE_STAY:
        if (!holds_restart(leaving, iteration, &facts))
            finish_stay(leaving, iteration, &facts);
        break;
    case LEAVE_GONE: finish_gone(leaving, iteration); break;
    case LEAVE_MOVE_LEADER:
        iteration_report(iteration, "move-leader", leaving->last.reason, NULL);
        report_step(leaving, iteration, reason_sentence(leaving->last.reason));
        if (transfer_leader(leaving, iteration, leaving->last.target, call_deadline(iteration)))
            usher_event_text(iteration->usher, false, "LeaderMoved",
                             "transferred the leadership before this member leaves the cluster");
        break;
    case LEAVE_REMOVE: advance_removal(leaving, iteration, &facts); break;
    case LEAVE_WAIT:
        if (record_may_end_wait(&facts, leaving->last.reason))
            read_record_sometimes(leaving, iteration);
        report_wait(leaving, iteration, &facts);
        break;
    case LEAVE_REMOVE_DEAD:
    case LEAVE_ACTION_UNKNOWN: break;
    }
}

static void run_iteration(void *own, const struct iteration *iteration)
{
    struct leaving *leaving = own;
    struct usher *usher = iteration->usher;

    if (iteration->state.has_left || iteration->state.was_removed) {
        finish_gone(leaving, iteration);
        return;
    }
    cluster_correct_learner_flags(&usher->view, iteration->id);
    if (leave_can_be_judged(usher->view.live, is_deadline_over(iteration)))
        decide_and_act(leaving, iteration);
    /* Publish the termination whatever we decide: an agent that cannot read the set record takes us for a pod of
     * another site, and queries our /status. */
    leaving->termination_is_published |= leaving_pod_is_deleted(leaving, iteration) == TRI_YES;
}

static void report(const void *own, struct report *out)
{
    const struct leaving *leaving = own;

    out->leave = leaving->last.reason;
    out->status.end.is_terminating = leaving->termination_is_published;
    out->status.end.ordinal = leaving->pod.ordinal;
    memcpy(out->status.end.set_uid, leaving->pod.set_uid, sizeof out->status.end.set_uid);
}

const struct sidecar_task task_leave = {run_iteration, report, sizeof(struct leaving)};

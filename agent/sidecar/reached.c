#include "reached.h"

#include <string.h>

#include "usher/util/bounded_text.h"

enum { REACH_MS = 1000, FAR_MS = 100 };

/* Several members may share an address, behind NAT or on one machine. Its connection is attributed to the first of
 * them. */
static bool has_address_of_another(const struct member_poll *member_poll, size_t at)
{
    for (size_t i = 1; i < at; i++)
        if (memcmp(member_poll->gauges[i].address, member_poll->gauges[at].address, TCP_ADDRESS_BYTES) == 0)
            return true;
    return false;
}

/* For our own member, the local TCP table shows which peers connect to it. It is not used while there is another
 * learner, which connects too. */
static void note_callers(struct reached *reached, const struct iteration *iteration)
{
    const struct world *world = iteration->usher->world;
    struct tcp_callers now = {0};

    if (member_id_equals(reached->watch.target, iteration->id) &&
        !member_id_is_known(iteration->usher->other_learner.id))
        world->network.read_peer_connections(world->self, &now);
    tcp_callers_update(&reached->callers, &now, iteration_now_ms(iteration));
}

static void take_voter(const struct reached *reached, const struct iteration *iteration,
                       const struct member_poll *member_poll, size_t at, struct reached_voter *out)
{
    const struct peer_metrics *gauges = &member_poll->gauges[at];
    bool is_ours = member_id_equals(member_poll->about, iteration->id);

    out->is_up = !gauges->was_read ? TRI_UNKNOWN : gauges->shows_connected ? TRI_YES : TRI_NO;
    out->response_ms = gauges->response_ms;
    out->is_here = is_ours && gauges->is_here;
    if (is_ours && !gauges->is_here && !has_address_of_another(member_poll, at))
        out->held_ms = tcp_callers_held_ms(&reached->callers, gauges->address, iteration_now_ms(iteration));
}

/* Members of another set may be in another network that drops packets which ours delivers, so their connection attempts
 * can hang although ours do not. */
static bool asks_another_set(const struct usher *usher, const struct reached_facts *facts)
{
    for (size_t i = 0; i < facts->voter_count; i++)
        if (usher->record.state == RECORD_CLUSTER && set_record_find(&usher->record, facts->voters[i].id) == NULL)
            return true;
    return false;
}

/* Restarts the check if the member or its URL has changed. */
static void set_target(struct reached *reached, const struct iteration *iteration, const struct member *member)
{
    const struct world *world = iteration->usher->world;
    const char *urls[MEMBER_URLS_MAX];
    enum reach reach[MEMBER_URLS_MAX] = {REACH_UNKNOWN};

    if (member_id_equals(reached->watch.target, member->id) && strcmp(reached->url, member->peer_urls.url[0]) == 0)
        return;
    *reached = (struct reached){.watch.target = member->id, .since_ms = iteration_now_ms(iteration)};
    memcpy(reached->url, member->peer_urls.url[0], sizeof reached->url);
    for (size_t i = 0; i < member->peer_urls.count; i++)
        urls[i] = member->peer_urls.url[i];
    world->network.probe(world->self, urls, member->peer_urls.count, deadline_in_ms(REACH_MS), reach);
    reached->from_here = reach[0];
    for (size_t i = 1; i < member->peer_urls.count; i++) /* etcd tries each URL: one that hangs is reason to wait */
        if (reach[i] != REACH_ACCEPTS)
            reached->from_here = reach[i];
}

static void note_denied(struct reached *reached, const struct reached_facts *facts)
{
    reached->denied_count = 0;
    for (size_t i = 0; i < facts->voter_count; i++)
        if (facts->voters[i].is_up == TRI_NO)
            reached->denied[reached->denied_count++] = facts->voters[i].id;
}

/* Returns true if no request is needed: reachability is already proven, there is no other voter, or there is no member
 * list. */
static bool is_answered(struct reached *reached, const struct iteration *iteration, struct member_id target,
                        enum tri *out_verdict)
{
    const struct cluster_view *view = &iteration->usher->view;
    const struct member *member = member_list_find(&view->list, target);

    *out_verdict = TRI_UNKNOWN;
    if (!iteration_has_member_list(iteration) || member == NULL || member->peer_urls.count == 0)
        return true;
    if (!member->is_learner && member_list_voter_count(&view->list) == 1)
        reached->is_shown = true; /* there is no other voter */
    else
        set_target(reached, iteration, member);
    if (reached->is_shown)
        *out_verdict = TRI_YES;
    return reached->is_shown;
}

enum tri reached_evaluate(struct reached *reached, const struct iteration *iteration,
                          const struct member_poll *member_poll)
{
    struct reached_facts facts = {.target = member_poll->about, .voter_count = member_poll->voter_count};
    enum tri verdict;

    if (is_answered(reached, iteration, member_poll->about, &verdict))
        return verdict;
    if (member_poll->voter_count == 0) /* no voter was queried, or the list has none */
        return TRI_UNKNOWN;
    note_callers(reached, iteration);
    for (size_t i = 0; i < member_poll->voter_count; i++) {
        size_t at = member_poll_find(member_poll, iteration, member_poll->voters[i]);
        facts.voters[i].id = member_poll->voters[i];
        if (at > 0)
            take_voter(reached, iteration, member_poll, at, &facts.voters[i]);
    }
    facts.now_ms = iteration_now_ms(iteration);
    facts.may_hang = reached->from_here != REACH_ACCEPTS ||
                     member_poll->took_ms > FAR_MS || /* connecting takes several round trips */
                     asks_another_set(iteration->usher, &facts);
    facts.is_plain = strncmp(reached->url, "http://", 7) == 0;
    verdict = reached_judge(&reached->watch, &facts);
    note_denied(reached, &facts);
    reached->reached_count = reached->watch.up_count;
    reached->needed = reached_needed(facts.voter_count);
    reached->is_shown = verdict == TRI_YES;
    return verdict;
}

enum tri reached_ask(struct reached *reached, const struct iteration *iteration, struct member_id target)
{
    struct member_poll member_poll;
    enum tri verdict;

    if (is_answered(reached, iteration, target, &verdict))
        return verdict;
    member_poll_begin(&member_poll, target, member_poll_address_of(iteration, target));
    member_poll_add_voters(&member_poll, iteration);
    member_poll_run(&member_poll, iteration);
    return reached_evaluate(reached, iteration, &member_poll);
}

static const char *reach_text(enum reach reach)
{
    switch (reach) {
    case REACH_NO_NAME:
        return "the host name does not resolve";
    case REACH_REFUSED:
        return "the connection is refused";
    case REACH_SILENT:
        return "the connection times out";
    case REACH_ACCEPTS:
        return "the connection succeeds";
    case REACH_UNKNOWN:
        break;
    }
    return "the connection was not tested";
}

void reached_name_denied(const struct reached *reached, const struct iteration *iteration, char out[DENIED_BYTES])
{
    out[0] = '\0';
    for (size_t i = 0; i < reached->denied_count; i++) {
        const struct member *voter = member_list_find(&iteration->usher->view.list, reached->denied[i]);
        const char *address = member_poll_address_of(iteration, reached->denied[i]);
        if (voter != NULL)
            text_append(out, DENIED_BYTES, ", ", "%.100s (%.200s)", usher_name_of(iteration->usher, voter),
                        address != NULL ? address : "no URL");
    }
}

void reached_describe(const struct reached *reached, const struct iteration *iteration, enum reason reason,
                      struct message *out)
{
    char denied[DENIED_BYTES];

    reached_name_denied(reached, iteration, denied);
    message_set_reason(out, reason);
    message_seen(out, "%zu of the %zu required voters can connect to %.300s; from this pod, %s",
                 reached->reached_count < reached->needed ? reached->reached_count : reached->needed, reached->needed,
                 reached->url, reach_text(reached->from_here));
    if (denied[0] != '\0')
        message_seen(out, "; it is unreachable from %s", denied);
}

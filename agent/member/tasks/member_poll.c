#include "member_poll.h"

#include <string.h>

#include "usher/destructive/destructive.h"
#include "usher/member/join/apply.h"
#include "usher/member/join/observe.h"
#include "usher/util/bounded_text.h"

enum { ASK_MS = 1000 };

const char *member_poll_address_of(const struct iteration *iteration, struct member_id id)
{
    const struct usher *usher = iteration->usher;
    return member_id_equals(id, iteration->id) ? usher->settings->local_endpoint : usher_address_of(usher, id);
}

void member_poll_begin(struct member_poll *member_poll, struct member_id about, const char *address)
{
    member_poll->about = about;
    member_poll->took_ms = 0;
    member_poll->count = 1;
    member_poll->queries[0] = (struct member_query){.address = address, .source = STATUS_FROM_REQUEST};
    member_poll->reads_metrics = false;
    member_poll->voter_count = 0;
}

size_t member_poll_add(struct member_poll *member_poll, const char *address)
{
    for (size_t i = 0; i < member_poll->count; i++)
        if (member_poll->queries[i].address != NULL && url_equals(member_poll->queries[i].address, address))
            return i;
    if (member_poll->count == MEMBER_POLL_MAX)
        return 0;
    member_poll->queries[member_poll->count] = (struct member_query){.address = address, .source = STATUS_FROM_REQUEST};
    return member_poll->count++;
}

void member_poll_add_voters(struct member_poll *member_poll, const struct iteration *iteration)
{
    const struct usher *usher = iteration->usher;
    const struct member_list *list = &usher->view.list;
    bool is_wrong = member_list_voter_count(list) == 0; /* every cluster has a voter */

    member_poll->reads_metrics = true;
    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        const char *address = member_poll_address_of(iteration, member->id);
        bool votes =
            !member->is_learner || (is_wrong && cluster_view_may_vote(&usher->view, iteration->cluster, member));
        if (!votes || member_id_equals(member->id, member_poll->about))
            continue;
        member_poll->voters[member_poll->voter_count++] = member->id;
        if (address != NULL)
            (void)member_poll_add(member_poll, address);
    }
}

void member_poll_run(struct member_poll *member_poll, const struct iteration *iteration)
{
    const struct world *world = iteration->usher->world;
    int64_t began_ms = iteration_now_ms(iteration);

    if (member_poll->queries[0].address == NULL)
        return;
    for (size_t i = 1; i < member_poll->count && member_poll->reads_metrics; i++)
        member_poll->queries[i].about = member_poll->about;
    world->etcd.ask(world->self, member_poll->queries, member_poll->count, deadline_in_ms(ASK_MS));
    member_poll->took_ms = iteration_now_ms(iteration) - began_ms;
}

size_t member_poll_find(const struct member_poll *member_poll, const struct iteration *iteration, struct member_id id)
{
    for (size_t i = 1; i < member_poll->count; i++)
        if (member_poll->queries[i].responded == TRI_YES &&
            member_id_equals(member_poll->queries[i].status.member, id) &&
            !cluster_id_differs(member_poll->queries[i].status.cluster, iteration->cluster))
            return i;
    return 0;
}

/* --- progress --- */
enum { STATUS_MS = 1000, POLL_AGAIN_MS = 20, SUBSTITUTE_KEPT_MS = 10 * 1000 };

static void take_learner(const struct iteration *iteration, struct member_id learner, const struct etcd_status *status,
                         bool is_known, struct promote_facts *facts)
{
    facts->own_read_at_ms = facts->now_ms = iteration_now_ms(iteration);
    facts->own_answers = is_known && member_id_equals(status->member, learner) &&
                         !cluster_id_differs(status->cluster, iteration->cluster);
    if (!facts->own_answers)
        return;
    facts->own_is_learner = status->is_learner;
    facts->own_leader = status->leader;
    facts->own_applied = status->raft_applied_index;
    facts->own_db_bytes = status->db_size_bytes;
}

static bool is_just_behind(const struct promote_facts *facts)
{
    return facts->own_answers && facts->leader_answers && facts->own_applied < facts->leader_committed &&
           facts->leader_committed - facts->own_applied <= PROMOTE_NEAR_ENTRIES;
}

/* Both statuses were requested at once, and the leader's is delayed by the network, so under write load a learner in
 * another region always appears to lag. The entries committed by then take as long to arrive as that response. So poll
 * the learner for the same time again, until it has them. */
static void await_committed_entries(const struct iteration *iteration, struct member_id learner, const char *address,
                                    struct promote_facts *facts)
{
    const struct world *world = iteration->usher->world;
    int64_t took_ms = facts->own_read_at_ms - facts->leader_read_at_ms;
    struct deadline until = deadline_in_ms(took_ms < SYNC_WINDOW_MS / 2 ? took_ms : SYNC_WINDOW_MS / 2);

    while (is_just_behind(facts) && deadline_left_ms(until) > 0 &&
           !world->clock.wait(world->self, deadline_earlier(until, deadline_in_ms(POLL_AGAIN_MS)))) {
        struct etcd_status status = {0};
        bool is_known = survey_status(world, address, deadline_in_ms(STATUS_MS), &status);
        take_learner(iteration, learner, &status, is_known, facts);
    }
}

/* Prefers the leader that the learner has just reported: the iteration's poll may predate its first leader. */
static struct member_id leader_of(const struct iteration *iteration, const struct promote_facts *facts)
{
    return member_id_is_known(facts->own_leader) ? facts->own_leader : iteration->own.leader;
}

static bool uses_substitute(const struct leader_watch *watch, struct member_id leader)
{
    return member_id_is_known(watch->unreachable_leader) && member_id_equals(watch->unreachable_leader, leader);
}

/* Marks `leader` as unreachable, or with 0 queries the leader directly again. A change resets the traffic watch, whose
 * counter then has another source. */
static void set_unreachable_leader(struct leader_watch *watch, struct member_id leader, int64_t now_ms)
{
    if (watch->unreachable_leader.value != leader.value)
        *watch = (struct leader_watch){
            .unreachable_leader = leader, .unreachable_since_ms = now_ms, .noop_at_ms = watch->noop_at_ms};
}

/* Returns where to query the commit index. A linearizable read has just shown that any serving voter knows it. */
static const char *commit_index_source(const struct iteration *iteration, struct leader_watch *watch,
                                       struct member_id learner, int64_t now_ms)
{
    const struct usher *usher = iteration->usher;

    if (now_ms - watch->unreachable_since_ms >= SUBSTITUTE_KEPT_MS)
        set_unreachable_leader(watch, (struct member_id){0}, now_ms);
    return uses_substitute(watch, iteration->own.leader) ? usher_some_voter(usher, learner)
                                                         : usher_address_of(usher, iteration->own.leader);
}

/* Takes the commit index from the leader, or from a voter that follows it. */
static void take_leader(const struct iteration *iteration, struct leader_watch *watch, const struct etcd_status *status,
                        bool is_known, struct promote_facts *facts)
{
    struct member_id leader = leader_of(iteration, facts);

    facts->leader_answers =
        is_known && member_id_is_known(leader) && member_id_equals(status->leader, leader) &&
        (member_id_equals(status->member, leader) || (uses_substitute(watch, leader) && !status->is_learner));
    if (!facts->leader_answers) {
        set_unreachable_leader(watch, leader, facts->leader_read_at_ms);
        return;
    }
    facts->leader_committed = status->raft_index;
    facts->leader_db_bytes = status->db_size_bytes;
    if (member_id_equals(status->member, leader))
        set_unreachable_leader(watch, (struct member_id){0}, facts->leader_read_at_ms);
}

void progress_read(const struct iteration *iteration, struct leader_watch *watch, struct member_poll *member_poll,
                   struct promote_facts *facts)
{
    /* According to the member list; only its own status has yet to confirm it. */
    bool is_voter = facts->list_shows_learner == TRI_NO;
    const char *source;
    size_t at, leader;

    facts->leader_read_at_ms = iteration_now_ms(iteration);
    source = is_voter ? NULL : commit_index_source(iteration, watch, member_poll->about, facts->leader_read_at_ms);
    at = source != NULL ? member_poll_add(member_poll, source) : 0;
    member_poll_run(member_poll, iteration);
    take_learner(iteration, member_poll->about, &member_poll->queries[0].status,
                 member_poll->queries[0].responded == TRI_YES, facts);
    if (is_voter)
        return;
    leader = member_poll_find(member_poll, iteration, leader_of(iteration, facts));
    at = leader > 0 ? leader : at;
    take_leader(iteration, watch, &member_poll->queries[at].status,
                at > 0 && member_poll->queries[at].responded == TRI_YES, facts);
    await_committed_entries(iteration, member_poll->about, member_poll->queries[0].address, facts);
}

/* An idle cluster has nothing to apply. Listing the alarms appends a Raft entry without changing anything. */
static void append_noop_entry(const struct iteration *iteration, struct leader_watch *watch, struct member_id learner)
{
    const struct world *world = iteration->usher->world;
    const char *address = usher_some_voter(iteration->usher, learner);
    int64_t now_ms = iteration_now_ms(iteration);
    struct etcd_answer answer = {0};

    if (address == NULL || now_ms - watch->noop_at_ms < STATUS_MS)
        return;
    watch->noop_at_ms = now_ms;
    world->etcd.propose_noop(world->self, address, deadline_in_ms(STATUS_MS), &answer);
}

enum tri progress_leader_has_traffic(const struct iteration *iteration, struct leader_watch *watch,
                                     const struct member_poll *member_poll, const struct promote_facts *facts)
{
    struct member_id leader = leader_of(iteration, facts);
    size_t at = member_poll_find(member_poll, iteration, leader);
    /* Only the leader sends log entries, and it continues only for a member that responds. */
    struct peer_metrics reading = {.was_read = true, .has_received_bytes = true, .received_bytes = facts->own_applied};
    enum tri has_traffic;

    if (!uses_substitute(watch, leader))
        reading = at > 0 ? member_poll->queries[at].metrics : (struct peer_metrics){0};
    has_traffic =
        peer_metrics_judge_traffic(&watch->traffic, leader, member_poll->about, &reading, iteration_now_ms(iteration));
    if (uses_substitute(watch, leader) && has_traffic != TRI_YES)
        append_noop_entry(iteration, watch, member_poll->about);
    return has_traffic;
}

void progress_promote(const struct iteration *iteration, const struct leader_watch *watch, struct member_id learner,
                      struct etcd_answer *out)
{
    const struct usher *usher = iteration->usher;
    const struct world *world = usher->world;
    const char *address =
        uses_substitute(watch, iteration->own.leader) ? NULL : usher_address_of(usher, iteration->own.leader);

    *out = (struct etcd_answer){.outcome = CALL_NOT_SENT};
    if (address != NULL)
        world->destructive->promote(world->self, address, learner, deadline_in_ms(WRITE_CALL_MS), out);
    address = usher_some_voter(usher, learner);
    if (out->outcome == CALL_NOT_SENT && address != NULL)
        world->destructive->promote(world->self, address, learner, deadline_in_ms(WRITE_CALL_MS), out);
}

/* --- reachability --- */
enum { REACH_MS = 1000, FAR_MS = 100 };

/* Several members may share an address, behind NAT or on one machine. Its connection counts for one of them: the first
 * whose gauge is set, because that voter has a connection anyway, or else the first. */
static bool has_address_of_another(const struct member_poll *member_poll, size_t at)
{
    const struct peer_metrics *voter = &member_poll->queries[at].metrics;

    for (size_t i = 1; i < member_poll->count; i++) {
        const struct peer_metrics *other = &member_poll->queries[i].metrics;
        bool comes_first = other->shows_connected == voter->shows_connected ? i < at : other->shows_connected;
        if (comes_first && memcmp(other->address, voter->address, TCP_ADDRESS_BYTES) == 0)
            return true;
    }
    return false;
}

/* The local TCP table shows which peers connect to our member. Unused while another learner exists: it connects too. */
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
    const struct peer_metrics *metrics = &member_poll->queries[at].metrics;
    bool is_ours = member_id_equals(member_poll->about, iteration->id);

    out->is_up = !metrics->was_read ? TRI_UNKNOWN : metrics->shows_connected ? TRI_YES : TRI_NO;
    out->response_ms = metrics->response_ms;
    out->is_here = is_ours && metrics->is_here;
    if (is_ours && !metrics->is_here && !has_address_of_another(member_poll, at))
        out->held_ms = tcp_callers_held_ms(&reached->callers, metrics->address, iteration_now_ms(iteration));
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
        if (reached_is_denied(&facts->voters[i]))
            reached->denied[reached->denied_count++] = facts->voters[i].id;
}

/* True if no request is needed: reachability is already proven, or there is no other voter or no member list. */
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
    facts.election_timeout_ms = observe_election_timeout_ms(iteration->usher);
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
    case REACH_NO_NAME: return "the host name does not resolve";
    case REACH_REFUSED: return "the connection is refused";
    case REACH_TIMEOUT: return "the connection times out";
    case REACH_ACCEPTS: return "the connection succeeds";
    case REACH_UNKNOWN: break;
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

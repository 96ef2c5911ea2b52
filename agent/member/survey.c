#include "usher/member/survey.h"

#include <stdlib.h>

enum { QUERIES_MAX = 3 * MEMBERS_MAX }; /* an agent and two URLs for each member of the largest cluster */
enum { TRAFFIC_MS = 1000, TRAFFIC_EVERY_MS = 50 };

struct round {
    size_t count;
    struct member_query *queries;
    size_t members[QUERIES_MAX]; /* the index of the member that each query is about */
};

static bool is_wanted(const bool *wanted_or_null, size_t index)
{
    return wanted_or_null == NULL || wanted_or_null[index];
}

static size_t count_queries(const struct survey *survey, const bool *wanted)
{
    size_t count = 0;

    for (size_t i = 0; i < survey->count; i++)
        count += is_wanted(wanted, i) ? survey->of[i].url_count + (survey->of[i].agent.report != NULL ? 1 : 0) : 0;
    return count < QUERIES_MAX ? count : QUERIES_MAX;
}

static void add_query(struct round *round, size_t member, struct member_query query)
{
    if (round->count == QUERIES_MAX)
        return;
    round->members[round->count] = member;
    round->queries[round->count++] = query;
}

/* Every member's first URL comes before any second one, in case not all fit. */
static void choose_queries(const struct survey *survey, const bool *wanted, struct round *round)
{
    for (size_t i = 0; i < survey->count; i++)
        if (is_wanted(wanted, i) && survey->of[i].agent.report != NULL)
            add_query(round, i, (struct member_query){.agent = survey->of[i].agent});
    for (size_t url = 0; url <= MEMBER_URLS_MAX; url++)
        for (size_t i = 0; i < survey->count; i++)
            if (is_wanted(wanted, i) && url < survey->of[i].url_count)
                add_query(round, i,
                          (struct member_query){.address = survey->of[i].urls[url], .source = survey->source});
}

/* On another host than the member's, a proxy may accept connections that it cannot forward. */
static bool is_own_port(const struct surveyed_member *member, const char *address)
{
    return member->peer_url != NULL && url_has_host_of(address, member->peer_url);
}

/* A read waits for the applied index. But after a snapshot, etcd reports the old one until it applies the next entry,
 * although it serves. So that index counts only against a member that has missed a read. */
static bool is_behind(const struct survey *survey, const struct surveyed_member *member)
{
    const struct etcd_status *status = &member->status;
    uint64_t index =
        member->has_missed_read && status->raft_applied_index != 0 ? status->raft_applied_index : status->raft_index;

    return index != 0 && index < survey->committed_index;
}

static void take_result(const struct survey *survey, const struct member_query *query, struct surveyed_member *member)
{
    const struct etcd_status *status = &query->status;

    if (query->agent.report != NULL)
        member->signs.is_stalled = query->agent.report->responded && query->agent.report->disk.state == DISK_STALLED;
    if (member->address != NULL)
        return;
    if (query->responded == TRI_NO && member->signs.response == RESPONSE_UNKNOWN)
        member->signs.response = RESPONSE_NONE;
    member->signs.is_unresponsive |= query->was_left_waiting && is_own_port(member, query->address);
    member->signs.has_closed_port |= query->was_refused && is_own_port(member, query->address);
    if (query->responded != TRI_YES || !member_id_equals(status->member, member->id))
        return;
    member->address = query->address;
    member->status = *status;
    member->links = query->links;
    if (cluster_id_differs(status->cluster, survey->cluster))
        return;
    member->signs.response = query->sees_leader ? RESPONSE_HAS_LEADER : RESPONSE_NO_QUORUM;
    member->signs.is_behind = is_behind(survey, member);
}

void survey_ask(struct survey *survey, const struct world *world, const bool *wanted_or_null, struct deadline deadline)
{
    size_t count = count_queries(survey, wanted_or_null);
    struct round round = {.queries = count > 0 ? calloc(count, sizeof *round.queries) : NULL};

    if (round.queries == NULL)
        return;
    choose_queries(survey, wanted_or_null, &round);
    world->etcd.ask(world->self, round.queries, round.count, deadline);
    for (size_t i = 0; i < round.count; i++)
        take_result(survey, &round.queries[i], &survey->of[round.members[i]]);
    free(round.queries);
}

uint64_t survey_highest_index(const struct survey *survey)
{
    uint64_t index = 0;

    for (size_t i = 0; i < survey->count; i++) {
        const struct etcd_status *status = &survey->of[i].status;
        if (!cluster_id_differs(status->cluster, survey->cluster) && status->raft_index > index)
            index = status->raft_index;
    }
    return index;
}

static const char *leader_address(const struct survey *survey)
{
    for (size_t i = 0; i < survey->count; i++) {
        const struct surveyed_member *member = &survey->of[i];
        if (member_id_equals(member->id, survey->leader) && member_health_judge(&member->signs) == MEMBER_HEALTHY)
            return member->address != NULL ? member->address : member->urls[0];
    }
    return NULL;
}

/* Reads the leader's metrics about each member whose sample is still open. Returns true if one remains open. */
static bool sample_traffic(struct survey *survey, const struct world *world, const char *leader, struct deadline by,
                           struct traffic_sample samples[MEMBERS_MAX])
{
    struct member_query queries[MEMBERS_MAX];
    size_t members[MEMBERS_MAX], count = 0;
    bool is_any_open = false;

    for (size_t i = 0; i < survey->count; i++)
        if (samples[i].is_open) {
            members[count] = i;
            queries[count++] = (struct member_query){
                .address = leader, .about = survey->of[i].id, .reads_replication = !samples[i].has_caught_up};
        }
    if (count > 0)
        world->etcd.ask(world->self, queries, count, deadline_earlier(by, deadline_in_ms(PEER_METRICS_READ_MS)));
    for (size_t k = 0; k < count; k++) {
        traffic_sample_add(&samples[members[k]], &queries[k].metrics, &queries[k].replication,
                           &survey->of[members[k]].signs);
        is_any_open |= samples[members[k]].is_open;
    }
    return is_any_open;
}

/* A healthy member's client URL may be unreachable from here: old machines advertise localhost, and other networks use
 * their own names. The leader knows, because it receives traffic from every running member many times a second. */
void survey_measure_traffic(struct survey *survey, const struct world *world, struct deadline by)
{
    const char *leader = leader_address(survey);
    struct traffic_sample samples[MEMBERS_MAX] = {{.is_open = false}};
    struct deadline until;

    for (size_t i = 0; i < survey->count; i++)
        samples[i].is_open = survey->of[i].is_started_voter && member_health_depends_on_traffic(&survey->of[i].signs);
    if (leader == NULL || !sample_traffic(survey, world, leader, by, samples))
        return;
    until = deadline_earlier(by, deadline_in_ms(TRAFFIC_MS));
    do
        (void)world->clock.wait(world->self, deadline_in_ms(TRAFFIC_EVERY_MS));
    while (sample_traffic(survey, world, leader, by, samples) && deadline_left_ms(until) > 0);
}

/* A port that has accepted the connection is asked again, to see whether it leaves requests unanswered. */
static bool was_silent_in_poll(const struct cluster_view *view, const char *url)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (url_equals(view->endpoints[i].address, url))
            return !member_id_is_known(view->endpoints[i].member) && view->endpoints[i].reach != REACH_ACCEPTS;
    return false;
}

/* The address at which a member responded to the poll need not be one of its URLs. */
void survey_begin(struct survey *survey, const struct cluster_view *view, enum poll_extent extent)
{
    survey->source = STATUS_FROM_REQUEST;
    survey->cluster = view->cluster;
    survey->leader = cluster_view_reported_leader(view);
    survey->committed_index = cluster_view_served_index(view);
    survey->count = view->list.count;
    for (size_t i = 0; i < survey->count; i++) {
        const struct member *listed = &view->list.members[i];
        const struct endpoint_view *seen = cluster_view_find_endpoint(view, view->cluster, listed->id);
        struct surveyed_member *member = &survey->of[i];
        *member = (struct surveyed_member){.id = listed->id,
                                           .is_started_voter = !listed->is_learner && member_is_started(listed),
                                           .signs = member_signs_in_view(view, listed->id)};
        member->peer_url = listed->peer_urls.count > 0 ? listed->peer_urls.url[0] : NULL;
        member->has_missed_read = seen != NULL && member->signs.response != RESPONSE_SERVES;
        if (seen != NULL)
            member->urls[member->url_count++] = seen->address;
        for (size_t k = 0; k < listed->client_urls.count; k++) {
            const char *url = listed->client_urls.url[k];
            if ((seen == NULL || !url_equals(seen->address, url)) &&
                (extent == POLL_ENDED_EARLY || !was_silent_in_poll(view, url)))
                member->urls[member->url_count++] = url;
        }
    }
}

void survey_members(const struct world *world, const struct cluster_view *view, const bool wanted[MEMBERS_MAX],
                    struct deadline deadline, struct survey *out)
{
    survey_begin(out, view, POLL_ENDED_EARLY);
    survey_ask(out, world, wanted, deadline);
}

void survey_health(const struct world *world, const struct cluster_view *view, enum poll_extent extent,
                   struct quorum_health *out)
{
    survey_health_by(world, view, extent, deadline_never(), out);
}

void survey_health_by(const struct world *world, const struct cluster_view *view, enum poll_extent extent,
                      struct deadline by, struct quorum_health *out)
{
    struct survey survey;
    bool wanted[MEMBERS_MAX] = {false};

    *out = (struct quorum_health){0};
    if (view->live != LIVE_REACHABLE)
        return;
    survey_begin(&survey, view, extent);
    for (size_t i = 0; i < survey.count; i++)
        wanted[i] =
            member_health_judge(&survey.of[i].signs) != MEMBER_HEALTHY && member_is_started(&view->list.members[i]);
    survey_ask(&survey, world, wanted, deadline_earlier(by, deadline_in_ms(HEALTH_POLL_MS)));
    survey_measure_traffic(&survey, world, by);
    for (size_t i = 0; i < survey.count; i++) {
        out->is_healthy[i] = member_health_judge(&survey.of[i].signs) == MEMBER_HEALTHY;
        out->is_silent[i] = survey.of[i].signs.response == RESPONSE_NONE;
    }
}

bool survey_status(const struct world *world, const char *address, struct deadline deadline, struct etcd_status *out)
{
    struct member_query query = {.address = address, .source = STATUS_FROM_REQUEST};

    world->etcd.ask(world->self, &query, 1, deadline);
    if (query.responded == TRI_YES)
        *out = query.status;
    return query.responded == TRI_YES;
}

void survey_peer_metrics(const struct world *world, const char *const *addresses, size_t count, struct member_id about,
                         struct deadline deadline, struct peer_metrics *out_readings)
{
    struct member_query queries[MEMBERS_MAX];

    if (count == 0)
        return;
    for (size_t i = 0; i < count; i++)
        queries[i] = (struct member_query){.address = addresses[i], .about = about};
    world->etcd.ask(world->self, queries, count, deadline);
    for (size_t i = 0; i < count; i++)
        out_readings[i] = queries[i].metrics;
}

struct peer_metrics survey_peer(const struct world *world, const char *address, struct member_id about)
{
    struct member_query query = {.address = address, .about = about};

    world->etcd.ask(world->self, &query, 1, deadline_in_ms(PEER_METRICS_READ_MS));
    return query.metrics;
}

/* A joining member has no client URL yet, but its peer URL leads to the same host. */
void survey_agent(const struct world *world, const struct member_list *list, struct member_id only,
                  struct deadline deadline, struct agent_report out[MEMBERS_MAX])
{
    struct member_query queries[MEMBERS_MAX];
    size_t count = 0;

    for (size_t i = 0; i < list->count; i++) {
        const struct member *member = &list->members[i];
        const struct url_list *urls = member_is_started(member) ? &member->client_urls : &member->peer_urls;
        out[i] = (struct agent_report){0};
        if (!member_id_is_known(only) || member_id_equals(member->id, only))
            queries[count++] = (struct member_query){
                .agent = {.member = member->id, .url = urls->count > 0 ? urls->url[0] : "", .report = &out[i]}};
    }
    if (count > 0)
        world->etcd.ask(world->self, queries, count, deadline);
}

void survey_agents(const struct world *world, const struct member_list *list, struct deadline deadline,
                   struct agent_report out[MEMBERS_MAX])
{
    survey_agent(world, list, (struct member_id){0}, deadline, out);
}

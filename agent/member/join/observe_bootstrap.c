/* Queries the other agents when this volume is empty and no cluster responds. Their reports stand in for an etcd that
 * is down, also behind a port that accepts every connection (a container's port mapping, a load balancer). */
#include <stdio.h>
#include <string.h>

#include "member/join/rules/bootstrap_peers.h"
#include "observe_needs.h"
#include "usher/member/join/observe.h"

/* Queries the agents at all endpoints whose host is up, in parallel. The other entries stay UNKNOWN. */
static void query_other_agents(const struct usher *usher, struct peer_agent out_agents[ENDPOINTS_MAX])
{
    const struct world *world = usher->world;
    const struct cluster_view *view = &usher->view;
    struct peer_agent answers[ENDPOINTS_MAX] = {{0}};
    const char *urls[ENDPOINTS_MAX];
    size_t index_of[ENDPOINTS_MAX] = {0}, count = 0;

    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].reach == REACH_REFUSED || view->endpoints[i].reach == REACH_ACCEPTS) {
            urls[count] = view->endpoints[i].address;
            index_of[count++] = i;
        }
    world->agents.read_states(world->self, urls, count, deadline_in_ms(REACHABILITY_MS), answers);
    for (size_t i = 0; i < count; i++) {
        out_agents[index_of[i]] = answers[i];
        /* This agent itself, reached through a load balancer or localhost. */
        if (url_list_contains(&usher->settings->client_urls, answers[i].client_url))
            out_agents[index_of[i]].is_first_endpoint = TRI_NO;
    }
}

static bool is_url(const char *endpoint) { return strncmp(endpoint, "http", 4) == 0; }

/* Returns the index of our own URL in --endpoints, under any spelling; the number of endpoints if it is not there. */
static size_t find_our_position(const struct usher *usher)
{
    const struct settings *settings = usher->settings;
    const struct url_list *ours = &settings->client_urls;
    const char *urls[MEMBER_URLS_MAX + ENDPOINT_TEXTS_MAX];
    struct resolved_url resolved[MEMBER_URLS_MAX + ENDPOINT_TEXTS_MAX] = {{0}};
    size_t count = ours->count;

    for (size_t i = 0; i < settings->endpoint_count; i++)
        if (url_list_contains(ours, settings->endpoints[i]))
            return i;
    for (size_t i = 0; i < ours->count; i++)
        urls[i] = ours->url[i];
    for (size_t i = 0; i < settings->endpoint_count; i++)
        if (is_url(settings->endpoints[i]))
            urls[count++] = settings->endpoints[i];
    if (ours->count > 0 && count > ours->count)
        usher->world->network.resolve_urls(usher->world->self, urls, count, deadline_in_ms(REACHABILITY_MS), resolved);
    count = ours->count;
    for (size_t i = 0; i < settings->endpoint_count; i++)
        if (is_url(settings->endpoints[i]) && resolved_urls_overlap(resolved, ours->count, &resolved[count++], 1))
            return i;
    return settings->endpoint_count;
}

/* Lists the endpoints before ours; none if our URL is not in --endpoints. */
static size_t find_before_us(const struct usher *usher, const char *out_before_us[ENDPOINT_TEXTS_MAX])
{
    const struct settings *settings = usher->settings;
    size_t our_position = find_our_position(usher), count = 0;

    for (size_t i = 0; our_position < settings->endpoint_count && i < our_position; i++)
        if (is_url(settings->endpoints[i])) /* a name for several members has no order */
            out_before_us[count++] = settings->endpoints[i];
    return count;
}

/* An older volume may hold a cluster that neither the record nor a ready pod shows any more. The other pods are
 * configured like ours, so they can report while they wait only if we run with --with-init. */
static void check_older_volumes(struct usher *usher, const struct peer_agent *agents)
{
    const struct world *world = usher->world;
    struct join_facts *facts = &usher->facts;
    struct older_volumes older = {0};

    if (!bootstrap_peers_checks_older_volumes(facts, usher->settings->with_init))
        return;
    if (world->kube.find_older_volumes(world->self, &facts->set, deadline_in_ms(CLAIMS_READ_MS), &older))
        facts->bootstrap.has_older_volume =
            bootstrap_peers_older_volume_unreported(facts, agents, &older, &facts->bootstrap.older_ordinal);
    else
        facts->set.answer = API_UNKNOWN; /* a partial result counts as unknown */
}

/* An agent that may bootstrap by the record registers as its reader, and reports that ID. The list is read after the
 * other agents have responded, so any of them that shares this record is already in it. Returns NULL if this agent did
 * not register; a record that it cannot write allows no bootstrap. */
static const struct record_readers *register_as_reader(struct usher *usher, struct record_readers *out)
{
    const struct record_store *store = &usher->record_store;

    out->ours_is_published = usher->observed.reader[0] != '\0';
    if (store->readers == NULL || !bootstrap_may_claim(&usher->facts)) {
        usher->observed.reader[0] = '\0';
        return NULL;
    }
    if (!out->ours_is_published)
        snprintf(usher->observed.reader, sizeof usher->observed.reader, "%016llx",
                 (unsigned long long)usher->world->clock.random(usher->world->self));
    if (store->readers(store->self, usher->observed.reader, deadline_in_ms(RECORD_READ_MS), out->ids,
                       &usher->observed.record_problem))
        return out;
    usher->record = (struct set_record){.state = RECORD_UNREADABLE};
    usher->observed.reader[0] = '\0';
    return NULL;
}

/* The client URLs of these members are guesses, so only their peer URLs can prove that they are down. */
static void check_listed_peers(struct usher *usher)
{
    const struct settings *settings = usher->settings;
    const char *urls[ENDPOINT_TEXTS_MAX];
    enum reach reach[ENDPOINT_TEXTS_MAX] = {REACH_UNKNOWN};
    size_t count = settings->listed_peer_count;

    if (count == 0)
        return;
    for (size_t i = 0; i < count; i++)
        urls[i] = settings->listed_peers[i];
    usher->world->network.probe(usher->world->self, urls, count, deadline_in_ms(REACHABILITY_MS), reach);
    for (size_t i = 0; i < count; i++)
        if (reach[i] != REACH_REFUSED && reach[i] != REACH_NO_NAME)
            memcpy(usher->facts.bootstrap.listed_peer, settings->listed_peers[i], URL_BYTES);
}

void observe_other_agents(struct usher *usher)
{
    struct join_facts *facts = &usher->facts;
    const char *before_us[ENDPOINT_TEXTS_MAX];
    size_t count = find_before_us(usher, before_us);
    struct peer_agent agents[ENDPOINTS_MAX] = {{0}};
    struct record_readers readers;

    query_other_agents(usher, agents);
    if (bootstrap_peers_ports_are_unclear(facts))
        bootstrap_peers_trust_empty(&usher->view, agents);
    facts->bootstrap = bootstrap_peers_evaluate(facts, agents, register_as_reader(usher, &readers), before_us, count);
    check_older_volumes(usher, agents);
    check_listed_peers(usher);
    /* An agent with another name does not count. */
    usher->observed.is_first_endpoint = facts->bootstrap.bootstrapper[0] == '\0' ? TRI_YES : TRI_NO;
}

void observe_candidacy(struct usher *usher)
{
    const char *before_us[ENDPOINT_TEXTS_MAX];

    usher->observed.is_first_endpoint = find_before_us(usher, before_us) == 0 ? TRI_YES : TRI_NO;
    (void)register_as_reader(usher, &(struct record_readers){0});
}

#include "url_decision.h"

#include "usher/cluster/peer_url_kind.h"

static const struct member *our_voter(const struct url_facts *facts)
{
    const struct member *ours;

    if (facts->view == NULL || facts->view->live != LIVE_REACHABLE ||
        !cluster_id_equals(facts->view->cluster, facts->cluster))
        return NULL;
    ours = member_list_find(&facts->view->list, facts->ours);
    return ours == NULL || ours->is_learner ? NULL : ours;
}

bool url_has_moved(const struct url_list *registered, const struct url_list *peer_urls)
{
    return registered->count > 0 && peer_urls->count > 0 && !url_list_overlaps(registered, peer_urls);
}

bool url_entry_is_stale(const struct url_facts *facts)
{
    const struct member *ours = our_voter(facts);
    return ours != NULL && facts->peer_urls != NULL && url_has_moved(&ours->peer_urls, facts->peer_urls);
}

static bool is_other_voter(const struct url_facts *facts, size_t index)
{
    const struct member *member = &facts->view->list.members[index];

    return !member->is_learner && !member_id_equals(member->id, facts->ours);
}

static bool any_voter_reports(const struct url_facts *facts, enum peer_dial dial)
{
    const struct member_list *list = &facts->view->list;
    const struct member *ours = member_list_find(list, facts->ours);

    for (size_t from = 0; ours != NULL && from < list->count; from++)
        if (is_other_voter(facts, from) && facts->dials[from][ours - list->members] == dial)
            return true;
    return false;
}

enum tri url_is_connected(const struct url_facts *facts)
{
    if (any_voter_reports(facts, DIAL_WORKS) || any_voter_reports(facts, DIAL_PENDING))
        return TRI_YES;
    return any_voter_reports(facts, DIAL_FAILS) || any_voter_reports(facts, DIAL_PROBED) ? TRI_NO : TRI_UNKNOWN;
}

enum peer_dial url_judge_entry(const struct url_facts *facts)
{
    if (any_voter_reports(facts, DIAL_FAILS))
        return DIAL_FAILS;
    if (any_voter_reports(facts, DIAL_PENDING))
        return DIAL_PENDING;
    /* A probe does not say whose peer port has answered. Another voter's gauge does. */
    return any_voter_reports(facts, DIAL_PROBED) && !any_voter_reports(facts, DIAL_WORKS) ? DIAL_FAILS : DIAL_WORKS;
}

/* This keeps a wrong URL from spreading to a second member. */
static bool others_dial_each_other(const struct url_facts *facts)
{
    for (size_t from = 0; from < facts->view->list.count; from++)
        for (size_t to = 0; to < facts->view->list.count; to++)
            if (from != to && is_other_voter(facts, from) && is_other_voter(facts, to) &&
                facts->dials[from][to] != DIAL_WORKS)
                return false;
    return true;
}

/* Our URLs were in use before an update that was never proven. */
static bool is_revert(const struct url_facts *facts)
{
    return facts->proven != NULL && url_list_overlaps(facts->proven, facts->peer_urls);
}

/* Some charts advertise the pod's bare name, and etcd's default is localhost, while the listed URL works. */
static bool narrows_scope(const struct url_facts *facts, const struct member *ours)
{
    return !is_revert(facts) && url_list_scope(facts->peer_urls) > url_list_scope(&ours->peer_urls);
}

static bool loses_stable_name(const struct url_facts *facts, const struct member *ours)
{
    return facts->is_pod && !is_revert(facts) && url_list_has_stable_name(&ours->peer_urls) &&
           !url_list_has_stable_name(facts->peer_urls);
}

/* The member that was listed with our URL has moved on, so the other spelling is no longer needed. */
static bool is_listed_respelled(const struct url_facts *facts, const struct member *ours)
{
    char url[URL_BYTES];

    for (size_t i = 0; i < facts->peer_urls->count; i++)
        if (!url_respell(facts->peer_urls->url[i], url) || !url_list_contains(&ours->peer_urls, url))
            return false;
    return true;
}

static bool has_lost_address(const struct url_facts *facts, const struct member *ours)
{
    for (size_t i = 0; i < ours->peer_urls.count; i++)
        if (facts->former_reach[i] != REACH_REFUSED && facts->former_reach[i] != REACH_TIMEOUT)
            return false;
    return !url_list_has_name(&ours->peer_urls);
}

/* A failing IP address has moved, but a name may only be missing from DNS for a while. */
static bool may_replace_while_running(const struct url_facts *facts, const struct member *ours)
{
    enum tri is_connected = url_is_connected(facts);

    if (is_listed_respelled(facts, ours))
        return member_list_find_by_peer_url(&facts->view->list, facts->peer_urls) == NULL;
    if (url_list_has_addresses_of(facts->peer_urls, &ours->peer_urls)) /* a port serves only one scheme */
        return is_connected != TRI_YES;
    if (member_list_voter_count(&facts->view->list) == 1)
        return !narrows_scope(facts, ours);
    if (is_connected != TRI_NO) /* without metrics, as on a client port that serves only gRPC */
        return is_connected == TRI_UNKNOWN && !facts->was_connected && has_lost_address(facts, ours);
    if (!url_list_has_name(&ours->peer_urls) || facts->disconnected_ms >= URL_NAME_FAILED_MS)
        return true;
    return others_dial_each_other(facts) && !narrows_scope(facts, ours);
}

/* True if the member is healthy, and on a different host than our URLs, for example after two volumes were swapped. */
static bool runs_elsewhere(const struct url_facts *facts, const struct member *member)
{
    bool is_healthy = facts->health.is_healthy[member - facts->view->list.members];

    for (size_t i = 0; i < member->client_urls.count; i++)
        for (size_t k = 0; k < facts->peer_urls->count; k++)
            is_healthy &= !url_has_host_of(member->client_urls.url[i], facts->peer_urls->url[k]);
    return is_healthy && member->client_urls.count > 0;
}

static bool every_name_resolves(const struct url_facts *facts)
{
    for (size_t i = 0; i < facts->peer_urls->count; i++)
        if (facts->reach[i] == REACH_NO_NAME || facts->reach[i] == REACH_UNKNOWN)
            return false;
    return true;
}

struct url_decision url_decide_before_start(const struct url_facts *facts, int64_t delayed_ms)
{
    const struct member *ours = our_voter(facts);

    if (!url_entry_is_stale(facts) || delayed_ms >= URL_START_DELAY_MS)
        return (struct url_decision){0};
    if (facts->holder.is_held || member_list_find_by_peer_url(&facts->view->list, facts->peer_urls) != NULL)
        return (struct url_decision){0};
    /* etcd exits if its proxy answers a dial with 403. */
    if (loses_stable_name(facts, ours) || narrows_scope(facts, ours) || (facts->is_proxied && !is_revert(facts)))
        return (struct url_decision){0};
    if (!others_dial_each_other(facts) || !every_name_resolves(facts))
        return (struct url_decision){.action = URL_WAIT, .reason = REASON_UPDATE_URLS};
    return (struct url_decision){.action = URL_UPDATE, .reason = REASON_URL_CORRECTED};
}

static struct url_decision keep_entry(enum reason reason, bool holds_pod)
{
    return (struct url_decision){.action = URL_WAIT, .reason = reason, .holds_pod = holds_pod};
}

struct url_decision url_decide(const struct url_facts *facts)
{
    const struct member *ours = our_voter(facts), *holder;

    if (!url_entry_is_stale(facts))
        return (struct url_decision){0};
    holder = member_list_find_by_peer_url(&facts->view->list, facts->peer_urls);
    if ((holder != NULL || facts->holder.is_held) && (holder == NULL || !runs_elsewhere(facts, holder)))
        return keep_entry(REASON_URL_TAKEN, true);
    for (size_t i = 0; i < facts->peer_urls->count; i++)
        if (facts->reach[i] != REACH_ACCEPTS || facts->is_rejected)
            return keep_entry(REASON_URL_UNREACHABLE, true);
    if (loses_stable_name(facts, ours))
        return keep_entry(REASON_URL_KEEPS_NAME, false);
    /* The registered URL may have gone with this change, so a rollout needs a sign that it works. */
    if (!may_replace_while_running(facts, ours))
        return keep_entry(REASON_URL_WAITS, !facts->was_connected && !narrows_scope(facts, ours));
    return (struct url_decision){
        .action = URL_UPDATE, .reason = REASON_URL_CORRECTED, .needs_other_spelling = holder != NULL};
}

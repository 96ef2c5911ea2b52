/* Checks that the peer URLs that will be in the member list, and in our --initial-cluster, are reachable from here. */
#include "observe_needs.h"
#include "usher/member/join/observe.h"

#include <stdlib.h>
#include <string.h>

/* Our URLs, and two for each of 32 members. Any further URLs stay unknown. */
enum { PROBES_MAX = MEMBER_URLS_MAX + 64 };

struct probes {
    size_t count;
    const char *urls[PROBES_MAX];
    enum reach *answers[PROBES_MAX];
};

static void add_urls(struct probes *probes, const struct url_list *urls, enum reach *answers)
{
    for (size_t i = 0; i < urls->count && probes->count < PROBES_MAX; i++) {
        probes->urls[probes->count] = urls->url[i];
        probes->answers[probes->count++] = &answers[i];
    }
}

/* One parallel call, so that all unresponsive URLs share one deadline. */
void observe_reach(struct usher *usher, struct deadline deadline)
{
    struct reachability_facts *reachability = &usher->facts.reachability;
    const struct member_list *list = &usher->view.list;
    enum reach reached[PROBES_MAX] = {REACH_UNKNOWN};
    struct probes probes = {0};

    add_urls(&probes, &usher->settings->join.peer_urls, reachability->ours);
    for (size_t i = 0; i < list->count; i++)
        add_urls(&probes, &list->members[i].peer_urls, reachability->members[i]);
    usher->world->network.probe(usher->world->self, probes.urls, probes.count, deadline, reached);
    for (size_t i = 0; i < probes.count; i++)
        *probes.answers[i] = reached[i];
    reachability->is_asked = true;
}

/* Resolves our peer URLs, then the list's, in url_holder.h's order. The caller frees the result; NULL on failure. */
static struct resolved_url *resolve_peer_urls(const struct usher *usher, const struct member_list *list,
                                              struct deadline deadline)
{
    const struct url_list *ours = &usher->settings->join.peer_urls;
    const struct world *world = usher->world;
    const char *urls[MEMBER_URLS_MAX * (MEMBERS_MAX + 1)];
    struct resolved_url *resolved;
    size_t count = 0;

    for (size_t i = 0; i < ours->count; i++)
        urls[count++] = ours->url[i];
    for (size_t i = 0; i < list->count; i++)
        for (size_t k = 0; k < list->members[i].peer_urls.count; k++)
            urls[count++] = list->members[i].peer_urls.url[k];
    resolved = count > 0 ? calloc(count, sizeof *resolved) : NULL;
    if (resolved != NULL)
        world->network.resolve_urls(world->self, urls, count, deadline, resolved);
    return resolved;
}

struct url_holder observe_url_holder(const struct usher *usher, struct member_id except, struct deadline deadline)
{
    struct resolved_url *resolved = resolve_peer_urls(usher, &usher->view.list, deadline);
    struct url_holder holder = {0};

    if (resolved != NULL)
        holder = url_holder_find(&usher->settings->join.peer_urls, &usher->view.list, resolved, except);
    free(resolved);
    return holder;
}

bool observe_resolves_to_us(const struct usher *usher, const struct url_list *urls, struct deadline deadline)
{
    const struct url_list *ours = &usher->settings->join.peer_urls;
    struct resolved_url resolved[2 * MEMBER_URLS_MAX];
    const char *asked[2 * MEMBER_URLS_MAX];
    size_t count = 0;

    if (urls->count == 0 || url_list_overlaps(urls, ours))
        return url_list_overlaps(urls, ours);
    for (size_t i = 0; i < ours->count; i++)
        asked[count++] = ours->url[i];
    for (size_t i = 0; i < urls->count; i++)
        asked[count++] = urls->url[i];
    usher->world->network.resolve_urls(usher->world->self, asked, count, deadline, resolved);
    return resolved_urls_overlap(resolved, ours->count, resolved + ours->count, urls->count);
}

/* The local etcd is not running, so a listener at our URL is another member, whose entry is not ours. */
static bool peer_port_has_listener(const struct usher *usher)
{
    const struct url_list *ours = &usher->settings->join.peer_urls;
    enum reach reached[MEMBER_URLS_MAX] = {REACH_UNKNOWN};
    const char *urls[MEMBER_URLS_MAX];
    bool is_accepted = false;

    for (size_t i = 0; i < ours->count; i++)
        urls[i] = ours->url[i];
    usher->world->network.probe(usher->world->self, urls, ours->count, deadline_in_ms(REACHABILITY_MS), reached);
    for (size_t i = 0; i < ours->count; i++)
        is_accepted |= reached[i] == REACH_ACCEPTS;
    return is_accepted;
}

/* In Kubernetes, addresses move between pods and names are unique, so only our own data's entry is checked. */
void observe_here(struct usher *usher)
{
    const struct join_facts *facts = &usher->facts;
    const struct url_list *ours = &usher->settings->join.peer_urls;
    const struct member_list *list = &usher->view.list;
    const struct member *entry = facts->wal.state == WAL_IDS ? member_list_find(list, facts->wal.member) : NULL;
    bool has_list = usher->view.live == LIVE_REACHABLE || facts->has_own_list;
    bool may_be_here = entry != NULL || (facts->wal.state == WAL_NONE && !usher->settings->in_kubernetes);
    bool is_exact_match =
        entry != NULL ? url_list_overlaps(&entry->peer_urls, ours) : member_list_find_by_peer_url(list, ours) != NULL;
    struct resolved_url *resolved = NULL;

    usher->facts.here = (struct members_here){0};
    if (has_list && may_be_here && !is_exact_match)
        resolved =
            resolve_peer_urls(usher, list, deadline_earlier(usher->observed.start_by, deadline_in_ms(REACHABILITY_MS)));
    if (resolved != NULL)
        usher->facts.here = url_find_here(ours, list, resolved);
    if (usher->facts.here.count > 0 && entry == NULL && peer_port_has_listener(usher))
        usher->facts.here.count = 0;
    free(resolved);
}

/* Our etcd is down, so an etcd at our URL that knows the cluster's members is one of them, however it is routed. */
static void identify_listener(struct usher *usher, struct deadline deadline)
{
    const struct url_list *ours = &usher->settings->join.peer_urls;
    const struct world *world = usher->world;
    struct reachability_facts *reachability = &usher->facts.reachability;

    for (size_t i = 0; !reachability->holder.is_held && i < ours->count; i++) {
        if (reachability->ours[i] != REACH_ACCEPTS ||
            !world->network.knows_members(world->self, ours->url[i], &usher->view.list, deadline))
            continue;
        reachability->holder.is_held = true;
        memcpy(reachability->holder.url, ours->url[i], sizeof reachability->holder.url);
    }
}

void observe_url_listener(struct usher *usher)
{
    usher->facts.reachability.holder =
        observe_url_holder(usher, (struct member_id){0}, deadline_in_ms(REACHABILITY_MS));
    identify_listener(usher, deadline_in_ms(REACHABILITY_MS));
}

void observe_peer_dial(struct usher *usher)
{
    const struct world *world = usher->world;

    usher->facts.is_dialed = world->network.peer_port_is_dialed(world->self, usher->settings->join.peer_urls.url[0],
                                                                deadline_in_ms(REACHABILITY_MS));
}

void observe_reachability(struct usher *usher)
{
    int64_t now_ms;

    /* Existing data must start by its own deadline. */
    observe_reach(usher, deadline_earlier(usher->observed.start_by, deadline_in_ms(REACHABILITY_MS)));
    now_ms = world_now_ms(usher->world);
    if (usher->observed.probing_since_ms < 0)
        usher->observed.probing_since_ms = now_ms;
    usher->facts.reachability.asked_for_ms = now_ms - usher->observed.probing_since_ms;
}

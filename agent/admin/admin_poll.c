/* How admin commands observe the cluster. */
#include <stdlib.h>
#include <string.h>

#include "usher/admin/admin.h"
#include "usher/member/join/observe.h"
#include "usher/util/log.h"

enum { FIRST_POLL_MS = 5000, MEMBERS_POLL_MS = 2000, STATUS_MS = 2000 };

static bool has_local_member(const struct settings *settings)
{
    return settings->client_urls.count > 0 && settings->local_endpoint_is_known;
}

/* Adds the configured endpoints and the local member's URLs. Its advertised URL may fail on its own host, where a
 * name can resolve to 127.0.1.1. A local endpoint that is only the default may be another etcd's, so it is the last
 * resort. */
static void add_configured_endpoints(const struct admin_command *admin, struct poll_request *request)
{
    const struct settings *settings = admin->settings;

    observe_add_known_addresses(&admin->usher, request);
    for (size_t i = 0; i < settings->client_urls.count; i++)
        observe_add_address(request, settings->client_urls.url[i], false);
    if (request->address_count == 0 || has_local_member(settings))
        observe_add_address(request, settings->local_endpoint, false);
}

static void remember_members(struct admin_command *admin)
{
    const struct member_list *list = &admin->usher.view.list;

    if (admin->usher.view.live != LIVE_REACHABLE)
        return;
    admin->member_url_count = 0;
    for (size_t i = 0; i < list->count; i++)
        for (size_t k = 0; k < list->members[i].client_urls.count && admin->member_url_count < ENDPOINTS_MAX; k++)
            memcpy(admin->member_urls[admin->member_url_count++], list->members[i].client_urls.url[k], URL_BYTES);
}

static void poll_endpoints(struct admin_command *admin, const struct poll_request *request, int64_t limit_ms)
{
    struct cluster_view *view = &admin->usher.view;
    struct usher_error err = {0};

    if (!admin->world->etcd.poll(admin->world->self, request, deadline_in_ms(limit_ms), view, &err)) {
        view->live = LIVE_UNKNOWN;
        view->endpoint_count = view->list.count = 0;
        log_failure(LOG_LEVEL_WARN, &err, "cannot read the cluster state");
    }
}

static struct member_id own_member(const struct admin_command *admin)
{
    const struct member_list *list = &admin->usher.view.list;

    for (size_t i = 0; i < list->count; i++)
        if (url_list_overlaps(&list->members[i].client_urls, &admin->settings->client_urls))
            return list->members[i].id;
    return (struct member_id){0};
}

/* Marks the endpoints that the last poll already waited for in vain. This applies to one poll only, so a member that
 * the command is waiting for gets the full timeout again. */
static void mark_unresponsive(struct admin_command *admin, struct poll_request *request)
{
    const struct cluster_view *last = &admin->usher.view;

    for (size_t i = 0; i < request->address_count && admin->skips_unresponsive; i++)
        for (size_t k = 0; k < last->endpoint_count; k++)
            if (url_equals(last->endpoints[k].address, request->addresses[i].text))
                request->addresses[i].was_unresponsive = !member_id_is_known(last->endpoints[k].member);
    admin->skips_unresponsive = false;
}

static void poll_all(struct admin_command *admin)
{
    const struct cluster_view *view = &admin->usher.view;
    struct poll_request first = {
        .first_linearizable_read_is_enough = true, .includes_own = true, .wanted = admin->facts.cluster};
    struct poll_request all = {.includes_own = true};

    /* A restored cluster may leave a request with a token of the old one unanswered. */
    first.wanted_is_ours = all.wanted_is_ours = cluster_id_is_known(admin->facts.cluster);
    if (admin->member_url_count == 0) {
        add_configured_endpoints(admin, &first);
        poll_endpoints(admin, &first, FIRST_POLL_MS);
        remember_members(admin);
    }
    all.wanted = cluster_id_is_known(admin->facts.cluster) ? admin->facts.cluster : view->cluster;
    /* The member list's URLs may be unreachable from here, or unusable: old machines advertise localhost. */
    add_configured_endpoints(admin, &all);
    for (size_t i = 0; i < admin->member_url_count; i++)
        observe_add_address(&all, admin->member_urls[i], false);
    if (all.address_count > 0) {
        mark_unresponsive(admin, &all);
        poll_endpoints(admin, &all, MEMBERS_POLL_MS);
    }
    remember_members(admin);
}

static bool read_local_status(const struct admin_command *admin, struct etcd_status *out)
{
    const struct settings *settings = admin->settings;

    if (settings->client_urls.count > 0 && admin_read_status(admin, settings->client_urls.url[0], out))
        return true;
    return has_local_member(settings) && admin_read_status(admin, settings->local_endpoint, out);
}

/* In a split brain the member list may come from either cluster. A command is about that of the local member or, while
 * that does not respond, about the recorded one. */
static bool is_list_of_other_cluster(const struct admin_command *admin, struct cluster_id *out_ours)
{
    const struct cluster_view *view = &admin->usher.view;
    struct etcd_status local;
    struct cluster_id ours = admin->recorded_cluster;
    bool is_in_doubt = cluster_id_differs(ours, view->cluster);

    for (size_t i = 0; i < view->endpoint_count; i++)
        is_in_doubt |= cluster_id_differs(view->endpoints[i].cluster, view->cluster);
    if (is_in_doubt && read_local_status(admin, &local))
        ours = local.cluster;
    if (!cluster_id_differs(ours, view->cluster))
        return false;
    *out_ours = ours;
    return true;
}

void admin_poll(struct admin_command *admin)
{
    struct cluster_view *view = &admin->usher.view;
    const struct endpoint_view *leader;

    poll_all(admin);
    if (!cluster_id_is_known(admin->facts.cluster) && is_list_of_other_cluster(admin, &admin->facts.cluster)) {
        admin->member_url_count = 0;
        poll_all(admin);
    }
    cluster_correct_learner_flags(view, (struct member_id){0});
    leader = cluster_view_leader(view);
    admin->facts.view = view;
    admin->facts.record = &admin->usher.record;
    admin->facts.peer_urls = &admin->settings->join.peer_urls;
    survey_health(admin->world, view, POLL_WAITED_FOR_ALL, &admin->facts.health);
    if (view->live == LIVE_REACHABLE) {
        admin->facts.cluster = view->cluster;
        admin->facts.ours = own_member(admin);
    }
    admin->facts.leader = leader != NULL ? leader->member : (struct member_id){0};
    admin->facts.preference_count = admin->settings->leader_preference_count;
    memcpy(admin->facts.preferences, admin->settings->leader_preferences, sizeof admin->facts.preferences);
}

bool admin_sleep(const struct admin_command *admin, int64_t ms, struct deadline by)
{
    return admin->world->clock.wait(admin->world->self, deadline_earlier(by, deadline_in_ms(ms)));
}

bool admin_read_status(const struct admin_command *admin, const char *address, struct etcd_status *out)
{
    return survey_status(admin->world, address, deadline_in_ms(STATUS_MS), out);
}

/* --- Dead members --- */
/* Reads the voters' peer metrics once for each unresponsive member. */
static void read_peer_metrics(const struct admin_command *admin, const bool is_unresponsive[MEMBERS_MAX],
                              struct connectivity_watch *watches, bool out_is_dead[MEMBERS_MAX])
{
    const struct cluster_view *view = &admin->usher.view;

    for (size_t i = 0; i < view->list.count; i++)
        if (is_unresponsive[i])
            out_is_dead[i] = connectivity_watch_read(&watches[i], admin->world, view, view->list.members[i].id,
                                                     deadline_in_ms(PEER_METRICS_READ_MS)) == CONNECTIVITY_DISCONNECTED;
}

void admin_find_dead(const struct admin_command *admin, const bool is_unresponsive[MEMBERS_MAX],
                     bool out_is_dead[MEMBERS_MAX])
{
    struct connectivity_watch *watches = calloc(MEMBERS_MAX, sizeof *watches);
    bool is_any = false;

    for (size_t i = 0; i < MEMBERS_MAX && watches != NULL; i++) {
        peer_connectivity_reset(&watches[i]);
        is_any |= is_unresponsive[i];
    }
    if (is_any) {
        read_peer_metrics(admin, is_unresponsive, watches, out_is_dead);
        (void)admin_sleep(admin, CONNECTIVITY_APART_MS, deadline_never());
        read_peer_metrics(admin, is_unresponsive, watches, out_is_dead);
    }
    free(watches);
}

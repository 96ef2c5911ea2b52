/* G7: nothing names our cluster yet, and one responds at our own headless Service. That does not make it ours: DNS may
 * return a cached address that another pod has now, or a wildcard record. */
#include "join_rows.h"
#include "usher/cluster/service_name.h"
#include "usher/member/tasks/rules/member_owner.h"

static bool responds_only_at_own_service(const struct cluster_view *view)
{
    bool responds = false;

    for (size_t i = 0; i < view->endpoint_count; i++) {
        const struct endpoint_view *endpoint = &view->endpoints[i];
        if (endpoint->is_remembered || !cluster_id_equals(endpoint->cluster, view->cluster))
            continue;
        if (!endpoint->is_from_own_service)
            return false;
        responds = true;
    }
    return responds;
}

static bool is_in_our_service(const struct join_facts *facts, const struct member *member)
{
    struct service_name ours = service_name_of_pod_url(facts->settings.peer_urls.url[0]);

    for (size_t i = 0; i < member->peer_urls.count; i++)
        if (service_name_equals(ours, service_name_of_pod_url(member->peer_urls.url[i])))
            return true;
    return false;
}

static bool is_in_other_namespace(const struct join_facts *facts, const struct member *member)
{
    struct service_name ours = service_name_of_pod_url(facts->settings.peer_urls.url[0]);

    for (size_t i = 0; i < member->peer_urls.count; i++)
        if (service_name_namespace_differs(ours, service_name_of_pod_url(member->peer_urls.url[i])))
            return true;
    return false;
}

/* Compares etcd's --name too, which may have a prefix for the site. */
static bool is_named_like_our_pods(const struct join_facts *facts, const struct member *member)
{
    const struct stateful_set_facts set = stateful_set_named(facts->settings.slot_name);
    const struct stateful_set_facts names = stateful_set_named(facts->settings.name);
    const struct member_owners owners = {.set = &set, .peer_urls = &facts->settings.peer_urls};

    return stateful_set_ordinal(set.name, member->name) >= 0 || stateful_set_ordinal(names.name, member->name) >= 0 ||
           member_owner_ordinal_by_name(&owners, member) >= 0;
}

/* Any namespace can have an etcd-0. A ready pod distinguishes an adoption from a new release. Without a StatefulSet to
 * read, the name has to suffice. */
static bool our_pods_may_serve(const struct join_facts *facts)
{
    return !facts->has_api || facts->set.answer == API_NOT_FOUND ||
           (facts->set.answer == API_FOUND && facts->set.ready > 0);
}

static bool lists_one_of_our_pods(const struct join_facts *facts)
{
    for (size_t i = 0; i < facts->view->list.count; i++) {
        const struct member *member = &facts->view->list.members[i];
        if (is_in_our_service(facts, member))
            return true;
        if (is_named_like_our_pods(facts, member) && !is_in_other_namespace(facts, member) && our_pods_may_serve(facts))
            return true;
    }
    return false;
}

bool join_object_to_unproven(const struct join_facts *facts, struct join_decision *out)
{
    if ((facts->wal.state != WAL_NONE && facts->wal.state != WAL_REMAINS) ||
        join_cluster_state(facts) != LIVE_REACHABLE)
        return false;
    if (cluster_id_is_known(join_known_cluster(facts)) ||
        cluster_id_equals(facts->volume.cluster, facts->view->cluster))
        return false;
    if (!responds_only_at_own_service(facts->view) || lists_one_of_our_pods(facts))
        return false;
    *out = join_about_member(facts, NULL, join_wait(REASON_CLUSTER_UNPROVEN, JOIN_AGAIN_MS));
    return true;
}

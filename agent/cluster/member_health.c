#include "usher/cluster/member_health.h"

enum member_health member_health_judge(const struct member_signs *signs)
{
    if (signs->is_stalled)
        return MEMBER_STALLED;
    if (signs->response == RESPONSE_SERVES)
        return MEMBER_HEALTHY;
    if (signs->response == RESPONSE_NO_QUORUM)
        return MEMBER_WITHOUT_QUORUM;
    if (signs->is_behind)
        return MEMBER_BEHIND;
    if (signs->response == RESPONSE_HAS_LEADER || signs->has_traffic)
        return MEMBER_HEALTHY;
    return signs->response == RESPONSE_NONE ? MEMBER_SILENT : MEMBER_HEALTH_UNKNOWN;
}

bool member_health_depends_on_traffic(const struct member_signs *signs)
{
    struct member_signs with_traffic = *signs;

    with_traffic.has_traffic = true;
    return member_health_judge(signs) != MEMBER_HEALTHY && member_health_judge(&with_traffic) == MEMBER_HEALTHY;
}

enum member_response member_response_of(const struct endpoint_view *endpoint)
{
    switch (endpoint->state) {
    case ENDPOINT_SERVING:
    case ENDPOINT_LEARNER: return RESPONSE_SERVES;
    case ENDPOINT_NO_QUORUM: return member_id_is_known(endpoint->member) ? RESPONSE_NO_QUORUM : RESPONSE_NONE;
    case ENDPOINT_UNREACHABLE: return RESPONSE_NONE;
    case ENDPOINT_REFUSES:
    case ENDPOINT_UNKNOWN: break;
    }
    return RESPONSE_UNKNOWN;
}

struct member_signs member_signs_in_view(const struct cluster_view *view, struct member_id id)
{
    const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, view->cluster, id);

    if (endpoint == NULL || view->live != LIVE_REACHABLE)
        return (struct member_signs){0};
    return (struct member_signs){.response = member_response_of(endpoint),
                                 .is_behind = cluster_view_is_ahead_of(view, endpoint->raft_index)};
}

bool member_port_is_closed(const struct cluster_view *view, const struct member *member)
{
    for (size_t i = 0; i < view->endpoint_count; i++)
        if (view->endpoints[i].reach == REACH_REFUSED &&
            url_list_contains(&member->client_urls, view->endpoints[i].address))
            return true;
    return false;
}

/* The connection gauge can leak, so the received bytes must also grow twice: once may be the last traffic of an etcd
 * that has just exited. */
bool traffic_sample_add(struct traffic_sample *sample, const struct peer_metrics *reading)
{
    enum { INCREASES_MIN = 2 };

    if (sample->has_bytes && reading->was_read && reading->received_bytes > sample->received_bytes)
        sample->increases++;
    sample->has_bytes = true;
    sample->received_bytes = reading->received_bytes;
    sample->is_open = reading->was_read && reading->shows_connected && reading->has_received_bytes &&
                      sample->increases < INCREASES_MIN;
    return sample->increases >= INCREASES_MIN;
}

/* Proves that the cluster runs on older data than ours. A poll cannot: it requests a member's status together with its
 * linearizable read, so a member that only lags reports a low index too. */
#include "usher/member/join/observe.h"

/* Updates the commit index of the endpoints that have served the poll's read. Returns false if none reports it. */
static bool read_indexes_again(struct usher *usher)
{
    struct cluster_view *view = &usher->view;
    struct endpoint_view *asked[MEMBERS_MAX];
    struct member_query queries[MEMBERS_MAX] = {0};
    size_t count = 0;
    bool is_read = false;

    for (size_t i = 0; i < view->endpoint_count && count < MEMBERS_MAX; i++) {
        struct endpoint_view *endpoint = &view->endpoints[i];
        if (endpoint->state != ENDPOINT_SERVING || !cluster_id_equals(endpoint->cluster, view->cluster))
            continue;
        asked[count] = endpoint;
        queries[count++] = (struct member_query){.address = endpoint->address, .source = STATUS_FROM_REQUEST};
    }
    if (count > 0)
        usher->world->etcd.ask(usher->world->self, queries, count, deadline_in_ms(HEALTH_POLL_MS));
    for (size_t i = 0; i < count; i++) {
        const struct etcd_status *status = &queries[i].status;
        /* A load balancer may have chosen another member. */
        bool is_same_member =
            member_id_equals(status->member, asked[i]->member) && cluster_id_equals(status->cluster, view->cluster);
        if (queries[i].responded != TRI_YES || !is_same_member || status->raft_index == 0)
            continue;
        if (status->raft_index > asked[i]->raft_index)
            asked[i]->raft_index = status->raft_index;
        is_read = true;
    }
    return is_read;
}

struct rollback observe_rollback(struct usher *usher, struct cluster_id cluster, struct member_id member,
                                 uint64_t applied_index)
{
    const struct cluster_view *view = &usher->view;

    if (view->live != LIVE_REACHABLE || !cluster_id_equals(view->cluster, cluster) ||
        !cluster_view_may_be_older(view, applied_index))
        return (struct rollback){0};
    if (!read_indexes_again(usher) || !cluster_view_is_older(view, applied_index))
        return (struct rollback){0};
    return (struct rollback){cluster, member, member_list_find(&view->list, member) != NULL};
}

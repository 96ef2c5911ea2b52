/* Proves that the cluster runs on older data than ours. A poll cannot: it requests a member's status together with its
 * linearizable read, so a member that only lags reports a low index too. */
#include "member/join/rules/rollback_proof.h"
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
    return (struct rollback){cluster, member, rollback_forbids_start(&view->list, member)};
}

struct rollback observe_rollback_without_login(const struct usher *usher)
{
    const struct join_facts *facts = &usher->facts;
    struct member_query queries[MEMBERS_MAX] = {0};
    struct reported_index indexes[MEMBERS_MAX] = {0};
    size_t count = 0;

    for (size_t i = 0; i < usher->view.endpoint_count && count < MEMBERS_MAX; i++)
        if (usher->view.endpoints[i].has_quorum)
            queries[count++] =
                (struct member_query){.address = usher->view.endpoints[i].address, .source = STATUS_FROM_METRICS};
    if (count == 0 || facts->wal.state != WAL_IDS)
        return (struct rollback){0};
    usher->world->etcd.ask(usher->world->self, queries, count, deadline_in_ms(HEALTH_POLL_MS));
    for (size_t i = 0; i < count; i++) {
        const struct etcd_status *status = &queries[i].status;
        if (queries[i].responded == TRI_YES && queries[i].sees_leader)
            indexes[i] = (struct reported_index){status->member, status->raft_index, status->raft_applied_index};
    }
    if (!rollback_is_proven(&facts->database, indexes, count))
        return (struct rollback){0};
    /* Their member list cannot be read, so they may replicate to us. */
    return (struct rollback){facts->wal.cluster, facts->wal.member, true};
}

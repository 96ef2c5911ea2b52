/* A healthy member's client URL may be unreachable from here: old machines advertise localhost, and other networks use
 * their own names. The leader knows, because it receives traffic from every running member many times a second. */
#include "usher/join/observe.h"

enum { TRAFFIC_MS = 1000, TRAFFIC_EVERY_MS = 50, INCREASES_MIN = 2 };

/* Returns the address of the leader if it has just responded with its own ID, else NULL. */
static const char *leader_address(const struct usher *usher, const struct quorum_health *health)
{
    const struct cluster_view *view = &usher->view;
    const struct member *leader;
    uint64_t term = 0;
    struct member_id id = {0};

    for (size_t i = 0; i < view->endpoint_count; i++)
        if (cluster_id_equals(view->endpoints[i].cluster, view->cluster) && view->endpoints[i].raft_term >= term &&
            member_id_is_known(view->endpoints[i].leader)) {
            term = view->endpoints[i].raft_term;
            id = view->endpoints[i].leader;
        }
    leader = member_list_find(&view->list, id);
    return leader != NULL && health->is_healthy[leader - view->list.members] ? usher_address_of(usher, id) : NULL;
}

struct peer_metrics observe_peer_metrics(const struct usher *usher, const char *address, struct member_id id)
{
    const struct world *world = usher->world;
    struct peer_metrics reading = {0};

    world->etcd.read_peer_metrics(world->self, &address, 1, id, deadline_in_ms(PEER_METRICS_READ_MS), &reading);
    return reading;
}

/* The connection gauge can leak, so the received bytes must also grow twice: once may be the last traffic of an etcd
 * that has just exited. A dead member's gauge is down, which costs only one read. */
static bool has_peer_traffic(const struct usher *usher, const char *address, struct member_id id)
{
    const struct world *world = usher->world;
    struct peer_metrics next = observe_peer_metrics(usher, address, id);
    struct deadline until = deadline_in_ms(TRAFFIC_MS);
    unsigned increases = 0;

    while (next.was_read && next.shows_connected && next.has_received_bytes && increases < INCREASES_MIN &&
           deadline_left_ms(until) > 0) {
        uint64_t received_bytes = next.received_bytes;
        (void)world->clock.wait(world->self, deadline_in_ms(TRAFFIC_EVERY_MS));
        next = observe_peer_metrics(usher, address, id);
        increases += next.was_read && next.received_bytes > received_bytes ? 1 : 0;
    }
    return increases >= INCREASES_MIN;
}

/* An etcd whose disk has stalled acknowledges no entry. It still answers status requests with the leader that it last
 * knew, and its connections still carry keep-alive messages. Only its commit index shows the difference. */
static bool has_fallen_behind(const struct cluster_view *view, struct member_id id)
{
    const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, view->cluster, id);

    return endpoint != NULL && cluster_view_is_ahead_of(view, endpoint->raft_index);
}

/* `is_judged` marks the members whose own status has already decided; NULL = none. */
static void add_peer_traffic(const struct usher *usher, const bool *is_judged, struct quorum_health *health)
{
    const struct member_list *list = &usher->view.list;
    const char *address = usher->view.live == LIVE_REACHABLE ? leader_address(usher, health) : NULL;

    for (size_t i = 0; address != NULL && i < list->count; i++)
        if (!health->is_healthy[i] && !list->members[i].is_learner && member_is_started(&list->members[i]) &&
            !(is_judged != NULL && is_judged[i]) && !has_fallen_behind(&usher->view, list->members[i].id))
            health->is_healthy[i] = has_peer_traffic(usher, address, list->members[i].id);
}

void observe_peer_traffic(const struct usher *usher, struct quorum_health *health)
{
    add_peer_traffic(usher, NULL, health);
}

/* A member is healthy if it served the poll's read. Otherwise it must report its own ID and a leader to a status
 * request at its client URLs, and by then have committed what the others had in the poll. */
void observe_health(const struct usher *usher, struct quorum_health *out)
{
    const struct member_list *list = &usher->view.list;
    struct member_answers answers;
    bool wanted[MEMBERS_MAX] = {false}, is_behind[MEMBERS_MAX] = {false};

    quorum_health_from_view(&usher->view, out);
    if (usher->view.live != LIVE_REACHABLE)
        return;
    for (size_t i = 0; i < list->count; i++)
        wanted[i] = !out->is_healthy[i] && member_is_started(&list->members[i]);
    ask_members(usher->world, &usher->view, wanted, deadline_in_ms(HEALTH_POLL_MS), &answers);
    for (size_t i = 0; i < list->count; i++) {
        if (answers.address[i] == NULL || !cluster_id_equals(answers.status[i].cluster, usher->view.cluster))
            continue;
        is_behind[i] = cluster_view_is_ahead_of(&usher->view, answers.status[i].raft_index);
        out->is_healthy[i] |= !is_behind[i] && member_id_is_known(answers.status[i].leader);
    }
    add_peer_traffic(usher, is_behind, out);
}

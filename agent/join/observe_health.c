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

void observe_peer_traffic(const struct usher *usher, struct quorum_health *health)
{
    const struct member_list *list = &usher->view.list;
    const char *address = usher->view.live == LIVE_REACHABLE ? leader_address(usher, health) : NULL;

    for (size_t i = 0; address != NULL && i < list->count; i++)
        if (!health->is_healthy[i] && !list->members[i].is_learner && member_is_started(&list->members[i]))
            health->is_healthy[i] = has_peer_traffic(usher, address, list->members[i].id);
}

/* A member is healthy if it responded to the poll, or reports its own ID to a status request at its client URLs. */
void observe_health(const struct usher *usher, struct quorum_health *out)
{
    const struct member_list *list = &usher->view.list;
    struct member_answers answers;
    bool wanted[MEMBERS_MAX] = {false};

    quorum_health_from_view(&usher->view, out);
    if (usher->view.live != LIVE_REACHABLE)
        return;
    for (size_t i = 0; i < list->count; i++)
        wanted[i] = !out->is_healthy[i] && member_is_started(&list->members[i]);
    ask_members(usher->world, &usher->view, wanted, deadline_in_ms(HEALTH_POLL_MS), &answers);
    for (size_t i = 0; i < list->count; i++)
        out->is_healthy[i] |= answers.address[i] != NULL &&
                              cluster_id_equals(answers.status[i].cluster, usher->view.cluster) &&
                              member_id_is_known(answers.status[i].leader);
    observe_peer_traffic(usher, out);
}

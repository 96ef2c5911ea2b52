#include "usher/member/tasks/rules/peer_connectivity.h"

#include "usher/cluster/quorum.h"

enum { TRAFFIC_PAIRS_NEEDED = 2 }; /* one pair may show the last messages of an etcd that has just exited */

void peer_connectivity_reset(struct connectivity_watch *watch)
{
    *watch = (struct connectivity_watch){.first_at_ms = -1};
}

/* Counts each etcd once, though several members may advertise one client URL, such as localhost or a load balancer. */
static bool is_selected(const struct connectivity_sample *sample, const char *address)
{
    for (size_t i = 0; i < sample->count; i++)
        if (url_equals(sample->addresses[i], address))
            return true;
    return false;
}

void peer_connectivity_choose(struct connectivity_sample *sample, const struct cluster_view *view,
                              struct member_id target)
{
    const struct endpoint_view *leader = cluster_view_leader(view);

    sample->raft_term = leader == NULL ? 0 : leader->raft_term;
    for (size_t i = 0; i < view->list.count; i++) {
        const struct member *member = &view->list.members[i];
        const struct endpoint_view *endpoint = cluster_view_find_endpoint(view, view->cluster, member->id);
        const char *address = endpoint != NULL                ? endpoint->address
                              : member->client_urls.count > 0 ? member->client_urls.url[0]
                                                              : NULL;
        if (member->is_learner || member_id_equals(member->id, target) || address == NULL ||
            is_selected(sample, address))
            continue;
        sample->addresses[sample->count] = address;
        sample->voters[sample->count] = member->id;
        sample->is_leader[sample->count] = leader != NULL && member_id_equals(leader->member, member->id);
        sample->count++;
    }
}

/* etcd creates the counter with the first message from a peer, and followers do not talk to each other. So a leader
 * that was elected or restarted after the member died has no counter for it, which means zero bytes. */
static bool knows_received_bytes(const struct peer_metrics *reading)
{
    return reading->has_received_bytes || reading->is_from_leader;
}

static void remember_first(struct connectivity_watch *watch, const struct connectivity_sample *sample,
                           struct member_id target, int64_t now_ms)
{
    unsigned traffic_in_a_row = member_id_equals(watch->target, target) ? watch->traffic_in_a_row : 0;

    peer_connectivity_reset(watch);
    watch->traffic_in_a_row = traffic_in_a_row;
    watch->target = target;
    watch->first_at_ms = now_ms;
    watch->raft_term = sample->raft_term;
    for (size_t i = 0; i < sample->count; i++) {
        const struct peer_metrics *reading = &sample->readings[i];
        if (!reading->was_read)
            continue;
        watch->voters[watch->voter_count].voter = sample->voters[i];
        watch->voters[watch->voter_count].was_down = !reading->shows_connected;
        watch->voters[watch->voter_count].has_received_bytes = knows_received_bytes(reading);
        watch->voters[watch->voter_count].received_bytes = reading->received_bytes;
        watch->voter_count++;
    }
}

/* The leader exchanges heartbeats with every member many times a second. So no byte in 2 s means that the member is
 * disconnected, whatever a leaked gauge says, and new bytes mean that it runs. This holds only within one term:
 * otherwise another member may have led in between, and followers exchange little traffic. */
static enum tri leader_received_traffic(const struct connectivity_watch *watch,
                                        const struct connectivity_sample *sample)
{
    for (size_t i = 0; i < sample->count && sample->raft_term == watch->raft_term; i++) {
        if (!sample->is_leader[i] || !sample->readings[i].was_read || !knows_received_bytes(&sample->readings[i]))
            continue;
        for (size_t k = 0; k < watch->voter_count; k++)
            if (member_id_equals(watch->voters[k].voter, sample->voters[i]) && watch->voters[k].has_received_bytes)
                return watch->voters[k].received_bytes == sample->readings[i].received_bytes ? TRI_NO : TRI_YES;
    }
    return TRI_UNKNOWN;
}

static bool was_seen_first(const struct connectivity_watch *watch, struct member_id voter, bool *out_was_down)
{
    for (size_t k = 0; k < watch->voter_count; k++)
        if (member_id_equals(watch->voters[k].voter, voter)) {
            *out_was_down = watch->voters[k].was_down;
            return true;
        }
    return false;
}

static enum peer_connectivity classify_sample(const struct connectivity_watch *watch,
                                              const struct connectivity_sample *sample, size_t voters, bool is_second,
                                              enum tri has_traffic)
{
    size_t twice_down = 0;

    if (has_traffic == TRI_YES)
        return CONNECTIVITY_CONNECTED;
    for (size_t i = 0; i < sample->count; i++) {
        bool was_down = false, is_down = !sample->readings[i].shows_connected;
        if (!sample->readings[i].was_read)
            continue;
        if (!is_down && has_traffic != TRI_NO)
            return CONNECTIVITY_CONNECTED;
        if (is_second && was_seen_first(watch, sample->voters[i], &was_down) &&
            (has_traffic == TRI_NO || (was_down && is_down)))
            twice_down++;
    }
    return is_second && twice_down >= quorum_size(voters) ? CONNECTIVITY_DISCONNECTED : CONNECTIVITY_UNKNOWN;
}

/* Returns the age of the first read of this target, or -1 if there is none or it is stale. */
static int64_t age_of_first_ms(const struct connectivity_watch *watch, struct member_id target, int64_t now_ms)
{
    int64_t age_ms =
        watch->first_at_ms < 0 || !member_id_equals(watch->target, target) ? -1 : now_ms - watch->first_at_ms;
    return age_ms <= CONNECTIVITY_STALE_MS ? age_ms : -1;
}

bool peer_connectivity_is_second(const struct connectivity_watch *watch, struct member_id target, int64_t now_ms)
{
    return age_of_first_ms(watch, target, now_ms) >= CONNECTIVITY_APART_MS;
}

enum peer_connectivity peer_connectivity_judge(struct connectivity_watch *watch,
                                               const struct connectivity_sample *sample, size_t voters,
                                               struct member_id target, int64_t now_ms)
{
    bool is_second = peer_connectivity_is_second(watch, target, now_ms);
    enum tri has_traffic = is_second ? leader_received_traffic(watch, sample) : TRI_UNKNOWN;
    enum peer_connectivity verdict = classify_sample(watch, sample, voters, is_second, has_traffic);

    if (has_traffic != TRI_UNKNOWN)
        watch->traffic_in_a_row = has_traffic == TRI_YES ? watch->traffic_in_a_row + 1 : 0;
    if (age_of_first_ms(watch, target, now_ms) < 0 || (is_second && verdict != CONNECTIVITY_DISCONNECTED))
        remember_first(watch, sample, target, now_ms); /* an inconclusive read starts a new pair */
    return verdict;
}

bool peer_connectivity_has_traffic(const struct connectivity_watch *watch, struct member_id target)
{
    return member_id_equals(watch->target, target) && watch->traffic_in_a_row >= TRAFFIC_PAIRS_NEEDED;
}

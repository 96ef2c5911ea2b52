#include "usher/core/sidecar/peer_connectivity.h"

#include "usher/core/sidecar/quorum.h"

enum { TRAFFIC_PAIRS_NEEDED = 2 }; /* one pair may show the last messages of an etcd that has just exited */

void gauge_watch_reset(struct gauge_watch *watch) { *watch = (struct gauge_watch){.first_at_ms = -1}; }

/* Each etcd must count once, although several members may advertise one client URL, such as localhost or a load
 * balancer. */
static bool is_selected(const struct gauge_asked *sample, const char *address)
{
    for (size_t i = 0; i < sample->count; i++)
        if (url_equals(sample->addresses[i], address))
            return true;
    return false;
}

void gauge_choose(struct gauge_asked *sample, const struct cluster_view *view, struct member_id target)
{
    const struct endpoint_view *leader = cluster_view_leader(view);

    sample->raft_term = leader == NULL ? 0 : leader->raft_term;
    for (size_t i = 0; i < view->list.count; i++) {
        const struct member *member = &view->list.members[i];
        const struct endpoint_view *endpoint = cluster_view_who_answers_as(view, view->cluster, member->id);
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
static bool knows_received_bytes(const struct gauge_reading *reading)
{
    return reading->has_received_bytes || reading->is_from_leader;
}

static void remember_first(struct gauge_watch *watch, const struct gauge_asked *sample, struct member_id target,
                           int64_t now_ms)
{
    unsigned heard_in_a_row = member_id_equals(watch->target, target) ? watch->heard_in_a_row : 0;

    gauge_watch_reset(watch);
    watch->heard_in_a_row = heard_in_a_row;
    watch->target = target;
    watch->first_at_ms = now_ms;
    watch->raft_term = sample->raft_term;
    for (size_t i = 0; i < sample->count; i++) {
        const struct gauge_reading *reading = &sample->readings[i];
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
static enum tri leader_received_traffic(const struct gauge_watch *watch, const struct gauge_asked *sample)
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

static bool was_seen_first(const struct gauge_watch *watch, struct member_id voter, bool *out_was_down)
{
    for (size_t k = 0; k < watch->voter_count; k++)
        if (member_id_equals(watch->voters[k].voter, voter)) {
            *out_was_down = watch->voters[k].was_down;
            return true;
        }
    return false;
}

static enum gauge_verdict judge(const struct gauge_watch *watch, const struct gauge_asked *sample, size_t voters,
                                bool is_second, enum tri has_traffic)
{
    size_t twice_down = 0;

    if (has_traffic == TRI_YES)
        return GAUGE_CONNECTED;
    for (size_t i = 0; i < sample->count; i++) {
        bool was_down = false, is_down = !sample->readings[i].shows_connected;
        if (!sample->readings[i].was_read)
            continue;
        if (!is_down && has_traffic != TRI_NO)
            return GAUGE_CONNECTED;
        if (is_second && was_seen_first(watch, sample->voters[i], &was_down) &&
            (has_traffic == TRI_NO || (was_down && is_down)))
            twice_down++;
    }
    return is_second && twice_down >= quorum_size(voters) ? GAUGE_DOWN : GAUGE_UNKNOWN;
}

/* Returns the age of the first read of this target, or -1 if there is none or it is stale. */
static int64_t age_of_first_ms(const struct gauge_watch *watch, struct member_id target, int64_t now_ms)
{
    int64_t age_ms =
        watch->first_at_ms < 0 || !member_id_equals(watch->target, target) ? -1 : now_ms - watch->first_at_ms;
    return age_ms <= GAUGE_STALE_MS ? age_ms : -1;
}

bool gauge_is_second(const struct gauge_watch *watch, struct member_id target, int64_t now_ms)
{
    return age_of_first_ms(watch, target, now_ms) >= GAUGE_APART_MS;
}

enum gauge_verdict gauge_judge(struct gauge_watch *watch, const struct gauge_asked *sample, size_t voters,
                               struct member_id target, int64_t now_ms)
{
    bool is_second = gauge_is_second(watch, target, now_ms);
    enum tri has_traffic = is_second ? leader_received_traffic(watch, sample) : TRI_UNKNOWN;
    enum gauge_verdict verdict = judge(watch, sample, voters, is_second, has_traffic);

    if (has_traffic != TRI_UNKNOWN)
        watch->heard_in_a_row = has_traffic == TRI_YES ? watch->heard_in_a_row + 1 : 0;
    if (age_of_first_ms(watch, target, now_ms) < 0 || (is_second && verdict != GAUGE_DOWN))
        remember_first(watch, sample, target, now_ms); /* an inconclusive read starts a new pair */
    return verdict;
}

bool gauge_hears(const struct gauge_watch *watch, struct member_id target)
{
    return member_id_equals(watch->target, target) && watch->heard_in_a_row >= TRAFFIC_PAIRS_NEEDED;
}

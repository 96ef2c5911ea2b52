#include "progress.h"

#include "usher/join/apply.h"

enum { STATUS_MS = 1000, POLL_AGAIN_MS = 20, AWAY_KEPT_MS = 10 * 1000 };

static void take_learner(const struct iteration *iteration, struct member_id learner, const struct etcd_status *status,
                         bool is_known, struct promote_facts *facts)
{
    facts->own_read_at_ms = facts->now_ms = iteration_now_ms(iteration);
    facts->own_answers = is_known && member_id_equals(status->member, learner) &&
                         !cluster_id_differs(status->cluster, iteration->cluster);
    if (!facts->own_answers)
        return;
    facts->own_is_learner = status->is_learner;
    facts->own_leader = status->leader;
    facts->own_applied = status->raft_applied_index;
    facts->own_db_bytes = status->db_size_bytes;
}

static bool is_just_behind(const struct promote_facts *facts)
{
    return facts->own_answers && facts->leader_answers && facts->own_applied < facts->leader_committed &&
           facts->leader_committed - facts->own_applied <= PROMOTE_NEAR_ENTRIES;
}

/* Both statuses were requested at once, and the leader's is delayed by the network, so under write load a learner in
 * another region always appears to lag. The entries committed by then take as long to arrive as that response. So poll
 * the learner for the same time again, until it has them. */
static void await_committed_entries(const struct iteration *iteration, struct member_id learner, const char *address,
                                    struct promote_facts *facts)
{
    const struct world *world = iteration->usher->world;
    int64_t took_ms = facts->own_read_at_ms - facts->leader_read_at_ms;
    struct deadline until = deadline_in_ms(took_ms < SYNC_WINDOW_MS / 2 ? took_ms : SYNC_WINDOW_MS / 2);

    while (is_just_behind(facts) && deadline_left_ms(until) > 0 &&
           !world->clock.wait(world->self, deadline_earlier(until, deadline_in_ms(POLL_AGAIN_MS)))) {
        struct etcd_status status = {0};
        bool is_known = false;
        world->etcd.read_statuses(world->self, &address, 1, deadline_in_ms(STATUS_MS), &status, &is_known);
        take_learner(iteration, learner, &status, is_known, facts);
    }
}

/* Prefers the leader that the learner has just reported: the iteration's poll may predate its first leader. */
static struct member_id leader_of(const struct iteration *iteration, const struct promote_facts *facts)
{
    return member_id_is_known(facts->own_leader) ? facts->own_leader : iteration->own.leader;
}

static bool uses_substitute(const struct leader_watch *watch, struct member_id leader)
{
    return member_id_is_known(watch->away) && member_id_equals(watch->away, leader);
}

/* Marks `leader` as unreachable, or with 0 queries the leader directly again. A change resets the traffic watch, whose
 * counter then has another source. */
static void note_away(struct leader_watch *watch, struct member_id leader, int64_t now_ms)
{
    if (watch->away.value != leader.value)
        *watch = (struct leader_watch){.away = leader, .away_since_ms = now_ms, .nudged_at_ms = watch->nudged_at_ms};
}

/* Returns the address to query for the commit index. A linearizable read has just shown that any serving voter knows
 * it. */
static const char *commit_index_source(const struct iteration *iteration, struct leader_watch *watch,
                                       struct member_id learner, int64_t now_ms)
{
    const struct usher *usher = iteration->usher;

    if (now_ms - watch->away_since_ms >= AWAY_KEPT_MS)
        note_away(watch, (struct member_id){0}, now_ms);
    return uses_substitute(watch, iteration->own.leader) ? usher_some_voter(usher, learner)
                                                         : usher_address_of(usher, iteration->own.leader);
}

/* Takes the commit index from the leader, or from a voter that follows it. */
static void take_leader(const struct iteration *iteration, struct leader_watch *watch, const struct etcd_status *status,
                        bool is_known, struct promote_facts *facts)
{
    struct member_id leader = leader_of(iteration, facts);

    facts->leader_answers =
        is_known && member_id_is_known(leader) && member_id_equals(status->leader, leader) &&
        (member_id_equals(status->member, leader) || (uses_substitute(watch, leader) && !status->is_learner));
    if (!facts->leader_answers) {
        note_away(watch, leader, facts->leader_read_at_ms);
        return;
    }
    facts->leader_committed = status->raft_index;
    facts->leader_db_bytes = status->db_size_bytes;
    if (member_id_equals(status->member, leader))
        note_away(watch, (struct member_id){0}, facts->leader_read_at_ms);
}

void progress_read(const struct iteration *iteration, struct leader_watch *watch, struct member_poll *member_poll,
                   struct promote_facts *facts)
{
    /* According to the member list; only its own status has yet to confirm it. */
    bool is_voter = facts->list_shows_learner == TRI_NO;
    const char *source;
    size_t at, leader;

    facts->leader_read_at_ms = iteration_now_ms(iteration);
    source = is_voter ? NULL : commit_index_source(iteration, watch, member_poll->about, facts->leader_read_at_ms);
    at = source != NULL ? member_poll_add(member_poll, source) : 0;
    member_poll_run(member_poll, iteration);
    take_learner(iteration, member_poll->about, &member_poll->statuses[0], member_poll->known[0], facts);
    if (is_voter)
        return;
    leader = member_poll_find(member_poll, iteration, leader_of(iteration, facts));
    at = leader > 0 ? leader : at;
    take_leader(iteration, watch, &member_poll->statuses[at], at > 0 && member_poll->known[at], facts);
    await_committed_entries(iteration, member_poll->about, member_poll->addresses[0], facts);
}

/* An idle cluster has nothing to apply. Listing the alarms appends a Raft entry without changing anything. */
static void append_noop_entry(const struct iteration *iteration, struct leader_watch *watch, struct member_id learner)
{
    const struct world *world = iteration->usher->world;
    const char *address = usher_some_voter(iteration->usher, learner);
    int64_t now_ms = iteration_now_ms(iteration);
    struct etcd_answer answer = {0};

    if (address == NULL || now_ms - watch->nudged_at_ms < STATUS_MS)
        return;
    watch->nudged_at_ms = now_ms;
    world->etcd.propose_noop(world->self, address, deadline_in_ms(STATUS_MS), &answer);
}

enum tri progress_leader_has_traffic(const struct iteration *iteration, struct leader_watch *watch,
                                     const struct member_poll *member_poll, const struct promote_facts *facts)
{
    struct member_id leader = leader_of(iteration, facts);
    size_t at = member_poll_find(member_poll, iteration, leader);
    /* Only the leader sends log entries, and it continues only for a member that responds. */
    struct peer_metrics reading = {.was_read = true, .has_received_bytes = true, .received_bytes = facts->own_applied};
    enum tri has_traffic;

    if (!uses_substitute(watch, leader))
        reading = at > 0 ? member_poll->gauges[at] : (struct peer_metrics){0};
    has_traffic =
        peer_metrics_judge_traffic(&watch->hear, leader, member_poll->about, &reading, iteration_now_ms(iteration));
    if (uses_substitute(watch, leader) && has_traffic != TRI_YES)
        append_noop_entry(iteration, watch, member_poll->about);
    return has_traffic;
}

void progress_promote(const struct iteration *iteration, const struct leader_watch *watch, struct member_id learner,
                      struct etcd_answer *out)
{
    const struct usher *usher = iteration->usher;
    const struct world *world = usher->world;
    const char *address =
        uses_substitute(watch, iteration->own.leader) ? NULL : usher_address_of(usher, iteration->own.leader);

    *out = (struct etcd_answer){.outcome = CALL_NOT_SENT};
    if (address != NULL)
        world->etcd.promote(world->self, address, learner, deadline_in_ms(WRITE_CALL_MS), out);
    address = usher_some_voter(usher, learner);
    if (out->outcome == CALL_NOT_SENT && address != NULL)
        world->etcd.promote(world->self, address, learner, deadline_in_ms(WRITE_CALL_MS), out);
}

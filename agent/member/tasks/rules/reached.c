#include "reached.h"

#include "usher/cluster/etcd_timing.h"
#include "usher/cluster/quorum.h"

/* etcd's dial times out after a fixed second plus an election timeout; DIAL_MS adds a margin. A distant voter's
 * election timeout may be longer than ours, since it should be ten round trips. */
enum { DIAL_MS = 1500, ELECTION_ROUND_TRIPS = 10 };

size_t reached_needed(size_t other_voters) { return quorum_size(other_voters + 1) - 1; }

bool reached_is_denied(const struct reached_voter *voter)
{
    return voter->is_up == TRI_NO && voter->held_ms < REACHED_HELD_MS;
}

static struct reached_up follow(const struct reached_watch *watch, const struct reached_voter *voter, int64_t now_ms)
{
    struct reached_up up = {voter->id, now_ms, voter->response_ms};

    for (size_t i = 0; i < watch->up_count; i++)
        if (member_id_equals(watch->up[i].id, voter->id)) {
            up.since_ms = watch->up[i].since_ms;
            up.response_ms = watch->up[i].response_ms < up.response_ms ? watch->up[i].response_ms : up.response_ms;
        }
    return up;
}

/* True if the voter's own connection has outlasted a handshake, or its gauge has outlasted any pending dial. */
static bool reaches(const struct reached_facts *facts, const struct reached_voter *voter, const struct reached_up *up)
{
    int64_t ours_ms = election_timeout_or_default_ms(facts->election_timeout_ms);
    int64_t theirs_ms = ELECTION_ROUND_TRIPS * up->response_ms, steady_ms = REACHED_STEADY_MS;
    int64_t handshake_ms = facts->is_plain ? 1 : REACHED_STEADY_MS + up->response_ms;

    if (voter->held_ms >= handshake_ms)
        return true;
    if (facts->may_hang && !voter->is_here)
        steady_ms = DIAL_MS + (theirs_ms > ours_ms ? theirs_ms : ours_ms);
    return facts->now_ms - up->since_ms >= steady_ms;
}

enum tri reached_judge(struct reached_watch *watch, const struct reached_facts *facts)
{
    size_t reached = 0, denied = 0, needed = reached_needed(facts->voter_count);
    int64_t now_ms = facts->now_ms;
    struct reached_watch next = {
        .target = facts->target, .has_begun = true, .unasked_since_ms = watch->unasked_since_ms, .read_at_ms = now_ms};

    if (!member_id_is_known(facts->target))
        return TRI_UNKNOWN;
    if (!watch->has_begun || !member_id_equals(watch->target, facts->target) ||
        now_ms - watch->read_at_ms > REACHED_GAP_MS) {
        *watch = (struct reached_watch){0};
        next.unasked_since_ms = now_ms;
    }
    for (size_t i = 0; i < facts->voter_count; i++) {
        const struct reached_voter *voter = &facts->voters[i];
        denied += reached_is_denied(voter) ? 1 : 0;
        if (voter->is_up == TRI_UNKNOWN || reached_is_denied(voter))
            continue;
        next.up[next.up_count] = follow(watch, voter, now_ms);
        reached += reaches(facts, voter, &next.up[next.up_count++]) ? 1 : 0;
    }
    if (denied > 0)
        next.unasked_since_ms = now_ms;
    *watch = next;
    if (reached >= needed)
        return TRI_YES;
    if (denied > 0)
        return TRI_NO;
    return next.up_count < needed && now_ms - next.unasked_since_ms >= REACHED_UNASKED_MS ? TRI_YES : TRI_UNKNOWN;
}

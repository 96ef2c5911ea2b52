#include "usher/member/tasks/rules/health_verdict.h"

#include <string.h>

#include "usher/cluster/quorum.h"
#include "usher/cluster/stateful_set.h"

/* An unknown time, or one from the future (a caller's mistake), is not fresh. */
static bool is_fresh(int64_t now_ms, int64_t at_ms, int64_t within_ms)
{
    return at_ms >= 0 && now_ms >= at_ms && now_ms - at_ms <= within_ms;
}

bool health_peers_are_not_created(const struct stateful_set_facts *set, const char *our_set_uid,
                                  size_t remembered_voters, size_t voters_without_pod)
{
    size_t with_pod = voters_without_pod < remembered_voters ? remembered_voters - voters_without_pod : 0;

    if (!stateful_set_waits_for_us(set) || our_set_uid[0] == '\0' || strcmp(set->uid, our_set_uid) != 0 ||
        remembered_voters == 0)
        return false;
    if ((uint64_t)set->created < with_pod)
        with_pod = (size_t)set->created;
    return with_pod < quorum_size(remembered_voters);
}

enum reason health_held_for(const struct hold_facts *facts)
{
    /* Until etcd exits, client writes would go to data that will be archived. */
    if (facts->is_replaced)
        return REASON_ARCHIVE_REPLACED;
    if (facts->is_stopping_for_restore)
        return REASON_RESTORE_STOPPING;
    if (facts->peer_url_problem != REASON_UNKNOWN)
        return facts->peer_url_problem;
    if (facts->may_have_inherited_alarms && facts->access == REASON_UNKNOWN)
        return REASON_ALARMS_INHERITED;
    return facts->is_reached && !facts->may_have_inherited_alarms ? REASON_UNKNOWN : facts->access;
}

static bool waits_for_its_controller(const struct health_facts *facts)
{
    return facts->was_voter && facts->peers_are_not_created && !facts->is_learner &&
           is_fresh(facts->now_ms, facts->peers_seen_missing_at_ms, HEALTH_PEERS_MS) &&
           is_fresh(facts->now_ms, facts->port_accepted_at_ms, HEALTH_PEERS_MS);
}

static enum reason known_or(enum reason known, enum reason otherwise)
{
    return known != REASON_UNKNOWN ? known : otherwise;
}

static enum reason unready_reason(const struct health_facts *facts)
{
    if (!is_fresh(facts->now_ms, facts->last_iteration_at_ms, HEALTH_LOOP_MS))
        return REASON_LOOP_STUCK;
    if (facts->has_left)
        return REASON_UNREADY_LEFT;
    if (facts->was_removed)
        return REASON_UNREADY_REMOVED;
    if (waits_for_its_controller(facts))
        return REASON_PEERS_NOT_CREATED;
    if (facts->is_learner)
        return REASON_UNREADY_LEARNER;
    if (!facts->is_voter)
        return known_or(facts->no_quorum_for, REASON_UNREADY_NOT_MEMBER);
    if (!facts->bootstrap_is_recorded)
        return REASON_UNREADY_UNRECORDED;
    if (!is_fresh(facts->now_ms, facts->quorum_read_at_ms, HEALTH_QUORUM_READ_MS))
        return known_or(facts->no_quorum_for, REASON_UNREADY_QUORUM);
    if (facts->is_corrupt)
        return REASON_UNREADY_CORRUPT;
    if (facts->held_for != REASON_UNKNOWN)
        return facts->held_for;
    if (!facts->is_reached)
        return REASON_UNREADY_UNREACHED;
    return REASON_READY;
}

/* The livenessProbe of etcd's container. Fails if etcd should run, has had a minute to start, and has accepted no
 * connection for a minute; or if etcd runs although the plan forbids it (after the restart, the launcher waits). */
static bool etcd_is_live(const struct health_facts *facts)
{
    if (facts->etcd_expected_since_ms < 0)
        return !facts->runs_though_held;
    return is_fresh(facts->now_ms, facts->etcd_expected_since_ms, HEALTH_ETCD_PORT_MS) ||
           is_fresh(facts->now_ms, facts->port_accepted_at_ms, HEALTH_ETCD_PORT_MS);
}

struct health_verdict health_judge(const struct health_facts *facts)
{
    struct health_verdict verdict = {.ready_reason = unready_reason(facts)};

    verdict.is_ready = verdict.ready_reason == REASON_READY || verdict.ready_reason == REASON_PEERS_NOT_CREATED;
    verdict.is_live = is_fresh(facts->now_ms, facts->last_iteration_at_ms, HEALTH_LOOP_MS);
    verdict.is_etcd_live = etcd_is_live(facts);
    verdict.is_started = facts->plan_was_written;
    return verdict;
}

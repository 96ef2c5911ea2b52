#include "missed_publish_decision.h"

/* By this iteration's linearizable read: a voter is never restarted. */
static bool is_learner_now(const struct missed_publish_facts *facts)
{
    return facts->is_learner && facts->view->live == LIVE_REACHABLE &&
           cluster_id_equals(facts->view->cluster, facts->cluster);
}

/* The database lists our member only after the leader's snapshot was installed, or the log was applied that far. */
bool missed_publish_has_data(const struct missed_publish_facts *facts)
{
    bool is_listed = false;

    for (size_t i = 0; i < facts->database->member_count; i++)
        is_listed |= member_id_equals(facts->database->known[i], facts->ours);
    return is_listed && facts->database_bytes <= MISSED_PUBLISH_DATABASE_BYTES_MAX;
}

bool missed_publish_is_suspected(const struct missed_publish_facts *facts)
{
    return !facts->has_answered && facts->port_accepts != TRI_NO && facts->plan_says_start && is_learner_now(facts);
}

enum missed_publish_action missed_publish_decide(const struct missed_publish_facts *facts)
{
    bool has_data;

    if (!missed_publish_is_suspected(facts) || facts->is_unresponsive == TRI_NO)
        return MISSED_PUBLISH_NOTHING;
    has_data = missed_publish_has_data(facts);
    if (!has_data && facts->watch_is_over)
        return MISSED_PUBLISH_NOTHING;
    if (facts->is_unresponsive == TRI_UNKNOWN)
        return MISSED_PUBLISH_PROBE;
    return has_data ? MISSED_PUBLISH_RESTART : MISSED_PUBLISH_READ_AGAIN;
}

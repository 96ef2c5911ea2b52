#include "hang_decision.h"

/* An etcd without free file descriptors ignores new connections, but still serves the existing ones. */
static bool may_have_written(const struct hang_watch *watch, const struct hang_facts *facts)
{
    return facts->has_timed_out == TRI_YES &&
           (facts->database_stamp == 0 || facts->database_stamp != watch->database_stamp);
}

/* A starting etcd accepts connections, but responds only once it has loaded its data and joined a quorum. */
static enum hang_sign sign_of(const struct hang_watch *watch, const struct hang_facts *facts)
{
    if (facts->process == 0)
        return HANG_NONE;
    if (facts->must_not_run && facts->port_accepts == TRI_YES)
        return HANG_MUST_NOT_RUN;
    if (!watch->has_responded || facts->has_responded || facts->port_accepts == TRI_NO ||
        facts->has_timed_out == TRI_NO)
        return HANG_NONE;
    if (watch->sign == HANG_SILENT)
        return may_have_written(watch, facts) ? HANG_NONE : HANG_SILENT;
    /* A connection attempt also times out at a wrong address. So the silence begins with one that was accepted. */
    return facts->has_timed_out == TRI_YES && facts->port_accepts == TRI_YES ? HANG_SILENT : HANG_NONE;
}

bool hang_watch_add(struct hang_watch *watch, const struct hang_facts *facts, int64_t limit_ms)
{
    enum hang_sign sign;

    /* When a process is first seen, the response may have come from its predecessor. */
    if (watch->process != facts->process)
        *watch = (struct hang_watch){.process = facts->process};
    else
        watch->has_responded |= facts->has_responded;
    watch->has_responded |= facts->has_served;
    sign = sign_of(watch, facts);
    if (watch->sign == HANG_NONE)
        watch->since_ms = facts->now_ms;
    watch->sign = sign;
    if (facts->has_timed_out == TRI_YES)
        watch->database_stamp = facts->database_stamp;
    /* Silence must be confirmed by the observation that ends the process. */
    return sign != HANG_NONE && (sign != HANG_SILENT || facts->has_timed_out == TRI_YES) &&
           facts->now_ms - watch->since_ms >= limit_ms;
}

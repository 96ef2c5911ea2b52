#include "hang_decision.h"

/* A starting etcd accepts connections, but responds only once it has loaded its data and joined a quorum. */
static enum hang_sign sign_of(const struct hang_watch *watch, const struct hang_facts *facts)
{
    if (facts->process == 0)
        return HANG_NONE;
    if (facts->must_not_run && facts->port_accepts == TRI_YES)
        return HANG_MUST_NOT_RUN;
    if (facts->responds == TRI_YES)
        return HANG_NONE;
    if (facts->port_accepts == TRI_NO)
        return HANG_PORT_CLOSED;
    if (!watch->has_responded)
        return HANG_NONE;
    return facts->responds == TRI_NO || watch->sign == HANG_SILENT ? HANG_SILENT : HANG_NONE;
}

bool hang_watch_add(struct hang_watch *watch, const struct hang_facts *facts, int64_t limit_ms)
{
    enum hang_sign sign;

    if (watch->process != facts->process)
        *watch = (struct hang_watch){.process = facts->process};
    watch->has_responded |= facts->responds == TRI_YES || facts->has_served;
    sign = sign_of(watch, facts);
    if (watch->sign == HANG_NONE)
        watch->since_ms = facts->now_ms;
    watch->sign = sign;
    /* Silence must be confirmed by the observation that ends the process. */
    return sign != HANG_NONE && (sign != HANG_SILENT || facts->responds == TRI_NO) &&
           facts->now_ms - watch->since_ms >= limit_ms;
}

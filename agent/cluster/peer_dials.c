#include "usher/cluster/peer_dials.h"

bool peer_dials_gap_is_over(const struct voter_links *earlier, const struct voter_links *later)
{
    return !earlier->was_read || later->at_ms - earlier->at_ms >= DIALS_GAP_MIN_MS;
}

static bool can_compare(const struct voter_links *earlier, const struct voter_links *later, size_t from)
{
    return earlier->was_read && peer_dials_gap_is_over(earlier, later) &&
           later->at_ms - earlier->at_ms <= DIALS_GAP_MAX_MS && earlier->of[from].is_known &&
           member_id_equals(earlier->members[from], later->members[from]);
}

/* Zeroed before etcd has recorded the first time. */
static struct round_trip probes_of(const struct peer_links *links, struct member_id to)
{
    for (size_t i = 0; i < links->round_trips.count; i++)
        if (member_id_equals(links->round_trips.of[i].to, to))
            return links->round_trips.of[i];
    return (struct round_trip){0};
}

enum peer_dial peer_dials_judge(const struct voter_links *earlier, const struct voter_links *later, size_t from,
                                struct member_id to)
{
    const struct peer_links *links = &later->of[from];
    struct round_trip before = probes_of(&earlier->of[from], to), after = probes_of(links, to);
    /* The counters start again with each etcd process. */
    bool has_probes = can_compare(earlier, later, from) && after.samples > 0 && after.samples >= before.samples &&
                      after.total_s >= before.total_s;

    if (!links->is_known)
        return DIAL_UNKNOWN;
    if (!member_id_is_among(to, links->connected, links->count))
        return has_probes && after.samples == before.samples ? DIAL_PROBED : DIAL_FAILS;
    if (!has_probes)
        return DIAL_PENDING;
    return after.samples == before.samples || after.total_s > before.total_s ? DIAL_WORKS : DIAL_FAILS;
}

/* Judges whether each voter's etcd can dial each other member at its registered peer URL, from two reads of its
 * metrics.
 *
 * etcd lowers its peer gauge when a dial fails. But the gauge stays set if the URL leads to an HTTP server that is no
 * peer port, such as a client port or a proxy. etcd's prober shows that case. It uses the peer transport, and starts
 * over with each change of the URL. Until a probe succeeds, it records a round-trip time of zero every 5 s.
 *
 * The gauge can also stay 0 although the URL works: a message to the member's previous address can time out after the
 * streams are up again. The prober shows that case too, because it records only every 30 s while it succeeds. */
#pragma once

#include "usher/cluster/member_list.h"
#include "usher/cluster/peer_metrics.h"

/* The time between two reads. The minimum covers the prober's fixed 5 s. The maximum depends on our own polls. */
enum { DIALS_GAP_MIN_MS = 5500, DIALS_GAP_MAX_MS = 20 * 1000 };

struct voter_links { /* one read, by index in the member list. Zeroed = none */
    bool was_read;
    int64_t at_ms;
    struct member_id members[MEMBERS_MAX];
    struct peer_links of[MEMBERS_MAX];
};

enum peer_dial {
    DIAL_UNKNOWN = 0, /* that voter has not reported its connections */
    DIAL_FAILS,
    DIAL_PENDING, /* the gauge is set, but there is no earlier read to compare the probes with */
    DIAL_PROBED,  /* the gauge is 0, but the prober reaches a peer port at that URL, which may be another etcd's */
    DIAL_WORKS,
};

/* Returns true if `later` is late enough to be compared with `earlier`, or if there is no earlier read. The caller then
 * keeps `later` for the next comparison. */
bool peer_dials_gap_is_over(const struct voter_links *earlier, const struct voter_links *later);

/* Judges the dials of the voter with index `from`. No URL may have changed between the reads. */
enum peer_dial peer_dials_judge(const struct voter_links *earlier, const struct voter_links *later, size_t from,
                                struct member_id to);

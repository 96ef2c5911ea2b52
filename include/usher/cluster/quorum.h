/* Decides whether a member can be removed without losing the quorum (agent/member/tasks/rules/README.md, Quorum rule).
 *
 * A voter may be removed if a quorum of the remaining voters is healthy. cluster/member_health.h defines
 * that term. Adding or removing a learner does not affect the quorum, and needs only a linearizable read. The last
 * voter is never removed. etcd enforces its own 5-second rule; the agent waits if etcd refuses.
 *
 * Promotions need no such rule. Raft commits one with a quorum of the old voters, and those plus the healthy new voter
 * are a quorum of the new configuration. */
#pragma once

#include "usher/cluster/cluster_view.h"
#include "usher/cluster/set_record.h"

size_t quorum_size(size_t voters); /* voters / 2 + 1; for 0 voters that is 1, which can never be met */

/* Which members are healthy, by index in the view's list. Zeroed = none is known to be. */
struct quorum_health {
    bool is_healthy[MEMBERS_MAX];
    bool is_silent[MEMBERS_MAX]; /* it did not respond to us. The leader's traffic can still make it healthy */
};

/* Counts the healthy voters other than `except` (0 = count all). */
size_t quorum_healthy_voters(const struct member_list *list, const struct quorum_health *health,
                             struct member_id except);

enum quorum_verdict {
    QUORUM_UNKNOWN = 0, /* no linearizable read: decide nothing */
    QUORUM_ALLOWED,
    QUORUM_TOO_FEW_LEFT,   /* healthy(after) < quorum(after) */
    QUORUM_LAST_VOTER,     /* it is the only voter */
    QUORUM_NO_SUCH_MEMBER, /* nothing to do */
};

enum quorum_verdict quorum_judge_removal(const struct cluster_view *view, const struct quorum_health *health,
                                         struct member_id target);

/* Detects a permanent quorum loss: the voters that may still have data are no quorum, because the others' pods have
 * marked their slots as `empty` in the set record. `voters` comes from the last list that one of them has. `empty_slot`
 * is our slot if our own volume is empty, else NULL. Returns false if the record names no cluster; otherwise *out_lost
 * receives the number of lost voters. */
bool quorum_is_lost(const struct set_record *record, const char *empty_slot, const struct member_id *voters,
                    size_t voter_count, size_t *out_lost);

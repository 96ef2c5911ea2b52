/* Decides on the automatic removal of dead members (--janitor-after, off by default; docs/design.md, Dead members).
 *
 * The leader's sidecar removes any dead member, one at a time, whichever set it belongs to and whether or not its pod
 * is wanted. The member must have been unresponsive continuously for --janitor-after, and the peer metrics of a quorum
 * of voters must show it as disconnected. No voter is removed if fewer than --min-voters would remain. Only an operator
 * can declare an unresponsive machine permanently lost, and setting the flag does that. A member that returns anyway
 * finds itself removed, and follows its own --rejoin. */
#ifndef USHER_CORE_JANITOR_DECISION_H
#define USHER_CORE_JANITOR_DECISION_H

#include "usher/core/sidecar/dead_member.h"

/* The minimum delay: a reboot or an image pull must not count as a dead member. */
enum { JANITOR_MIN_MS = 60 * 1000 };

struct janitor_facts {
    struct dead_facts dead;
    struct member_id ours;
    struct member_id leader; /* according to the local etcd */
    size_t min_voters;       /* 0 is taken as 1 */
    /* By index in the view's list: the member was just probed and did not respond, and the local etcd has been leader
     * and received no traffic from it since the last round. */
    bool is_down[MEMBERS_MAX];
};

/* Returns the watch's target while it is down and removable, otherwise the first such member. Returns 0 if there is
 * none, if we are not the leader, or if anything is unknown. */
struct member_id janitor_choose(const struct dead_watch *watch, const struct janitor_facts *facts);

/* Runs one round for `target`. A target of 0 resets the watch. */
struct dead_decision janitor_decide(struct dead_watch *watch, struct member_id target,
                                    const struct janitor_facts *facts, int64_t after_ms);

#endif

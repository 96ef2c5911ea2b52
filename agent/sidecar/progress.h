/* How far a learner is, ours or another one's: what promote_decision.h looks at. */
#ifndef AGENT_SIDECAR_PROGRESS_H
#define AGENT_SIDECAR_PROGRESS_H

#include "member_poll.h"
#include "usher/core/sidecar/promote_decision.h"

/* Whoever watches a learner owns one. Zeroed = nothing yet. */
struct leader_watch {
    struct hear_watch hear;
    /* This leader does not answer at its client URL, which may lead nowhere from here, or to somebody else: for some
     * seconds a voter that follows it stands in. 0 = the leader itself is asked. */
    struct member_id away;
    int64_t away_since_ms, nudged_at_ms;
};

/* Asks the voices that were begun for this learner, and the leader, or who stands in for it: both statuses that "in
 * sync" is judged by. */
void progress_read(const struct turn *turn, struct leader_watch *watch, struct voices *voices,
                   struct promote_facts *facts);
/* Has the leader received anything from the learner? Where it cannot be asked: has the learner applied anything new?
 * `facts` and voices of the same poll. */
enum tri progress_is_heard(const struct turn *turn, struct leader_watch *watch, const struct voices *voices,
                           const struct promote_facts *facts);
/* Asks the leader to promote it; any other voter forwards that. */
void progress_promote(const struct turn *turn, const struct leader_watch *watch, struct member_id learner,
                      struct etcd_answer *out);

#endif

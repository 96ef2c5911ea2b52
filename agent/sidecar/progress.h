/* Measures a learner's progress, for our own learner or another. The result is the input of promote_decision.h. */
#ifndef AGENT_SIDECAR_PROGRESS_H
#define AGENT_SIDECAR_PROGRESS_H

#include "member_poll.h"
#include "usher/core/sidecar/promote_decision.h"

/* State for watching one learner, owned by the caller. Zero it before the first use. */
struct leader_watch {
    struct traffic_watch hear;
    /* A leader that does not respond at its client URL, which may be unreachable from here or lead to another member.
     * For a few seconds a voter that follows it is queried instead. 0 = the leader itself is queried. */
    struct member_id away;
    int64_t away_since_ms, nudged_at_ms;
};

/* Adds the leader, or its substitute, to the round that was begun for the learner, and sends the requests. Fills
 * `facts` with the two statuses that show whether the learner has caught up. */
void progress_read(const struct iteration *iteration, struct leader_watch *watch, struct member_poll *member_poll,
                   struct promote_facts *facts);
/* Returns whether the leader has received traffic from the learner or, if the leader cannot be queried, whether the
 * learner has applied new entries. `facts` and `member_poll` must come from the same round. */
enum tri progress_leader_has_traffic(const struct iteration *iteration, struct leader_watch *watch,
                                     const struct member_poll *member_poll, const struct promote_facts *facts);
/* Asks the leader to promote the learner, or else another voter, which forwards the request. */
void progress_promote(const struct iteration *iteration, const struct leader_watch *watch, struct member_id learner,
                      struct etcd_answer *out);

#endif

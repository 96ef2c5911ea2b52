/* Decides whether a voter's sidecar promotes a learner of our set whose own sidecar is gone or never existed
 * (docs/design.md, Promote; --orphan-after). Learners of other sets may be intentional, and are left alone. */
#ifndef USHER_CORE_ORPHAN_DECISION_H
#define USHER_CORE_ORPHAN_DECISION_H

#include "usher/core/cluster/set_record.h"
#include "usher/core/sidecar/promote_decision.h"

/* State kept for one such learner between iterations. Zeroed = initial state. */
struct orphan_watch {
    struct member_id target;
    struct promote_progress progress;
    bool is_ready; /* continuously in sync since ready_since_ms */
    int64_t ready_since_ms;
};

/* Returns the first started learner, other than ours, that is in the set record; 0 if none or unknown. */
struct member_id orphan_choose(const struct cluster_view *view, const struct set_record *record, struct member_id ours);

/* Evaluates one poll of `target`; a new target resets the watch. `facts` describes that learner in place of ours.
 * Returns PROMOTE_NOW only after it has been ready for after_ms, so that its own sidecar can act first. */
struct promote_decision orphan_decide(struct orphan_watch *watch, struct member_id target,
                                      const struct promote_facts *facts, int64_t after_ms);

#endif

/* Decides whether to remove a dead member left by a scale-down, for example because its node failed meanwhile
 * (docs/design.md, Dead members; --ghost-after).
 *
 * A voter's sidecar removes the member once all of this has held continuously for --ghost-after: it is in our set
 * record, our pod's StatefulSet no longer wants its ordinal, its pod is gone (404), no endpoint responds with its ID,
 * and the peer metrics of a quorum of voters show it as disconnected. A learner that never started is removed without
 * the delay, because it blocks every join. Nothing is removed while replicas is 0, while the StatefulSet is deleted,
 * missing or replaced, or while any fact is unknown. */
#ifndef USHER_CORE_GHOST_DECISION_H
#define USHER_CORE_GHOST_DECISION_H

#include "usher/core/cluster/api_facts.h"
#include "usher/core/cluster/set_record.h"
#include "usher/core/sidecar/dead_member.h"

struct ghost_facts {
    struct dead_facts dead;
    const struct set_record *record;
    const struct url_list *peer_urls; /* ours */
    struct member_id ours;
    const char *our_uid; /* the UID of our pod */
    struct pod_facts own_pod;
    struct stateful_set_facts set;
    bool is_down[MEMBERS_MAX]; /* by index in the view's list: just probed, and no endpoint responded with its ID */
    enum api_answer pod;       /* the API's response for the target's pod */
};

/* Returns the first other member of our set (member_owner.h) that is down and was scaled down, and stores its pod's
 * ordinal in *out_ordinal. Returns 0 if there is none, or if anything is unknown. Needs all facts except `pod`,
 * `dead.gauge` and `dead.health`. */
struct member_id ghost_choose(const struct ghost_facts *facts, int64_t *out_ordinal);

/* Like ghost_choose(), for a started member that is not proven to be of our set (member_owner_may_be_scaled_down). Such
 * a member is only reported to the operator, never removed. */
struct member_id ghost_suspect(const struct ghost_facts *facts, int64_t *out_ordinal);

/* Runs one round for `target`. A target of 0 resets the watch. */
struct dead_decision ghost_decide(struct dead_watch *watch, struct member_id target, const struct ghost_facts *facts,
                                  int64_t after_ms);

#endif

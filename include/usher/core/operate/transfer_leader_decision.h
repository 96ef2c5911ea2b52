/* Decides the next step of a leadership transfer (docs/design.md, Admin commands). */
#ifndef USHER_CORE_TRANSFER_LEADER_DECISION_H
#define USHER_CORE_TRANSFER_LEADER_DECISION_H

#include "usher/core/operate/admin_decision.h"
#include "usher/core/sidecar/cluster_facts.h"

/* `to` is the new leader. If it is 0, the leadership moves from `facts->ours` to any voter that is healthy and caught
 * up. Uses only view, health, cluster, leader, record and preferences of `facts`. */
struct admin_decision transfer_leader_decide(const struct cluster_facts *facts, struct member_id to);

#endif

/* May the leadership go to this member? (docs/design.md, Orders) */
#ifndef USHER_CORE_TRANSFER_LEADER_DECISION_H
#define USHER_CORE_TRANSFER_LEADER_DECISION_H

#include "usher/core/operate/admin_decision.h"
#include "usher/core/sidecar/leave_decision.h"

/* `to`: who shall lead. Unknown: anybody who is fit but `facts->ours`, which is then whom the leadership shall leave.
 * Of the facts it takes the view, the health, cluster, leader, record and preferences. */
struct order_decision handover_decide(const struct leave_facts *facts, struct member_id to);

#endif

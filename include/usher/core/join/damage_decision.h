/* An etcd that does not come up: is it its data, and can the others spare it? Damaged data is a lost volume that is
 * still there. Pure. */
#ifndef USHER_CORE_DAMAGE_DECISION_H
#define USHER_CORE_DAMAGE_DECISION_H

#include "usher/core/cluster/data_health.h"
#include "usher/core/join/join_decision.h"

/* `facts` with the disk, the permits and the view. ARCHIVE (or DROP, by permit) only where a barrier read
 * lists our member and the others are a quorum without it; then the join table goes on as with a lost volume. WAIT and
 * REFUSE change nothing: etcd may go on trying. UNKNOWN: nothing to say. */
struct join_decision damage_decide(const struct join_facts *facts, enum data_health health);

#endif

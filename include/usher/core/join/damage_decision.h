/* Decides what to do when etcd fails to start: whether its data is the cause, and whether the cluster can do without
 * the member. Damaged data is treated like a lost volume. Pure. */
#pragma once

#include "usher/core/cluster/data_health.h"
#include "usher/core/join/join_decision.h"

/* `facts` must include the disk state, the permits and the view. Returns JOIN_ARCHIVE (JOIN_DROP with a permit) only if
 * a linearizable list has our member and the others have a quorum without it; the join table then continues as for a
 * lost volume. JOIN_WAIT and JOIN_REFUSE change nothing, and etcd may keep retrying. JOIN_UNKNOWN means that there is
 * nothing to report. */
struct join_decision damage_decide(const struct join_facts *facts, enum data_health health);

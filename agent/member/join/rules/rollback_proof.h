/* Proves a rollback from the metrics of members that reject our login (README.md, The rollback mark). */
#pragma once

#include "usher/cluster/join_facts.h"

/* The Raft indexes at an address, read after a linearizable read there has passed consensus. Zeroed = not read. */
struct reported_index {
    struct member_id member;
    uint64_t committed, applied;
};

/* True if a quorum of the members that our database knows lacks an entry that it has applied, and no member has that
 * entry. Metrics have no cluster ID, and a load balancer may choose a lagging member, so one report is no proof. */
bool rollback_is_proven(const struct database_facts *ours, const struct reported_index *reports, size_t count);

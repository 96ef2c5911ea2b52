/* What proves a rollback, and what follows from it (README.md, The rollback mark). */
#pragma once

#include "usher/cluster/join_facts.h"

/* The Raft indexes at an address, read after a linearizable read there has passed consensus. Zeroed = not read. */
struct reported_index {
    struct member_id member;
    uint64_t committed, applied;
};

/* For members that reject our login. True if two of the members that our database knows lack an entry that it has
 * applied, and no member has that entry. Metrics have no cluster ID, and a load balancer may choose a lagging member,
 * so one report is no proof. */
bool rollback_is_proven(const struct database_facts *ours, const struct reported_index *reports, size_t count);

/* True if our etcd must stay down even while the old copies, with this member list, show no quorum. Several voters can
 * run without one, and Raft lets them elect a member that they do not list. A single voter without a quorum is down. */
bool rollback_forbids_start(const struct member_list *old_copies, struct member_id ours);

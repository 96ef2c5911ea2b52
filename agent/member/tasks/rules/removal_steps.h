/* When the call that removes our member is made, how long it may take, and when its etcd stops (README.md, Leave).
 * Every wait ends at the deadline of the leave request. */
#pragma once

#include "usher/member/tasks/rules/leave_decision.h"

/* True if another member of the same scale-down goes first. `facts` have led to LEAVE_REMOVE, and `waited_ms` is the
 * time since the current wait for our turn began, or 0. A slow member is overtaken only if the quorum would survive
 * both removals. */
bool removal_awaits_turn(const struct leave_facts *facts, int64_t waited_ms);

/* The healthy, scaled-down voters with higher ordinals may be removed at the same moment as `voter`. True if the quorum
 * would not survive that. `cluster` has a member list. */
bool removal_must_not_overtake(const struct cluster_facts *cluster, struct member_id voter, int64_t its_ordinal);

/* True if another member leads, and is about to transfer the leadership because it was scaled down too. */
bool removal_awaits_leader(const struct leave_facts *facts);

/* Returns the timeout of a removal call, at most `max_ms`. etcd never answers a change that raft has dropped, and
 * commits any other within an election timeout unless its disks are slow. So the timeout starts there, and doubles with
 * each of the `unanswered` calls before. `election_timeout_ms` is 0 if unknown. */
int64_t removal_timeout_ms(int64_t election_timeout_ms, unsigned unanswered, int64_t max_ms);

/* True if our etcd gets SIGTERM right before its removal, which sends its clients to the other members. That cannot be
 * undone, so it is true for one member at a time, and only if at least three voters remain that are a quorum without
 * it. `facts` have led to LEAVE_REMOVE. */
bool removal_drains_etcd(const struct leave_facts *facts);

/* True if our etcd is killed once another member has acknowledged its removal. `facts` have led to LEAVE_REMOVE. */
bool removal_kills_etcd(const struct leave_facts *facts);

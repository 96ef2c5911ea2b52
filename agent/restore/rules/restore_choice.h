/* Chooses the member that bootstraps a restored cluster. Pure. Every pod chooses the same member or an equally good
 * one, and prefers itself among those, so one redirection is enough. Members named by --gone are never chosen. */
#pragma once

#include "usher/member/restore/rules/restore_members.h"

/* Both return an index in `members`, or list.count if there is no candidate. `local` is the index of this pod. */

/* For a snapshot: the oldest minor version of etcd, because no member can join a cluster of a newer one; then a member
 * whose etcd serves. Another pod is a candidate only if its agent tries the data before it gives up the old cluster. */
size_t restore_choose_for_snapshot(const struct restore_members *members, size_t local);
/* For a rescue: the highest applied index. Among equal volumes, as for a snapshot. */
size_t restore_choose_volume(const struct restore_members *members, size_t local);

/* True if both versions are known, and that of `member` is an older minor version. */
bool member_runs_older_etcd(const struct member_facts *member, struct etcd_version than);

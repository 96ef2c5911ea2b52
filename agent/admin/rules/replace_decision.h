/* May the member of a pod be removed, so that the pod joins again as a new member (README.md, Replacing a member)?
 *
 * ADMIN_DONE is the proof that the pod has no member, on which the caller may delete the pod and its volume. Pure. */
#pragma once

#include "usher/admin/rules/admin_decision.h"
#include "usher/member/tasks/rules/cluster_facts.h"

struct replace_facts {
    /* view, health, leader, record, set, peer_urls and preferences; none may be NULL */
    const struct cluster_facts *cluster;
    const char *pod;
    bool may_rejoin;
    bool keeps_volume; /* the old data is archived on the volume that receives the new database */
    bool has_wal_dir;
    bool has_newer_data;        /* the pod's agent reports that the cluster runs on older copies */
    int64_t free_bytes;         /* on that volume; -1 = unknown */
    int64_t quota_bytes;        /* of this StatefulSet's etcd; 0 = unknown */
    bool holds_lock;            /* the maintenance lock, taken before `cluster` was polled */
    struct member_id confirmed; /* the only member that may be removed; unknown = none may */
};

/* The listed member that the set record gives to the pod. NULL if there is none, or no linearizable read. */
const struct member *replace_member_of(const struct cluster_facts *cluster, const char *pod);

/* DONE, WAIT, REFUSE, LOCK, MOVE_LEADER or REMOVE. The target of a refusal is the member that it is about. */
struct admin_decision replace_decide(const struct replace_facts *facts);

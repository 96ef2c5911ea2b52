/* `etcd-usher verify`: decides whether all members hold the same data. What was not compared never counts as equal. */
#pragma once

#include "usher/admin/rules/admin_decision.h"
#include "usher/cluster/etcd_answer.h"

/* Arrays are indexed like the view's list. */
struct verify_facts {
    const struct cluster_view *view; /* with every member queried */
    bool has_other_cluster;          /* an endpoint belongs to a different cluster than the quorum */
    struct member_id duplicate;      /* two separate etcds run as this member; 0 = none */
    /* its member list equals that of a member with a quorum; TRI_UNKNOWN = no list */
    enum tri has_same_list[MEMBERS_MAX];
    uint64_t revision; /* the highest revision of any member at the start; the hashes are taken at it */
    struct key_hash keys[MEMBERS_MAX];
};

/* Returns ADMIN_WAIT for a condition that may be transient, before any member has to hash its keys. `target` is the
 * member concerned. ADMIN_UNKNOWN = nothing to wait for. */
struct admin_decision verify_awaits(const struct verify_facts *facts);

/* ADMIN_DONE: all voters hold the same data. ADMIN_REFUSE: they differ. ADMIN_WAIT: as above. ADMIN_UNKNOWN: they could
 * not be compared. Learners are skipped, because etcd rejects the request. */
struct admin_decision verify_decide(const struct verify_facts *facts);

/* True if both lists have the same members, with the same peer URLs and roles. */
bool verify_lists_agree(const struct member_list *a, const struct member_list *b);

/* True if the member's hash differs from most of the others. If only two are compared and differ, true for both. */
bool verify_is_odd(const struct verify_facts *facts, size_t index);

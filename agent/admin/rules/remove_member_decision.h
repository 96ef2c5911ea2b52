/* Decides whether and in which order to remove the members that an operator names (README.md, Admin commands).
 * These members have no agent to remove them: old machines, a plain StatefulSet, a kubeadm control plane. A wrong
 * removal destroys a cluster, so there are two checks. The owner of every member is checked once, before any change.
 * Then each step is decided from a fresh member list. */
#pragma once

#include "usher/admin/rules/admin_decision.h"
#include "usher/member/tasks/rules/cluster_facts.h"

struct remove_member_facts {
    const struct cluster_view *view; /* must have a member list */
    struct member_owners owners;     /* of this pod's own set; its record is never NULL */
    struct member_id ours;           /* this pod's own member; 0 = not known */
    bool by_site;                    /* selected by --other-side, not named individually */
    /* By index in the view's list. */
    bool has_agent[MEMBERS_MAX]; /* its agent responds */
    bool is_dead[MEMBERS_MAX];   /* it does not respond, and the peer metrics of a quorum show it as disconnected */
};

/* True if the member is known to be of this pod's set. False proves nothing: see remove_member_objection(). */
bool remove_member_is_ours(const struct remove_member_facts *facts, size_t index);

/* Returns why the member must not be removed, regardless of the cluster's health; REASON_UNKNOWN = no objection. A
 * member that was not named individually must be proven not to be ours. */
enum reason remove_member_objection(const struct remove_member_facts *facts, size_t index);

/* Returns the next step for those of `targets` that are still listed, so an interrupted run can resume with the same
 * IDs. Uses only view, health, cluster, leader, record and preferences of `facts`. */
struct admin_decision remove_member_decide(const struct cluster_facts *facts, const struct member_id *targets,
                                           size_t target_count);

/* The number of voters after `target` is removed, and how many of them may then fail. */
struct remaining_voters {
    size_t voters, may_fail;
};
struct remaining_voters remove_member_remaining_voters(const struct cluster_facts *facts, struct member_id target);

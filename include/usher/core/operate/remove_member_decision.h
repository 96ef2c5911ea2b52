/* May these members be taken out of the cluster, because a person said so (docs/design.md, Orders)? They have no
 * etcd-usher that would do it: old machines, a plain StatefulSet, a control plane of kubeadm. A wrong yes destroys
 * somebody's cluster. So it is asked twice: whose each of them is, once, before anything is changed; then one step
 * after another, each by a new list. */
#ifndef USHER_CORE_REMOVE_MEMBER_DECISION_H
#define USHER_CORE_REMOVE_MEMBER_DECISION_H

#include "usher/core/operate/admin_decision.h"
#include "usher/core/sidecar/leave_decision.h"

struct retire_facts {
    const struct cluster_view *view; /* with a list */
    struct seat_book book;           /* of this pod's own set; its record is never NULL */
    struct member_id ours;           /* this pod's own member; 0 = not known */
    bool by_side;                    /* --other-side: nobody named them */
    /* By index in the view's list. */
    bool has_agent[MEMBERS_MAX]; /* an etcd-usher answers beside it */
    bool is_dead[MEMBERS_MAX];   /* nothing answers as it, and the gauges of a quorum show it down */
};

/* Is it of this pod's own set, by all that is known? A no is no proof: see retire_objection(). */
bool retire_is_ours(const struct retire_facts *facts, size_t index);

/* What speaks against taking out this member, however healthy the rest is; UNKNOWN = nothing. Of a member that was
 * named by nobody it has to be sure that it is not ours. */
enum reason retire_objection(const struct retire_facts *facts, size_t index);

/* The next step, for those of `whom` that the list still has: who is gone is done, so a run that was killed goes on by
 * the same IDs. Of the facts it takes the view, the health, cluster, leader, record and preferences. */
struct order_decision retire_decide(const struct leave_facts *facts, const struct member_id *whom, size_t whom_count);

/* The voters when `target` is out, and how many of them may fail then. */
struct retire_rest {
    size_t voters, may_fail;
};
struct retire_rest retire_rest_without(const struct leave_facts *facts, struct member_id target);

#endif

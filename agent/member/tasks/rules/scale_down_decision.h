/* Decides whether an agent that stays removes the member of another pod, which is scaled down and terminating
 * (README.md, Scale-down). It needs the proof and follows the rules that the pod's own agent would, so both may act at
 * the same time. dead_member.h decides on a member whose pod is gone. */
#pragma once

#include "usher/cluster/agent_report.h"
#include "usher/member/tasks/rules/leave_decision.h"

struct scale_down_facts {
    struct cluster_facts cluster; /* with `set` and `record` */
    enum leave_policy policy;     /* ours, which stands for that of the whole set */
    const char *our_uid;          /* of our pod */
    struct pod_facts own_pod;
    struct member_id target;
    struct pod_facts pod; /* the target's */
    bool may_remove_dead; /* --ghost-after is not set */
    int64_t list_age_ms;  /* since the linearizable read of the view */
    unsigned leader_moves_tried;
};

enum scale_down_action {
    SCALE_DOWN_UNKNOWN = 0, /* there is no proof: do nothing */
    SCALE_DOWN_WAIT,
    SCALE_DOWN_MOVE_LEADER, /* from the target to `next_leader` */
    SCALE_DOWN_REMOVE,
};

struct scale_down_decision {
    enum scale_down_action action;
    enum reason reason;
    struct member_id next_leader;
};

/* True if this --leave policy lets a scale-down remove members. */
bool scale_down_removes_members(enum leave_policy policy);

/* True if `set` owns our pod, and wants its ordinal. A terminating pod counts only if it returns with its data. */
bool scale_down_spares_us(const struct pod_facts *own_pod, const struct stateful_set_facts *set, const char *our_uid);

/* True if a scaled-down member is left to its own agent, which alone can drain its etcd. `unchanged_ms` is the time for
 * which the scale-down has removed no member. `election_timeout_ms` is 0 if unknown. */
bool scale_down_awaits_agent(enum agent_activity agent, int64_t unchanged_ms, int64_t election_timeout_ms);

struct scale_down_decision scale_down_decide(const struct scale_down_facts *facts);

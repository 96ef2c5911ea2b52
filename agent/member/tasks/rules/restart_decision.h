/* Decides whether our etcd may stop for a restart. A pod waits, with etcd running, while its stop would leave fewer
 * serving voters than the quorum. A voter that is stopping, or that is being scaled down, does not serve. It makes no
 * difference which site the missing voters belong to, or how long they have been missing. The wait ends with the grace
 * period. A leader transfers the leadership before it stops.
 *
 * During a rolling update, a pod also waits until the Service has had time to drop it.
 *
 * A voter that could not rejoin is held too. A short grace period lets all pods restart together, which is a remedy.
 *
 * Pods that terminate together take turns in an order that all of them agree on. Agents of other StatefulSets report
 * their termination in /status.
 *
 * Nothing is held where waiting cannot help: outside Kubernetes, for a container restart (a hung etcd must be
 * restartable), when the whole StatefulSet is stopped, with one or two voters of which none leaves and no third on its
 * way, or when the missing pods cannot be created while ours exists. */
#pragma once

#include "usher/cluster/agent_report.h"
#include "usher/member/tasks/rules/leave_decision.h"

/* Another member's pod, as last reported by Kubernetes (our set) or its agent (other sets). Zeroed = no report. */
struct other_pod {
    enum api_answer answer; /* NOT_FOUND only for a pod of our set */
    bool is_terminating;
    bool is_unread; /* a pod of our set that the API has just failed to report on, so it may be terminating */
    int64_t ordinal;
    int64_t gone_for_ms; /* API_NOT_FOUND: time since that was first reported */
    /* 0 = our set; negative if its set restarts before ours, positive if after. All agents agree on it. */
    int set_order;
};

struct restart_facts {
    const struct leave_facts *leave; /* the facts that led to LEAVE_STAY; its `health` is not read */
    struct quorum_health health;
    /* etcd refuses the agent its member list, and the view holds the voters that were last seen. That is enough for a
     * hold, which changes no membership. */
    bool list_is_remembered;
    bool would_not_rejoin;     /* the CAs that the members loaded at startup reject our present peer certificate */
    bool has_api;              /* a Kubernetes API is configured, even if it is unavailable now */
    bool set_wants_no_pods;    /* the whole StatefulSet is scaled to 0, being deleted, or gone */
    bool is_orphaned;          /* our pod has no StatefulSet, so no controller recreates the pods of our set */
    bool has_lost_third_voter; /* two voters are left, and there were more within RESTART_REPLACEMENT_MS */
    int64_t asked_for_ms;      /* since the preStop hook asked */
    int64_t without_quorum_ms; /* since the local etcd last served a linearizable read; -1 = never */
    struct other_pod others[MEMBERS_MAX]; /* by index in the view's list */
    int64_t others_end_for_ms; /* from when the first of them was seen terminating until `health` was observed */
};

enum restart_action {
    RESTART_GO = 0, /* nothing to wait for */
    RESTART_HOLD,
    RESTART_MOVE_LEADER, /* transfer the leadership to `target` through the local etcd, then decide again */
};

struct restart_decision {
    enum restart_action action;
    enum reason reason; /* unknown for a HOLD that is too short to report */
    struct member_id target;
    size_t voters, left; /* HOLD: all voters, and those that would remain if we stopped */
    int64_t ends_in_ms;  /* HOLD: 0 unless it ends by itself */
};

struct restart_decision restart_decide(const struct restart_facts *facts);

/* True if we are waiting for the member at `index` in the view's list. It is either a voter that is down and may
 * return, a voter whose pod terminates before ours, or a learner that must first become the third voter. */
bool restart_waits_for(const struct restart_facts *facts, size_t index);

/* True if the member at `index` was scaled down, and its pod stops without waiting for our restart. */
bool restart_member_is_leaving(const struct restart_facts *facts, size_t index);

/* True if a member counts as stalled after this request to its agent. Without a response, the previous result of the
 * same hold stands. A member whose agent has never responded is not stalled. */
bool restart_counts_as_stalled(bool was_stalled, const struct agent_report *report);

/* Is a removed voter expected to be replaced by a pod that is not in the member list yet? */
bool restart_awaits_replacement(const struct restart_facts *facts);

enum {
    /* A pod that replaces a removed voter adds its learner within this time. It depends on the scheduler and
     * the kubelet, and includes a slow start. */
    RESTART_REPLACEMENT_MS = 2 * 60 * 1000,
    /* A pod that was released just before we saw it terminating has stopped its etcd within this time. It depends on
     * the kubelet's signal: etcd then closes its client port before it waits for anything. */
    RESTART_MOMENT_MS = 2000,
    /* The StatefulSet controller recreates a missing pod within this time. Applies only if our pod is orphaned, or all
     * our pods terminate. */
    RESTART_GONE_MS = 10 * 1000,
};

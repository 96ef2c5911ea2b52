/* Decides whether to transfer the leadership to our member (`--leader-side=ours`; README.md, Leader placement).
 * Restarts and elections can move the leadership anywhere, and every write pays the round trip to the leader. Only the
 * operator knows where the clients are, so the leadership returns to the configured site once the cluster has been
 * stable for a minute. */
#pragma once

#include "usher/cluster/agent_report.h"
#include "usher/member/tasks/rules/cluster_facts.h"

struct leader_site_facts {
    const struct cluster_facts *seen;   /* a fresh poll of all members: view, cluster, ours, leader, health */
    const struct agent_report *reports; /* what each member's agent reports, by index in the view's list */
    int64_t leader_stable_ms; /* how long leader and term have been unchanged while the local etcd had a quorum */
};

enum leader_site_verdict {
    LEADER_SITE_RETRY = 0,  /* decide again later */
    LEADER_SITE_KEEP,       /* no transfer until the leader changes */
    LEADER_SITE_UNREPORTED, /* like LEADER_SITE_RETRY: the leader's agent has not reported whether its site wants to
                               lead */
    LEADER_SITE_TRANSFER,
};

enum {
    /* Exceeds etcd's longest election timeout, after which Raft abandons the previous candidate's transfer. */
    LEADER_SITE_STABLE_MS = 60 * 1000,
    /* Between two transfers. It depends on what clients tolerate, since each one may fail a request. */
    LEADER_TRANSFER_PAUSE_MS = 10 * 60 * 1000,
};

enum leader_site_verdict leader_site_decide(const struct leader_site_facts *facts);

/* --leader-disk=fast, for a leader whose own disk is `ours`: returns the voter that is to lead instead, or 0 to keep
 * the leadership. With `stays_at_site`, only a voter whose agent has --leader-side=ours is chosen. Does not read
 * `leader_stable_ms`. */
struct member_id leader_disk_choose(const struct leader_site_facts *facts, const struct disk_report *ours,
                                    bool stays_at_site);

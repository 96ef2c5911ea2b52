/* Computes liveness and readiness from the last published observation and its age (docs/design.md, HTTP). A stale
 * observation is never ready. Liveness never depends on the quorum or on any API. */
#pragma once

#include "usher/cluster/api_facts.h"
#include "usher/reasons/reason.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    /* /livez: maximum age of the last loop iteration. It exceeds the timeouts of our own calls in one iteration. */
    HEALTH_LOOP_MS = 60 * 1000,
    /* /readyz: maximum age of the last linearizable read, so that a lost quorum shows within 3 s. It covers two of our
     * polls. It does not follow the election timeout, because clients are not served during an election either. */
    HEALTH_QUORUM_READ_MS = 2500,
    /* Maximum age of the API's report of missing pods, and of the last connection to our port. It depends on our own
     * iteration, which is slow when no other member responds. */
    HEALTH_PEERS_MS = 12 * 1000,
    /* /etcd/livez: maximum age of the last accepted connection, while etcd should be running. It depends on the
     * kubelet's start of the container: etcd listens before it loads its data or holds an election. */
    HEALTH_ETCD_PORT_MS = 60 * 1000,
};

/* Times are monotonic milliseconds; -1 = never. */
struct health_facts {
    int64_t now_ms;
    int64_t last_iteration_at_ms;
    int64_t quorum_read_at_ms;      /* the last linearizable read through the local etcd */
    int64_t port_accepted_at_ms;    /* our etcd's client port */
    int64_t etcd_expected_since_ms; /* since when a start plan exists; -1 = etcd is held back */
    bool runs_though_held;          /* the plan forbids etcd to run, but its port accepts connections */
    bool is_voter;                  /* the member list and etcd's own status agree */
    bool is_learner;
    bool was_removed;
    bool has_left;
    bool is_reached; /* enough voters have reached our peer URL since etcd started */
    /* Reasons set by sidecar tasks; REASON_UNKNOWN = none. */
    enum reason held_for;       /* keeps this member unready, so that a rolling update does not spread a mistake */
    enum reason no_quorum_for;  /* why the cluster is unreachable; replaces "no quorum" and "no member" */
    bool is_corrupt;            /* a CORRUPT alarm is active for any member, so etcd rejects writes */
    bool bootstrap_is_recorded; /* false: we bootstrapped the cluster, and the set record does not show it yet */
    bool plan_was_written;
    /* OrderedReady after a full outage: the controller waits for us before it creates the peers our quorum needs. */
    bool was_voter, peers_are_not_created;
    int64_t peers_seen_missing_at_ms;
};

/* What may keep a member unready although it serves. */
struct hold_facts {
    bool is_replaced; /* a restore has replaced its cluster */
    bool is_stopping_for_restore;
    enum reason peer_url_problem; /* REASON_UNKNOWN = none, here and for `access` */
    enum reason access;           /* why etcd rejects the agent */
    bool may_have_inherited_alarms;
    bool is_reached;
};

/* Returns health_facts.held_for. A member that was ready since the sidecar started stays ready if etcd rejects only the
 * agent, because it still serves its clients. */
enum reason health_held_for(const struct hold_facts *facts);

struct health_verdict {
    bool is_live, is_ready, is_etcd_live, is_started;
    enum reason ready_reason; /* why the pod is not ready; otherwise REASON_READY */
};

/* True if our StatefulSet is OrderedReady, and has created fewer pods than it wants: too few for a quorum of the
 * remembered voters. `voters_without_pod` counts those voters for which the API reports no pod; pods that are not
 * voters yet do not count. Only in this case may a former voter be ready without a quorum, so that the controller
 * creates the next pod (docs/design.md, HTTP). A rollout with broken certificates has all its pods, and so stops at the
 * first. */
bool health_peers_are_not_created(const struct stateful_set_facts *set, const char *our_set_uid,
                                  size_t remembered_voters, size_t voters_without_pod);

struct health_verdict health_judge(const struct health_facts *facts);

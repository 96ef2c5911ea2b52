/* Decides whether a member is dead, from the voters' etcd_network_active_peers{Remote=target} over time. One read can
 * prove it alive. To prove it dead, the same voters must report it as disconnected in two reads, 2 to 6 s apart
 * (agent/member/tasks/rules/README.md, Dead members). */
#pragma once

#include "usher/cluster/cluster_view.h"
#include "usher/cluster/join_facts.h"
#include "usher/cluster/peer_metrics.h"

/* Both depend on our own polls. A long --heartbeat-interval does not make a live member look silent: with two or more
 * voters, each linearizable read makes the leader send a heartbeat, and every sidecar reads about once a second. */
enum { CONNECTIVITY_APART_MS = 2000, CONNECTIVITY_STALE_MS = 6000 };

/* The voters queried in one read, and their results. Zero it before peer_connectivity_choose(). The addresses point
 * into the view. */
struct connectivity_sample {
    size_t count;
    const char *addresses[MEMBERS_MAX];
    struct member_id voters[MEMBERS_MAX];
    bool is_leader[MEMBERS_MAX];
    uint64_t raft_term; /* the leader's; 0 = no leader answered */
    struct peer_metrics readings[MEMBERS_MAX];
};

/* Holds the first of two reads. Call peer_connectivity_reset() before the first use. */
struct connectivity_watch {
    struct member_id target; /* of the stored read; a new target resets the watch */
    int64_t first_at_ms;     /* -1 = none */
    uint64_t raft_term;
    /* consecutive pairs of reads between which the leader received bytes from the target */
    unsigned traffic_in_a_row;
    size_t voter_count;
    struct {
        struct member_id voter;
        bool was_down;
        bool has_received_bytes;
        uint64_t received_bytes;
    } voters[MEMBERS_MAX];
};

void peer_connectivity_reset(struct connectivity_watch *watch);

/* Selects every voter except `target`, at the address where it responded or else its first client URL. No address is
 * selected twice. */
void peer_connectivity_choose(struct connectivity_sample *sample, const struct cluster_view *view,
                              struct member_id target);

/* True if a read now would complete a pair: 2 to 6 s after the first read of the same target. */
bool peer_connectivity_is_second(const struct connectivity_watch *watch, struct member_id target, int64_t now_ms);

/* Evaluates one read, and stores it if it starts a new pair. CONNECTIVITY_DISCONNECTED needs two reads from a quorum of
 * `voters`, the number of all voters. CONNECTIVITY_CONNECTED: at least one voter reports a connection in this read, and
 * nothing contradicts it.
 *
 * Every etcd version can leak the gauge, which then shows a dead member as connected forever: a joining member is
 * counted both as a remote and as a peer, in one of ten to twenty joins by snapshot. So the gauge is overridden if the
 * leader received nothing from the member for 2 s within one Raft term. */
enum peer_connectivity peer_connectivity_judge(struct connectivity_watch *watch,
                                               const struct connectivity_sample *sample, size_t voters,
                                               struct member_id target, int64_t now_ms);

/* True if an etcd is running as `target`: the leader received bytes from it in two consecutive pairs of reads. The
 * gauge alone never proves that. */
bool peer_connectivity_has_traffic(const struct connectivity_watch *watch, struct member_id target);

/* Decides whether the other voters can reach a member at its advertised peer URL.
 *
 * Raft works over connections opened from one side only. A member that cannot be dialled participates as long as it
 * dials the others, but two such members cannot communicate. So restarts with a bad certificate, or joins under a wrong
 * name, appear to work until the last reachable member stops and the quorum is lost.
 *
 * The evidence is etcd_network_active_peers{Remote=ID} on the other voters. etcd sets this gauge when the member dials
 * in, and clears it when its own dial fails, which it retries ten times a second. It then stays 0 (measured with etcd
 * 3.4 and 3.6), so a gauge that stays set proves reachability. If the address drops packets, the dial hangs for a
 * second plus an election timeout, and the gauge stays set for that long. That is ruled out if the voter is seen to
 * hold a connection to the member's peer port.
 *
 * The gauge can stay 0 although the voter is connected: a message to the member's previous address can time out after
 * the streams are up again, and only a new stream sets the gauge. So a connection that the voter has held for long
 * overrides it.
 *
 * The gauge also stays set if the URL leads to an HTTP server that is no peer port. Seeing that takes seconds
 * (cluster/peer_dials.h), so it is checked only after a change of the URL. */
#pragma once

#include "usher/cluster/member_list.h"

enum {
    /* How long the gauge must stay set if a dial fails at once: etcd dials again after a fixed 100 ms. Also covers a
     * handshake that rejects a certificate. */
    REACHED_STEADY_MS = 250,
    /* How long a connection must last to override the gauge: etcd ends a TLS handshake that hangs after a fixed 10 s.
     */
    REACHED_HELD_MS = 12 * 1000,
    REACHED_GAP_MS = 5000, /* a few of our polls; a longer gap between two reads resets the watch */
    /* If the needed voters cannot be queried and none reports a failure, assume reachability after this time. It
     * depends on our own polls, several of which must have failed. */
    REACHED_UNASKED_MS = 10 * 1000,
};

struct reached_voter {
    struct member_id id;
    enum tri is_up;      /* its gauge for the member; TRI_UNKNOWN = it could not be queried */
    int64_t response_ms; /* its response time */
    bool is_here;        /* it is on the member's own network, so its dial cannot hang */
    int64_t held_ms;     /* how long it has held one connection to the member's peer port; 0 = none, or unknown */
};

struct reached_facts {
    struct member_id target;
    bool may_hang;               /* its address is not known to accept or refuse connections immediately */
    bool is_plain;               /* no TLS, so no certificate can be rejected after a connection is accepted */
    int64_t election_timeout_ms; /* of the local etcd, which stands in for the voters'; 0 = unknown */
    size_t voter_count;
    struct reached_voter voters[MEMBERS_MAX]; /* all voters except the target, in every read */
    int64_t now_ms;
};

/* State kept between the reads for one member. Zeroed = initial state. */
struct reached_watch {
    struct member_id target;
    bool has_begun;
    int64_t unasked_since_ms, read_at_ms; /* unasked_since_ms: since when no voter has reported a failure */
    size_t up_count;
    struct reached_up {
        struct member_id id;
        int64_t since_ms, response_ms; /* response_ms: the shortest response time */
    } up[MEMBERS_MAX];                 /* the voters that were connected in every read since since_ms */
};

/* Returns how many other voters must reach a member so that, with it as a voter, they form a quorum. */
size_t reached_needed(size_t other_voters);

/* True if the voter reports the member as disconnected, and no lasting connection contradicts it. */
bool reached_is_denied(const struct reached_voter *voter);

/* Evaluates one read. TRI_YES: enough voters reach the member. TRI_NO: too few do, and at least one reports it as
 * disconnected. TRI_UNKNOWN: undecided so far. */
enum tri reached_judge(struct reached_watch *watch, const struct reached_facts *facts);

/* Do the other voters reach a member at the peer URL that it advertises?
 *
 * Raft gets along with connections that were opened from one side only: a member that nobody can dial is heard as long
 * as it dials the others itself, and two such members cannot speak with each other. So each restart with a flawed
 * certificate, and each joiner under a wrong name, looks well until the last member that can be dialled goes, and the
 * quorum with it.
 *
 * What tells is etcd_network_active_peers{Remote=ID} at the others. Their etcd sets it when the member has dialled
 * them, and takes it back when its own dial fails, which it repeats ten times a second; from then on it stays down
 * (measured with 3.4 and 3.6). So a gauge that stays up means reached. Where an address keeps silent that dial hangs
 * for a second and an election timeout, and the gauge is up for as long. It does not hang where the voter is seen to
 * hold a connection to the member's peer port. */
#ifndef USHER_CORE_REACHED_H
#define USHER_CORE_REACHED_H

#include "usher/core/cluster/member_list.h"

enum {
    REACHED_STEADY_MS = 250,         /* up for so long where a dial fails at once; a handshake that ends with a refused
                                        certificate is over by then, too */
    REACHED_STEADY_SILENT_MS = 2500, /* where it may hang, at least: an election timeout is to be ten times the way
                                        there and back, or a second */
    REACHED_GAP_MS = 5000,           /* between two reads: a longer one starts anew */
    REACHED_UNASKED_MS =
        10 * 1000, /* nobody says no, and who would have to say yes cannot be asked: that long, then it counts */
};

struct reached_voter {
    struct member_id id;
    enum tri is_up;  /* its gauge for the member; UNKNOWN = it could not be asked */
    int64_t way_ms;  /* there and back: how long its answer took */
    bool is_here;    /* it runs beside the member, in one network: no dial hangs */
    int64_t held_ms; /* for so long it has been seen to hold one connection to the member's peer port; 0 = not yet, or
                        nobody can tell */
};

struct reached_facts {
    struct member_id target;
    bool may_hang; /* its address is not known to accept or refuse at once */
    bool is_plain; /* without TLS: no certificate can be refused after the connection was taken */
    size_t voter_count;
    struct reached_voter voters[MEMBERS_MAX]; /* all voters but the target, each time all of them */
    int64_t now_ms;
};

/* What was read of one member. Zeroed = nothing yet. */
struct reached_watch {
    struct member_id target;
    bool has_begun;
    int64_t unasked_since_ms, read_at_ms; /* since when nobody has said no */
    size_t up_count;
    struct reached_up {
        struct member_id id;
        int64_t since_ms, way_ms; /* the shortest */
    } up[MEMBERS_MAX];            /* in each read since */
};

/* How many of the others a member counts on: with it they are a quorum, it being a voter. */
size_t reached_needed(size_t other_voters);

/* One read. YES: enough voters reach it. NO: too few, and one of them says that it does not. UNKNOWN: cannot be told
 * yet. */
enum tri reached_judge(struct reached_watch *watch, const struct reached_facts *facts);

#endif

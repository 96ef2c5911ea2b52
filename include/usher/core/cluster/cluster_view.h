/* What one look at etcd showed: a value, filled by join/observe.c, judged by the decisions.
 * Own, loopback and unresolvable addresses are left out of the asking by the observer. */
#ifndef USHER_CORE_CLUSTER_VIEW_H
#define USHER_CORE_CLUSTER_VIEW_H

#include "usher/core/cluster/member_list.h"
#include "usher/core/cluster/reach.h"
#include "usher/core/reasons/reason.h"

enum { ENDPOINTS_MAX = 64, PROBLEM_BYTES = 256, ALARMS_MAX = 8 };

enum endpoint_state {
    ENDPOINT_UNKNOWN = 0, /* not asked, or the look ended before anything was learnt */
    ENDPOINT_UNREACHABLE, /* refused, no route, no such name, TCP black hole: nothing accepted */
    ENDPOINT_NO_QUORUM,   /* accepts TCP and does not answer, or answers without a leader: a living cluster all the same
                           */
    ENDPOINT_LEARNER,     /* answers as a learner: an ID and a cluster, no list */
    ENDPOINT_SERVING,     /* quorum read answered, then the list read on the same endpoint: barrier read */
    ENDPOINT_REFUSES,     /* something lives there that we cannot use: TLS, 401/403, HTML ... (problem says) */
};

/* The members that the active alarms of one type name; ID 0 = an alarm that names none. Those that do not fit are left
 * out. */
struct alarm_members {
    size_t count;
    struct member_id members[ALARMS_MAX];
};

struct endpoint_view {
    char address[URL_BYTES];
    bool is_remembered; /* not from --endpoints: a client URL last seen */
    enum endpoint_state state;
    enum reach reach; /* tells a machine that refuses from one that keeps silent, which UNREACHABLE does not */
    struct cluster_id cluster;
    struct member_id member; /* who answered; 0 unless it said so */
    struct member_id leader; /* as it believes; 0 = none or unknown */
    bool is_learner;
    uint64_t raft_term, raft_index, raft_applied_index;
    uint64_t revision;       /* of the keys, as it has applied them; 0 = unknown */
    int64_t db_size_bytes;   /* -1 unknown */
    int64_t db_in_use_bytes; /* of these; 0 = unknown */
    struct alarm_members no_space, corrupt;
    bool is_corrupt;                 /* it tells of an alarm CORRUPT */
    struct member_id corrupt_member; /* about whom; 0 = nobody in particular */
    char version[VERSION_BYTES];
    char downgrade_to[VERSION_BYTES]; /* as in struct etcd_status */
    /* Of one that refuses us: why, a reason of reason_access.h; UNKNOWN = something else. */
    enum reason access;
    /* A quorum stood behind its answer, be it that the answer was a refusal: etcd asks for rights only after it has
     * agreed with the others. */
    bool has_quorum;
    char problem[PROBLEM_BYTES]; /* etcd's or curl's own words */
};

enum live_cluster {
    LIVE_UNKNOWN = 0, /* the look itself failed: decide nothing */
    LIVE_UNREACHABLE, /* nobody answered and nobody accepts */
    LIVE_NO_QUORUM,   /* something lives there, no barrier read to be had */
    LIVE_REACHABLE,   /* `list` is from a barrier read */
};

struct cluster_view {
    enum live_cluster live;
    struct cluster_id cluster;  /* of the barrier read */
    struct member_id list_from; /* who answered it */
    struct member_list list;    /* valid only when live == LIVE_REACHABLE, or as join_facts.has_own_list says */
    /* That the cluster has agreed on, "3.5"; asked only where a member has not told its own. "" = not known. */
    char version[VERSION_BYTES];
    /* What keeps us from changing members, or from reading their list, although the cluster lives: a reason of
     * reason_access.h; UNKNOWN = nothing that was seen. Beside LIVE_REACHABLE it means: we can read, and not act (a
     * leave would fail). */
    enum reason access;
    size_t endpoint_count;
    struct endpoint_view endpoints[ENDPOINTS_MAX];
};

/* The endpoint that answered as `id` in cluster `cluster` (0 = any). NULL when nobody did: which is no proof of death.
 */
const struct endpoint_view *cluster_view_who_answers_as(const struct cluster_view *view, struct cluster_id cluster,
                                                        struct member_id id);

/* The list calls this member a learner, and may be wrong: etcd 3.6 and later can list voters so that 3.5 promoted.
 * Surely one is only who says so itself, or never started. */
bool cluster_view_may_vote(const struct cluster_view *view, struct cluster_id cluster, const struct member *learner);

/* The endpoint that leads the cluster of the barrier read, by its own word. One that was cut off may still think so:
 * the newest term counts. NULL when the leader did not answer. */
const struct endpoint_view *cluster_view_leader(const struct cluster_view *view);

/* Do those who answer know less of raft's log than data that has applied it up to here? A removal stands behind all
 * that its member ever had, so they cannot have removed it: they began anew on an older copy of a volume. False also
 * where nobody says how far he is. */
bool cluster_view_is_older(const struct cluster_view *view, uint64_t applied_index);

/* Did anything answer, or take a connection? Not known and not asked is neither yes nor no: LIVE_NO_QUORUM may stand
 * for that alone. */
bool cluster_view_anybody_lives(const struct cluster_view *view);

/* True if the cluster with the quorum is known to come from a snapshot. Each revision takes a Raft entry, and a restore
 * keeps the revision but starts a new log: only then is the revision above the Raft index. False means unknown, since
 * the index can catch up. */
bool cluster_view_was_restored(const struct cluster_view *view);

/* The highest revision that a member of `cluster` reports; 0 without a quorum. */
uint64_t cluster_view_revision(const struct cluster_view *view, struct cluster_id cluster);

/* Is there no such name in a given endpoint, by the word of a name server? */
bool cluster_view_lacks_name(const struct cluster_view *view);

/* What to do where nobody answers: reason_remedy(), but for names that do not exist, of which no member's health is to
 * blame. */
const char *cluster_view_remedy(const struct cluster_view *view, enum reason reason);

#endif

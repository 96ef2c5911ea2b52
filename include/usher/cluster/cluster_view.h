/* The cluster state that one poll of etcd's endpoints observed. member/join/observe.c fills it in, and the decisions
 * read it. The poll skips our own address, loopback addresses and addresses that do not resolve. */
#pragma once

#include "usher/cluster/member_list.h"
#include "usher/cluster/probe_result.h"
#include "usher/cluster/version.h"
#include "usher/reasons/reason.h"

enum { ENDPOINTS_MAX = 64, ALARMS_MAX = 8 };

enum endpoint_state {
    ENDPOINT_UNKNOWN = 0, /* not queried, or the poll ended without a result */
    ENDPOINT_UNREACHABLE, /* no TCP connection: refused, no route, no such name, or packets dropped */
    /* Accepts connections but does not respond, or responds without a leader; a cluster may still be running. */
    ENDPOINT_NO_QUORUM,
    ENDPOINT_LEARNER, /* responds as a learner: member and cluster ID, but no member list */
    ENDPOINT_SERVING, /* served a linearizable read, followed by the member list */
    ENDPOINT_REFUSES, /* a server that we cannot use: TLS error, 401/403, HTML, etc. (see `problem`) */
};

/* The members named by active alarms of one type, as many as fit. ID 0 = an alarm that names none. */
struct alarm_members {
    size_t count;
    struct member_id members[ALARMS_MAX];
};

struct endpoint_view {
    char address[URL_BYTES];
    bool is_remembered;       /* a remembered client URL, not one from --endpoints */
    bool is_from_own_service; /* of the configured endpoints, only our own headless Service leads here */
    enum endpoint_state state;
    bool was_closed;           /* it accepted the connection, and closed it without a response */
    enum reach reach;          /* distinguishes a refused connection from a timeout; both are UNREACHABLE */
    bool has_responded_before; /* to this process; set only if it does not respond now */
    struct cluster_id cluster;
    struct member_id member; /* the responding member; 0 = not reported */
    struct member_id leader; /* according to this member; 0 = none or unknown */
    bool is_learner;
    uint64_t raft_term, raft_index, raft_applied_index;
    uint64_t revision;       /* the key-value revision that it has applied; 0 = unknown */
    int64_t db_size_bytes;   /* -1 unknown */
    int64_t db_in_use_bytes; /* the part of db_size_bytes that is in use; 0 = unknown */
    struct alarm_members no_space, corrupt;
    bool is_corrupt;                 /* it reports a CORRUPT alarm */
    struct member_id corrupt_member; /* the member that the alarm names; 0 = none */
    char version[VERSION_BYTES];
    char downgrade_to[VERSION_BYTES]; /* as in struct etcd_status */
    /* Why the endpoint rejects us: a reason from reason_access.h, or REASON_UNKNOWN for any other cause. */
    enum reason access;
    /* The response proves a quorum, even if it was a rejection: etcd checks permissions only after consensus. */
    bool has_quorum;
    char problem[PROBLEM_BYTES]; /* the error text from etcd or libcurl */
};

enum live_cluster {
    LIVE_UNKNOWN = 0, /* the poll itself failed: decide nothing */
    LIVE_UNREACHABLE, /* no endpoint responded or accepted a connection */
    LIVE_NO_QUORUM,   /* a server may be running, but no linearizable read succeeded */
    LIVE_REACHABLE,   /* `list` is a linearizable member list */
};

struct cluster_view {
    enum live_cluster live;
    struct cluster_id cluster;  /* the cluster that served the linearizable read */
    struct member_id list_from; /* the member that returned `list` */
    struct member_list list;    /* valid only when live == LIVE_REACHABLE, or as join_facts.has_own_list says */
    /* The cluster version, such as "3.5". Queried only if a member has not reported its own. "" = unknown. */
    char version[VERSION_BYTES];
    /* Why we cannot change or list the members although the cluster is running: a reason from reason_access.h, or
     * REASON_UNKNOWN if no obstacle was seen. With LIVE_REACHABLE it means read-only access, so a leave would fail. */
    enum reason access;
    bool awaits_login; /* `access` is REASON_ACCESS_LOGIN for lack of a token, but etcd has not rejected the password */
    bool login_is_pending; /* `awaits_login`, and a login is still in progress; it has a deadline of its own */
    size_t endpoint_count;
    struct endpoint_view endpoints[ENDPOINTS_MAX];
};

/* Returns the endpoint that responded as member `id` of `cluster` (0 = any cluster). Returns NULL if none did, which
 * does not prove that the member is dead. */
const struct endpoint_view *cluster_view_find_endpoint(const struct cluster_view *view, struct cluster_id cluster,
                                                       struct member_id id);

/* Returns true if a member that is listed as a learner may really be a voter: etcd 3.6 and later can list voters that
 * 3.5 promoted as learners. A member is certainly a learner only if it reports so itself, or has never started. */
bool cluster_view_may_vote(const struct cluster_view *view, struct cluster_id cluster, const struct member *learner);

/* Returns the endpoint that reports itself as the leader of view->cluster, or NULL if the leader did not respond. A
 * partitioned former leader may report that too, so the highest term wins. */
const struct endpoint_view *cluster_view_leader(const struct cluster_view *view);
/* Returns the leader that any member of view->cluster reports in the highest term; 0 = none does. */
struct member_id cluster_view_reported_leader(const struct cluster_view *view);

/* Returns true if an endpoint of view->cluster reports a CORRUPT alarm for that member. With ID 0, the alarm is one
 * that names no member, as when no majority has the same hash. */
bool cluster_view_calls_corrupt(const struct cluster_view *view, struct member_id id);
/* Returns the first listed member that a CORRUPT alarm names, or NULL. */
const struct member *cluster_view_corrupt_member(const struct cluster_view *view);

/* Returns the highest commit index of a member that has served a linearizable read; 0 = unknown. */
uint64_t cluster_view_served_index(const struct cluster_view *view);

/* Returns true if the responding members' Raft logs end before `applied_index`, the applied index of some member's
 * data. A removal follows every entry that the removed member had, so they cannot have removed that member: they
 * restarted from an older copy of a volume. Returns false if no member reports its Raft index. */
bool cluster_view_is_older(const struct cluster_view *view, uint64_t applied_index);
/* The same, but also true if data with an applied index cannot be compared: a poll can end with a member list, and
 * without any status. Only if this is false does a list without that member prove its removal. */
bool cluster_view_may_be_older(const struct cluster_view *view, uint64_t applied_index);
/* Returns true if a member that served a linearizable read has committed more entries than `commit_index`, which
 * another member reported in the same poll or later. Returns false if either index is unknown. */
bool cluster_view_is_ahead_of(const struct cluster_view *view, uint64_t commit_index);

/* Returns true if any endpoint responded or accepted a connection. Endpoints in ENDPOINT_UNKNOWN do not count, although
 * they alone can cause LIVE_NO_QUORUM. */
bool cluster_view_any_reachable(const struct cluster_view *view);

/* True if the cluster with the quorum provably comes from a snapshot. Each revision takes a Raft entry, and only a
 * restore (same revision, new log) puts the revision above the index. False = unknown: the index can catch up. */
bool cluster_view_was_restored(const struct cluster_view *view);

/* The highest revision that a member of `cluster` reports; 0 without a quorum. */
uint64_t cluster_view_revision(const struct cluster_view *view, struct cluster_id cluster);

/* Returns true if DNS reports that the host name of a configured endpoint does not exist. */
bool cluster_view_has_unresolved_name(const struct cluster_view *view);

/* Returns reason_remedy(reason), unless no endpoint responds and a configured host name does not exist. The advice is
 * then about DNS, since the members' health is not the cause. */
const char *cluster_view_remedy(const struct cluster_view *view, enum reason reason);

/* -- the range of etcd versions that the members have reported (see struct member) -- */

enum { VERSIONS_BYTES = 2 * VERSION_BYTES };

/* How many of the started members have reported their version. */
enum versions_reported {
    VERSIONS_UNKNOWN = 0,   /* some were never queried: draw no conclusion */
    VERSIONS_SOME_REPORTED, /* some were queried, but did not respond */
    VERSIONS_ALL_REPORTED,
};

/* Stores the members' version range in *out, which is zeroed if no version is known. The cluster version substitutes
 * for members that did not respond, unless etcd has not yet determined it. */
enum versions_reported member_versions(const struct cluster_view *view, struct version_range *out);
/* Returns the first member that runs `version`, or NULL. */
const struct member *member_versions_find(const struct cluster_view *view, struct etcd_version version);
/* Formats the range for the start plan as "LOWEST,HIGHEST", such as "3.4.23,3.5.36"; "" if it is unknown. */
void member_versions_text(const struct cluster_view *view, char out[VERSIONS_BYTES]);

/* The join decision: may this pod start, join, replace a member, archive its data or bootstrap
 * (agent/member/join/rules/README.md, Join and Permits)? Each call returns the decision of exactly one table row. The
 * caller applies that one decision, observes again and calls again, so no decision relies on facts from before the last
 * change.
 *
 * Pure: the same facts give the same decision. Zeroed facts give JOIN_WAIT. */
#pragma once

#include "usher/cluster/data_health.h"
#include "usher/cluster/join_facts.h"
#include "usher/cluster/set_record.h"
#include "usher/cluster/version.h"
#include "usher/reasons/reason.h"

enum join_action {
    JOIN_UNKNOWN = 0,
    JOIN_WAIT,           /* poll again after again_in_ms */
    JOIN_REFUSE,         /* an operator must decide: plan `refused`, exit 3 */
    JOIN_KEEP,           /* G1: the plan stays as it is */
    JOIN_HOLD_REMOVED,   /* G2: plan `removed`, exit 0 */
    JOIN_START,          /* plan: start etcd with its existing data */
    JOIN_START_JOINING,  /* plan: `existing`, with our unstarted entry `target` and the polled member list */
    JOIN_MARK_LEFT,      /* record in usher.json that the WAL's member was removed (the left mark) */
    JOIN_ARCHIVE,        /* move member/ to an archive */
    JOIN_DROP,           /* delete member/ (permit drop=) */
    JOIN_DELETE_REMAINS, /* delete the files of our own aborted first start, which never had a WAL */
    JOIN_ADD,            /* add a learner, then write the join record and the set record */
    JOIN_REMOVE,         /* member remove `target` */
    /* bootstrap: write a nonce to the volume, our claim to the set record, then the plan `new` with only our entry */
    JOIN_BOOTSTRAP,
    JOIN_FORGET,           /* one compare-and-swap: the record forgets its cluster or claim */
    JOIN_CONFIRM_STOP,     /* record that our etcd has exited, and at which revision; this ends a trial */
    JOIN_WITHDRAW_RESTORE, /* the request cannot be carried out safely: the old cluster continues */
    JOIN_BEGIN_RESTORE, /* one compare-and-swap: the record abandons its cluster, and claims or records the new one */
};

/* True when the action changes the member list, the data or the record. */
bool join_action_mutates(enum join_action action);
const char *join_action_name(enum join_action action); /* "wait", "refuse", "start-joining" ... */

struct join_decision {
    enum join_action action;
    enum reason reason;
    struct member_id target;   /* the member to remove or to start as; else the member concerned (0 = none) */
    struct cluster_id cluster; /* the cluster concerned (0 = none) */
    struct permit used_permit; /* kind UNKNOWN = none was needed */
    struct permit would_help;  /* the permit that would override this REFUSE or WAIT; kind UNKNOWN = none */
    int64_t again_in_ms;       /* WAIT: the delay until the next poll; otherwise 0 */
};

struct join_decision join_decide(const struct join_facts *facts);

/* Returns the first permit for this pod that `decision` does not use, so that the operator does not wait for its
 * effect. NULL if there is none, or a later step may still use it. The result points into `facts`. */
const struct permit *idle_permit(const struct join_facts *facts, const struct join_decision *decision);

/* Our entry in the member list (docs/design.md, Terms): the member with the WAL's ID or, without a WAL, the one that
 * shares a peer URL with us or that the set record assigns to our slot. */
enum our_entry_state {
    OUR_ENTRY_UNKNOWN = 0,
    OUR_ENTRY_ABSENT,
    OUR_ENTRY_NOT_STARTED,
    OUR_ENTRY_STARTED,
    OUR_ENTRY_AMBIGUOUS
};
struct our_entry {
    enum our_entry_state state;
    const struct member *member; /* into the view's list; NULL for ABSENT, UNKNOWN, AMBIGUOUS */
    bool is_in_record;           /* the set record assigns it to our slot */
    bool is_in_join_record;      /* it was added for this volume */
};
struct our_entry our_entry_find(const struct join_facts *facts);

/* Returns true if the responding members have a shorter Raft log than our data. */
bool join_cluster_is_older(const struct join_facts *facts);
/* Returns true if `rollback` was proven for this member. A mark can outlive the data that it names. */
bool join_rollback_is_about(const struct rollback *rollback, struct cluster_id cluster, struct member_id member);

/* Returns the size in bytes of the database that a new member will receive: the leader's or, if the leader did not
 * respond, the largest reported. Returns -1 if unknown. */
int64_t join_expected_db_bytes(const struct cluster_view *view);
/* Returns the bytes that our volume has free for the database, after allowing for the WAL. Returns -1 if unknown. */
int64_t join_free_bytes_for_db(const struct join_facts *facts);

/* What prevents a member add; `preflight` reports the same. `member` is an index in the view's list. */
bool join_volume_is_too_small(const struct join_facts *facts);
bool join_quota_is_too_small(const struct cluster_view *view, int64_t quota_bytes); /* false if it is 0 (unknown) */
bool join_single_voter_is_too_old(const struct join_facts *facts);
enum version_conflict join_version_conflict(const struct join_facts *facts);
/* True if one of our peer URLs, or one of the member's, was probed with this result. */
bool join_own_url_has_reach(const struct join_facts *facts, enum reach reach);
bool join_member_url_has_reach(const struct join_facts *facts, size_t member, enum reach reach);
/* True if the member serves clients, but accepts no connection at any listed peer URL. */
bool join_member_is_elsewhere(const struct join_facts *facts, size_t member);

/* Returns true if our etcd could stop the cluster's writes by having a quota below the database size. That is not so if
 * there is no quorum without us, or a NOSPACE alarm has already stopped them. */
bool join_may_stop_writes(const struct cluster_view *view);

/* G5: whether an endpoint belongs to another cluster and, if so, whether to skip it with a warning or to refuse. */
enum stray_verdict { STRAY_UNKNOWN = 0, STRAY_NONE, STRAY_DROP, STRAY_REFUSE };
/* Returns the cluster whose responses count: the WAL's, else the expected one, else the recorded one. 0 = any. */
struct cluster_id join_wanted_cluster(const struct join_facts *facts);
enum stray_verdict stray_judge(const struct join_facts *facts, const struct endpoint_view *endpoint);

/* True while a restore request is in progress that names this member as the one that bootstraps. */
bool join_bootstraps_restore(const struct join_facts *facts);

/* The highest revision that a member of the cluster that is being replaced is known to have. Needs a record. */
uint64_t join_highest_old_revision(const struct join_facts *facts);

/* True if the next step of a restore request is safe even if the poll has missed a running member. Reads no `view`. */
bool join_restore_ignores_cluster(const struct join_facts *facts);

/* True if the step before this one (R9, in an outage) has already waited for all members. Reads no `view`. */
bool join_restore_has_polled_in_full(const struct join_facts *facts);

/* True if `decision` waits for a cluster that cannot come back, because too many of its volumes are lost. */
bool join_needs_restore(const struct join_facts *facts, const struct join_decision *decision);
/* True if the volume has a member's data, and the set record is new or was emptied. */
bool join_has_data_without_record(const struct join_facts *facts);

/* The bootstrap rules (J16). Called by join_decide(), and exported for tests. */
struct join_decision bootstrap_decide(const struct join_facts *facts);
/* Returns true if the set record and the settings allow this agent to claim the bootstrap. Queries no other agent. */
bool bootstrap_may_claim(const struct join_facts *facts);

enum {
    /* How long J3 and J14 poll before they refuse. etcd notices a dead peer after its read timeout, 5 s by default, and
     * our two reads of the peer metrics follow. */
    JOIN_POLL_WINDOW_MS = 10 * 1000,
    /* A single voter dials the second one ten times a second. A dial that hangs ends within 51 s, at etcd's longest
     * election timeout. */
    JOIN_DIAL_WAIT_MS = 60 * 1000,
    /* Delays an ADD after a removal, because etcd derives member IDs from the time in seconds. */
    JOIN_AFTER_REMOVAL_MS = 1100,
    /* How long an unstarted learner may block others while nothing listens at its URL: the kubelet's longest restart
     * back-off, or an image pull. */
    JOIN_LEARNER_GONE_MS = 5 * 60 * 1000,
    JOIN_MACHINE_GONE_MS = 5 * 60 * 1000, /* how long a machine may take to reboot */
    JOIN_AGAIN_SOON_MS = 250,             /* our poll interval for a condition that passes by itself */
    JOIN_TRIED_AGAIN_MS = 10,             /* the next poll itself waits for the trial start to finish */
    JOIN_AGAIN_MS = 1000,                 /* our poll interval while an operator or another pod has to act */
};

/* When etcd fails to start: is its data the cause, and can the cluster do without the member? `facts` must include the
 * disk state, the permits and the view. Returns JOIN_ARCHIVE (JOIN_DROP with a permit) only if a linearizable list has
 * our member and the others have a quorum without it; the join table then continues as for a lost volume. JOIN_WAIT
 * and JOIN_REFUSE change nothing, and etcd may keep retrying. JOIN_UNKNOWN means that there is nothing to report. */
struct join_decision damage_decide(const struct join_facts *facts, enum data_health health);

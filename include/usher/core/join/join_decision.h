/* May this pod start, join, replace, archive, found (docs/design.md, Join and Permits)? One call, one decision, exactly
 * one row. The caller applies ONE decision, observes again and asks again: no decision rests on what was true before
 * the last change.
 *
 * Pure: same facts, same decision. Zeroed facts lead to WAIT. */
#ifndef USHER_CORE_JOIN_DECISION_H
#define USHER_CORE_JOIN_DECISION_H

#include "usher/core/join/join_facts.h"
#include "usher/core/reasons/reason.h"

enum join_action {
    JOIN_UNKNOWN = 0,
    JOIN_WAIT,           /* look again after again_in_ms */
    JOIN_REFUSE,         /* a person must decide: plan `refused`, exit 3 */
    JOIN_KEEP,           /* G1: the plan stays as it is */
    JOIN_HOLD_REMOVED,   /* G2: plan `removed`, exit 0 */
    JOIN_START,          /* plan: etcd as it is, on its data */
    JOIN_START_JOINING,  /* plan: `existing` with our unstarted entry `target` and the list of the look */
    JOIN_MARK_LEFT,      /* write the left mark with the WAL's ids */
    JOIN_ARCHIVE,        /* move member/ aside */
    JOIN_DROP,           /* delete member/ (permit drop=) */
    JOIN_DELETE_REMAINS, /* delete remains that never had a WAL (our own aborted first start) */
    JOIN_ADD,            /* member add as a learner, join record, set record */
    JOIN_REMOVE,         /* member remove `target` */
    JOIN_FOUND,  /* nonce beside the data, our claim in the set record, then the plan: `new` with our own entry alone */
    JOIN_FORGET, /* one compare-and-swap: the record forgets its cluster or claim */
    JOIN_CONFIRM_STOP,     /* tell the restore request that our etcd has exited, and at which revision */
    JOIN_WITHDRAW_RESTORE, /* the request cannot be carried out safely: the old cluster continues */
    JOIN_BEGIN_RESTORE, /* one compare-and-swap: the record gives up its cluster, and claims or records the new one */
};

/* True when the action changes the member list, the data or the record. */
bool join_action_mutates(enum join_action action);
const char *join_action_name(enum join_action action); /* "wait", "refuse", "start-joining" ... */

struct join_decision {
    enum join_action action;
    enum reason reason;
    struct member_id target;   /* of REMOVE, START_JOINING; the member spoken of otherwise (0 = none) */
    struct cluster_id cluster; /* the cluster spoken of (0 = none) */
    struct permit used_permit; /* kind UNKNOWN = none was needed */
    struct permit would_help;  /* the permit that would let this REFUSE or WAIT pass; kind UNKNOWN = none would */
    int64_t again_in_ms;       /* WAIT: when to look again; 0 otherwise */
};

struct join_decision join_decide(const struct join_facts *facts);

/* Which entry of the list is ours (docs/design.md, Words): by the WAL's ID; without a WAL, the one that shares a peer
 * URL with ours or that the set record gives to our slot. */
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
    bool is_in_record;           /* the set record gives our slot to it */
    bool is_in_join_record;      /* it was given to us for this very volume */
};
struct our_entry our_entry_find(const struct join_facts *facts);

/* Does our data know no member but our own? An etcd that starts on it leads at once, and needs nobody for its writes.
 */
bool join_would_lead_alone(const struct join_facts *facts);
/* Do those who answer know less of our cluster's log than our data does? */
bool join_cluster_is_older(const struct join_facts *facts);

/* What new data will take: the leader sends its database; while it is not seen, the largest that is. -1 = not known. */
int64_t join_size_to_come(const struct cluster_view *view);
/* What our volume has for it, beside etcd's log; -1 = not known. */
int64_t join_room_for_database(const struct join_facts *facts);

/* Could an etcd of ours, by a quota below the database, stop writes that others take? Not where there is no quorum
 * without us, nor where an alarm NOSPACE has stopped them already. */
bool join_may_stop_writes(const struct cluster_view *view);

/* G5: is this endpoint's answer another cluster's, and may it be dropped (a warning) or must we refuse? */
enum stray_verdict { STRAY_UNKNOWN = 0, STRAY_NONE, STRAY_DROP, STRAY_REFUSE };
/* The cluster whose answers count: the WAL's, else the expected one, else the recorded one. 0 = any. */
struct cluster_id join_wanted_cluster(const struct join_facts *facts);
enum stray_verdict stray_judge(const struct join_facts *facts, const struct endpoint_view *endpoint);

/* True while a restore request is in progress that names this member as the one that bootstraps. */
bool join_bootstraps_restore(const struct join_facts *facts);

/* True if `decision` waits for a cluster that cannot come back, because too many of its volumes are lost. */
bool join_needs_restore(const struct join_facts *facts, const struct join_decision *decision);

/* The founding part (J16), called by join_decide; here for its tests. */
struct join_decision founding_decide(const struct join_facts *facts);
/* May this one found by its set record, as far as that and the settings tell? Nobody else is asked. */
bool founding_may_claim(const struct join_facts *facts);

/* How long J3 and J14 look before they refuse, how long after a removal an ADD waits (etcd makes IDs from the second),
 * how long a learner that never started may keep the place for one while nothing listens at its URL: the image of its
 * etcd may have to be pulled; and how long a machine may take to restart. */
enum {
    JOIN_LOOK_MS = 10 * 1000,
    JOIN_CALL_MS = 60 * 1000, /* a lone voter tries to reach its second one ten times a second */
    JOIN_AFTER_REMOVAL_MS = 1100,
    JOIN_LEARNER_GONE_MS = 5 * 60 * 1000,
    JOIN_MACHINE_GONE_MS = 5 * 60 * 1000,
    JOIN_AGAIN_SOON_MS = 250,
    JOIN_TRIED_AGAIN_MS = 10, /* the next look itself waits for the trial's end */
    JOIN_AGAIN_MS = 1000
};

#endif

/* Decides which sidecar uploads the changes for a continuous backup, and from which revision
 * (agent/backup/rules/README.md, Continuous backup). There is no lock: two shippers write overlapping segments, which
 * is harmless. */
#pragma once

#include "usher/cluster/ids.h"
#include "usher/cluster/member_list.h"
#include "usher/cluster/shipping_report.h"

enum {
    /* etcd's work for a watch grows with the square of its backlog, and it delays writes meanwhile. */
    SHIPPING_BACKLOG_MAX = 20 * 1000,
    /* How often the others ask the shipper. */
    SHIPPING_ASK_MS = 2000,
    /* The head start of each preferred member: long enough to be asked once. */
    SHIPPING_TURN_MS = 2 * SHIPPING_ASK_MS,
    /* The time limit for uploading one segment: 8 MiB at 100 kB/s. */
    SHIPPING_UPLOAD_MS = 90 * 1000,
};

/* Adds what another agent, our shipper or a snapshot (only `restorable`) has stored for the same cluster and location.
 */
void shipping_merge(struct shipping_progress *known, const struct shipping_progress *added);
/* True if the newest segments cannot be restored until a snapshot is taken. */
static inline bool shipping_lacks_snapshot(const struct shipping_progress *progress)
{
    return progress->restorable < progress->from;
}

/* The other sidecars of our set that responded, and have our cluster and location. */
struct shipping_others {
    size_t count;
    struct {
        struct member_id id;
        bool can_ship, is_shipping, has_queue;
    } of[MEMBERS_MAX];
};

/* Returns the preferred one of those that are shipping; 0 = none is. */
struct member_id shipping_other_shipper(const struct shipping_others *others);

/* Our child process. */
struct shipper_facts {
    bool is_running;
    bool is_failing;     /* an upload has failed, and it has not caught up since */
    uint64_t position;   /* the last revision that it has uploaded, or else the one after which it started */
    uint64_t queued;     /* above `position` if closed segments wait for their upload */
    int64_t replaced_ms; /* for how long another sidecar has been shipping while it fails */
    int64_t stuck_ms;    /* since it last made progress, reported a failure, or had nothing to upload */
};

struct shipping_facts {
    int64_t every_ms;
    struct member_id ours, leader;
    uint64_t revision; /* of the cluster, after a linearizable read in this iteration; 0 = unknown */
    bool is_fit;       /* our member is a voter that is not corrupt or stopping, and recently had a quorum */
    bool is_pausing;   /* after a failure of ours */
    struct shipping_progress progress;
    uint64_t unwatchable; /* our etcd could not continue a watch from this revision; 0 = none */
    struct shipper_facts shipper;
    const struct shipping_others *others;
    int64_t vacant_ms; /* for how long no sidecar has been shipping */
    uint64_t listed;   /* a revision that a listing has found in the location; 0 = none */
};

enum shipping_action {
    SHIPPING_UNKNOWN = 0, /* change nothing */
    SHIPPING_START,
    SHIPPING_STOP,
    SHIPPING_STOP_STUCK, /* a failure */
};

struct shipping_decision {
    enum shipping_action action;
    uint64_t after; /* START: upload the revisions after this one */
};

/* The values of struct shipping_report. */
bool shipping_can_ship(const struct shipping_facts *facts);
bool shipping_is_shipping(const struct shipping_facts *facts);
bool shipping_has_queue(const struct shipping_facts *facts);

/* Whether the revisions after `shipped`, which a shipper skipped at its start, are missing from the backup. Unknown
 * while another sidecar's queue may have them. */
enum tri shipping_is_gap(const struct shipping_facts *facts, uint64_t shipped);

/* While no sidecar is shipping, those that can start in the order of their IDs, the leader last. Nothing is shipped
 * before the first snapshot, which also checks that the location is not another cluster's. A shipper continues the
 * segments if etcd still has their last revision and the backlog is small; or else the newest snapshot; or else it
 * starts at the cluster's revision, and a snapshot must follow. */
struct shipping_decision shipping_decide(const struct shipping_facts *facts);

/* Whether our sidecar takes an unscheduled snapshot, to connect the segments or to save changes of `auth`.
 * `since_ours_ms` is the age of its own last snapshot, and `since_any_ms` that of any member's. */
bool shipping_wants_snapshot(const struct shipping_facts *facts, struct auth_state auth, int64_t since_ours_ms,
                             int64_t since_any_ms);

/* --- the changes that a watch cannot deliver, because etcd has stopped --- */
struct stop_facts {
    bool is_etcd_down;           /* its client port is closed */
    bool is_data_sound;          /* it is not corrupt, and its cluster was not replaced */
    int64_t since_quorum_ms;     /* since our etcd last served a linearizable read; -1 = it never did */
    int64_t election_timeout_ms; /* 0 = unknown */
};

/* Whether a sidecar that stops now first uploads the changes after progress.restorable from its volume. */
bool shipping_needs_volume(const struct shipping_facts *facts, const struct stop_facts *stop);

/* --- a backup that is ahead of its cluster --- */
/* A backed-up revision that the cluster has not shown in `polls` polls. Starts zeroed. */
struct shipping_lead {
    uint64_t revision;
    unsigned polls;
};

/* Notes facts->revision. True if the backup has been ahead for longer than a stale status explains. */
bool shipping_suspects_divergence(struct shipping_lead *lead, const struct shipping_facts *facts);
/* The verdict is permanent, so it needs the highest revision of a fresh poll of all members; 0 = unknown. */
bool shipping_has_diverged(const struct shipping_lead *lead, uint64_t highest_revision);

/* --- the lag, by one clock --- */
enum { SHIPPING_MARKS_MAX = 16 };

/* When this sidecar first saw the revisions that are not restorable yet. Zeroed = there are none. */
struct shipping_lag {
    size_t count;
    struct {
        uint64_t revision; /* the revisions up to this one were first seen at `at_ms` or later */
        int64_t at_ms;
    } marks[SHIPPING_MARKS_MAX];
};

/* Notes facts->revision, and returns the age of the oldest write that cannot be restored; 0 = there is none, and -1 =
 * unknown. It may be up to a quarter of an interval too high, and more while a long outage is being caught up. */
int64_t shipping_lag_update(struct shipping_lag *lag, const struct shipping_facts *facts, int64_t now_ms);
/* True if the lag is more than a handover explains. */
bool shipping_is_late(int64_t lag_ms, int64_t every_ms);

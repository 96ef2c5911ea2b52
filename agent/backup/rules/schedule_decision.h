/* Decides whether a scheduled snapshot is due, and which member takes it (--snapshot-every; README.md, Snapshots).
 * Each sidecar decides alone, from the member list and the newest snapshot that it knows. No coordination is needed:
 * two simultaneous snapshots have different names, and do no harm. A wrong clock therefore causes extra snapshots,
 * or delays one by at most an interval. */
#pragma once

#include "usher/cluster/taken_snapshot.h"
#include "usher/member/tasks/rules/cluster_facts.h"

enum {
    SCHEDULE_PARTS = 8, /* each further member starts 1/8 of --snapshot-every later */
    /* But at most this much later if the cluster has no snapshot yet: a few of our polls, to see another's attempt. */
    SCHEDULE_FIRST_PART_MS = 10 * 1000,
    /* Our own poll interval while another member goes first. */
    SCHEDULE_POLL_MS = 60 * 1000,
    /* The first back-off, for a brief outage of the backup location. */
    SCHEDULE_RETRY_MS = 15 * 1000,
};

struct schedule_facts {
    const struct cluster_facts *cluster; /* from a poll of all members, with their health and progress */
    int64_t every_ms;
    int64_t due_for_ms;                 /* since this sidecar first saw that a snapshot is due */
    bool is_first;                      /* no snapshot of this cluster is known */
    bool is_requested;                  /* it is due only on this member, outside the schedule */
    bool another_in_progress;           /* another sidecar reports that it is taking a snapshot */
    bool stores_elsewhere[MEMBERS_MAX]; /* by index: its sidecar has another destination, and so another schedule */
    unsigned failures;                  /* our failed attempts since it became due */
    int64_t since_failure_ms;
};

enum schedule_action {
    SCHEDULE_UNKNOWN = 0, /* do nothing */
    SCHEDULE_WAIT,
    SCHEDULE_TAKE, /* take a snapshot of the local member */
};

struct schedule_decision {
    enum schedule_action action;
    enum reason reason;
    int64_t again_in_ms; /* WAIT */
};

/* True if a snapshot is due at the wall-clock time `now_s`. If `last` is more than one interval in the future, its time
 * is not trusted, and a snapshot is due. */
bool schedule_is_due(const struct taken_snapshot *last, int64_t every_ms, int64_t now_s);

/* Likewise with --snapshot-at: intervals start at `minute` of the day in UTC, counted from 1 January 1970, and a
 * snapshot is due unless `last` is of the current one. */
bool schedule_is_due_at(const struct taken_snapshot *last, int64_t every_ms, int minute, int64_t now_s);

/* True if `snapshot` is a backup of the current cluster: of `ours`, or of the recorded one while our member has no
 * data, and not of one that a restore has replaced. The ID in the file name takes precedence over snapshot->cluster,
 * because older agents report a replaced cluster's snapshot under the new cluster's ID. */
bool schedule_is_current(const struct taken_snapshot *snapshot, struct cluster_id ours,
                         const struct set_record *record);

/* True if the snapshot `reported` has a credible time, and is newer than `known`. */
bool schedule_is_newer(const struct taken_snapshot *reported, const struct taken_snapshot *known, int64_t every_ms,
                       int64_t now_s);

/* Is `snapshot` directly inside `folder`, a valid --snapshot-to as typed? Each destination keeps its own schedule. */
bool schedule_is_stored_in(const struct taken_snapshot *snapshot, const char *folder);

/* Does this member share our schedule? Each StatefulSet has its own, even with an equal --snapshot-to: at another site
 * the same text can mean another volume or another S3 server. Without a record all members share one. */
bool schedule_is_of_our_set(const struct set_record *record_or_null, struct member_id ours, struct member_id id);

/* Decides whether this member takes a snapshot that is due. The healthy members of our set start in the order of their
 * IDs, the leader last, one part of the interval (SCHEDULE_PARTS) apart. An unresponsive member is given an eighth of a
 * part. While a learner joins, all start one part later. A member waits while another reports that it is taking one,
 * because a large database takes longer than a part. A cluster's first snapshot uses short parts. */
struct schedule_decision schedule_decide(const struct schedule_facts *facts);

/* True if an obstacle to a due snapshot, such as rejected credentials, now counts as a failed attempt. A short one does
 * not: a login or a certificate rotation takes a moment. */
bool schedule_obstacle_is_failure(int64_t every_ms, int64_t lasted_ms, unsigned failures, int64_t since_failure_ms);

/* True if a running snapshot must be aborted, because the local etcd has served no linearizable read for longer than
 * its request timeout, which allows for an election. A defragmentation waits for all readers, and blocks all other
 * requests meanwhile. `election_timeout_ms` is 0 if unknown. */
bool schedule_must_abort(int64_t since_quorum_read_ms, int64_t election_timeout_ms);

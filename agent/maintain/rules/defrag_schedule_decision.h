/* Decides whether to start a scheduled defragmentation (--shrink-at; README.md, Defragmentation). etcd's database
 * file never shrinks by itself, and the quota counts its free pages too. The leader's sidecar decides whether to start;
 * `etcd-usher shrink` does the work, by its own rules. */
#pragma once

#include "usher/cluster/policies.h"
#include "usher/member/tasks/rules/cluster_facts.h"

enum {
    /* Minimum time as leader, so that a member that became leader during a run does not start another one. It
     * exceeds etcd's longest election timeout, which limits a leadership transfer. */
    DEFRAG_MIN_LEADER_MS = 60 * 1000,
    DEFRAG_INTERVAL_MS = 20 * 60 * 60 * 1000,  /* between runs, successful or not: at most one per night */
    DEFRAG_MIN_FREE_BYTES = 100 * 1000 * 1000, /* reclaimable in one database */
};

struct defrag_schedule_facts {
    const struct cluster_facts *cluster; /* from a poll of all members, with their health and progress */
    struct day_span span;
    int minute;                /* the current minute of the day */
    int64_t leader_for_ms;     /* how long the local etcd has been leader; -1 = it is not */
    int64_t since_last_ms;     /* since this sidecar last started a run; -1 = never */
    int64_t quota_bytes;       /* 0 = unknown */
    bool snapshot_in_progress; /* a member is streaming a snapshot, which would block its defragmentation */
};

/* True if the window is open and this sidecar may start a run. Does not read `cluster`, so it needs no poll. */
bool defrag_schedule_is_open(const struct defrag_schedule_facts *facts);
/* True if, in addition, defragmentation is worthwhile and safe for the cluster. False if anything is unknown. */
bool defrag_schedule_should_start(const struct defrag_schedule_facts *facts);

/* --- the NOSPACE alarm --- */
/* Decides how to recover from a NOSPACE alarm without discarding data (--shrink-at; README.md, Defragmentation).
 * The alarm means that a member's database has reached its quota, and all members reject writes. As in etcd's guide,
 * the remedy is to defragment and then disarm the alarm. Compaction is left to the operator or to auto-compaction. The
 * leader's sidecar decides again at every poll, because the leader changes during the recovery. */

enum {
    /* Minimum time between recoveries, successful or not, because each one pauses every member. It depends on
     * what clients tolerate, not on etcd. */
    NO_SPACE_AGAIN_MS = 60 * 60 * 1000,
    /* Between disarms, in case the alarm returns although the files are small. It leaves an operator time to see it. */
    DISARM_AGAIN_MS = 5 * 60 * 1000,
    NEARLY_FULL_PERCENT = 90, /* of the quota: the alarm is disarmed only if every file is smaller */
};

struct no_space_facts {
    const struct cluster_facts *cluster; /* from a poll of all members, with their health and progress */
    int64_t quota_bytes[MEMBERS_MAX];    /* by index in the view's list; 0 = unknown */
    bool snapshot_in_progress;           /* a member is streaming a snapshot */
    int64_t leader_for_ms;               /* how long the local etcd has been leader */
    int64_t since_defrag_ms;             /* since this sidecar last started a defragmentation; -1 = never */
    int64_t since_disarm_ms;             /* since it last disarmed an alarm; -1 = never */
};

enum no_space_action {
    NO_SPACE_UNKNOWN = 0, /* do nothing, report nothing */
    NO_SPACE_WAIT,        /* report the reason to the operator */
    NO_SPACE_DEFRAG,
    NO_SPACE_DISARM, /* every file is small enough */
};

struct no_space_decision {
    enum no_space_action action;
    enum reason reason;
    struct member_id target; /* WAIT: the member whose database or health is the cause; 0 = none in particular */
};

/* Returns the NOSPACE alarms that any endpoint of our cluster reports, or NULL. The result points into `view`. */
const struct alarm_members *no_space_alarms(const struct cluster_view *view);
struct no_space_decision no_space_decide(const struct no_space_facts *facts);

/* True if `bytes` is at least `percent` of the quota. False if either is unknown. */
bool quota_usage_reaches(int64_t bytes, int64_t quota_bytes, int percent);

/* Decides whether to start a scheduled defragmentation (--shrink-at; docs/design.md, Defragmentation). etcd's database
 * file never shrinks by itself, and the quota counts its free pages too. The leader's sidecar decides whether to start;
 * `etcd-usher shrink` does the work, by its own rules. */
#ifndef USHER_CORE_DEFRAG_SCHEDULE_DECISION_H
#define USHER_CORE_DEFRAG_SCHEDULE_DECISION_H

#include "usher/core/sidecar/cluster_facts.h"

enum {
    DAY_MINUTES = 24 * 60,
    /* Minimum time as leader, so that a member that became leader during a run does not start another one. */
    DEFRAG_MIN_LEADER_MS = 60 * 1000,
    DEFRAG_INTERVAL_MS = 20 * 60 * 60 * 1000, /* between runs, successful or not: at most one per night */
    DEFRAG_MIN_FREE_BYTES = 100 * 1000 * 1000,
};

/* The daily window [from, until), in minutes since midnight UTC. It spans midnight if until < from. Both 0 = never. */
struct day_span {
    int from, until;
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

#endif

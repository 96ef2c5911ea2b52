/* Judges a member's disk by etcd's own fsync and commit histograms (agent/maintain/rules/README.md, Disks). Each agent
 * judges only its own member, and reports the verdict to the others. */
#pragma once

#include "usher/cluster/agent_report.h"

/* The sum and count of one of etcd's latency histograms, since etcd started. */
struct latency_total {
    double seconds;
    uint64_t count;
};

/* One read of the local etcd's metrics. Zeroed = not read. */
struct disk_counters {
    struct member_id member;
    struct latency_total fsyncs, commits; /* of the WAL; of the database */
    uint64_t committed_index, applied_index;
    uint64_t auth_revision; /* rises with each change of users and roles; 0 = not reported */
    bool sees_leader;
    bool is_busy; /* being defragmented, or receiving a snapshot: it then serves no read on a healthy disk either */
};

/* What is remembered between reads. Zeroed = nothing was read. */
struct disk_watch {
    struct disk_counters last;
    int64_t last_at_ms;
    struct latency_total fsyncs, commits; /* at the start of the open window */
    int64_t fsync_at_ms, commit_at_ms;    /* when each counter was last seen to change, or first read */
    int64_t judged_at_ms;                 /* when the last window closed */
    unsigned slow_windows;                /* in a row */
    struct disk_report report;
};

struct disk_facts {
    struct disk_counters counters;
    int64_t now_ms;
    int64_t without_quorum_ms;   /* since the voter's last linearizable read; 0 for a learner, which serves none */
    int64_t election_timeout_ms; /* 0 = unknown */
    int64_t others_fsync_us;     /* disk_slowest_other(); 0 = unknown */
    bool has_exited;             /* etcd accepts no connection, and is not seen to hold its data */
};

enum {
    /* Our own poll interval: the least time between reads. A window also needs DISK_WINDOW_FSYNCS. */
    DISK_WINDOW_MS = 5000,
    DISK_WINDOW_FSYNCS = 3,       /* so that one outlier is not an average */
    DISK_SLOW_FSYNC_US = 100000,  /* etcd's default heartbeat interval */
    DISK_SLOW_COMMIT_US = 250000, /* the threshold of etcd's own alert */
    DISK_NOTABLE_US = 20000,      /* a faster fsync is never slow, whatever the others take */
    DISK_FAR_SLOWER = 10,         /* a factor */
    /* An operator's patience: without writes nothing can be measured, and a verdict expires. */
    DISK_KEPT_MS = 5 * 60 * 1000,
};

/* Evaluates one read, and updates watch->report. Counters that were not read change nothing. A stall then ends only if
 * the member serves reads again, or if etcd has exited. */
void disk_watch_read(struct disk_watch *watch, const struct disk_facts *facts);
/* Expires a verdict that no window has confirmed for DISK_KEPT_MS. */
void disk_watch_expire(struct disk_watch *watch, int64_t now_ms);

/* Returns the averages since etcd started, as OK or SLOW; UNKNOWN with too few fsyncs. For a learner, which is promoted
 * before a window has passed. */
struct disk_report disk_judge_since_start(const struct disk_counters *counters, int64_t others_fsync_us);

/* Returns the highest fsync latency among the other voters, or 0 unless all of them report one. `reports` is indexed
 * like `list`. */
int64_t disk_slowest_other(const struct member_list *list, const struct agent_report *reports, struct member_id ours);

const char *disk_state_name(enum disk_state state); /* "unknown", "ok", "slow", "stalled" */

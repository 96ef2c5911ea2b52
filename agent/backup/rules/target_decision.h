/* Decides about a target that lies beyond the end of a cluster's backup (README.md, Restore to a revision). */
#pragma once

#include "usher/backup/rules/timeline_plan.h"

struct revision_target {
    uint64_t revision;
    struct cluster_id head; /* of the chosen history */
    bool is_named;          /* with --from-cluster */
    bool is_own;            /* `head` is the reader's cluster */
    bool prefers_own;       /* it wins against an ancestor that had the same revision */
    uint64_t own_revision;  /* that the reader's cluster has reached; 0 = unknown */
    uint64_t own_start;     /* the revision at which a restore has started it; 0 = unknown */
};

struct timeline_choice target_choose_cluster(const struct timeline *timeline, const struct revision_target *target);

/* No file of `cluster` is from after `time_s`. Either it was idle, or the backup lacks changes. */
struct backup_end {
    struct cluster_id cluster;
    uint64_t revision;
    int64_t time_s;
    struct lineage_reader reader;
    uint64_t own_revision; /* 0 = unknown */
    uint64_t confirmed;    /* the revision that a user was shown; 0 = none */
    bool has_quorum;
    bool is_exact;               /* the caller restores the keys of that time from a location */
    bool may_have_been_replaced; /* by then, with a later cluster of the chosen history */
};

enum end_verdict {
    END_UNKNOWN = 0,   /* it is accepted with a warning */
    END_IDLE,          /* the running cluster has no later change */
    END_NOT_UPLOADED,  /* it has some */
    END_DIVERGED,      /* it has not reached the backup's revision, as after a start from older volumes */
    END_OF_AN_ANCESTOR /* the time may belong to a later cluster, which has no backup of it */
};

enum end_verdict target_judge_end(const struct backup_end *end);

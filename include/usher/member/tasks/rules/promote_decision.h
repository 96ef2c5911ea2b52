/* Decides whether our learner may be promoted now (agent/member/tasks/rules/README.md, Promote).
 *
 * It must be in sync: `samples_wanted` times in a row, it has applied within 1 s what the leader had committed. A limit
 * on the lag in entries would starve under heavy writes. The test in etcd (90% of the log index) passes a stopped
 * learner, which becomes a dead voter.
 *
 * The leader must also receive traffic from it. A partitioned learner still reports a leader, and has no lag in an idle
 * cluster; promoting it costs a single-member cluster its quorum (etcd 3.4 and 3.6 allow that). Finally, the voters
 * must reach it at its advertised peer URL (reached.h).
 *
 * Promoting such a learner cannot cost the quorum (quorum.h), so the health of the other voters is not checked. The
 * promotion is complete when both the member list and the status of the local etcd say voter: in several versions they
 * can differ (etcd issues 18347, 21694). */
#pragma once

#include "usher/cluster/cluster_view.h"
#include "usher/cluster/set_record.h"
#include "usher/reasons/reason.h"

enum {
    /* The lag that clients of the new voter may see. It must exceed a round trip and one of our polls. */
    SYNC_WINDOW_MS = 1000,
    PROMOTE_EMPTY_DB_BYTES = 64 * 1024, /* etcd creates a database of up to this size before it receives anything */
    PROMOTE_NEAR_MS = 50,               /* our poll interval while nearly in sync */
    PROMOTE_FAR_MS = 250,               /* our poll interval while far behind */
    PROMOTE_NEAR_ENTRIES = 5000,        /* "nearly in sync": at most this many entries behind */
    /* A silent learner that has made progress this recently is reported as catching up. It changes no decision. */
    PROMOTE_PAUSE_MS = 10 * 1000,
    /* An operator's patience. A stall is only reported, with its duration, and changes no decision. */
    PROMOTE_STALLED_AFTER_MS = 30 * 1000,
    PROMOTE_LOAD_BYTES_PER_S = 30 * 1000 * 1000, /* three passes over a snapshot, on a disk of 100 MB/s */
};

struct promote_facts {
    enum tri list_shows_learner; /* by a linearizable read: YES learner, NO voter, UNKNOWN not listed or not read */
    bool own_answers;            /* the local etcd responded with our ID in this poll */
    bool own_is_learner;         /* by its own status */
    struct member_id own_leader; /* the leader it sees; 0 = none */
    uint64_t own_applied;
    int64_t own_read_at_ms;
    bool leader_answers; /* this poll read the status of the leader, or of a voter that stands in for it */
    uint64_t leader_committed;
    int64_t own_db_bytes, leader_db_bytes; /* valid with own_answers, leader_answers */
    /* Bytes on the learner's disk; 0 = unknown. etcd serves no clients before it has its first snapshot or log, so this
     * measures progress while !own_answers. During that time, leader_committed and leader_db_bytes may hold values that
     * the leader reported to others. */
    int64_t disk_bytes;
    enum tri leader_has_traffic; /* whether the leader has received traffic from the learner since the last poll */
    enum tri is_reached;         /* at its peer URL, by enough voters (reached.h) */
    int64_t leader_read_at_ms;   /* not later than own_read_at_ms of the same poll */
    unsigned samples_wanted;     /* at least 1 */
    int64_t now_ms;
};

/* State kept between the polls of one learner. Zeroed = initial state. */
struct promote_progress {
    unsigned in_sync_in_a_row;
    bool has_target;
    uint64_t target_committed; /* the leader's commit index at target_at_ms, still to be reached */
    int64_t target_at_ms;
    bool has_begun; /* it was seen as a learner, so last_progress_at_ms is valid */
    int64_t last_progress_at_ms;
    bool has_start; /* its indexes have been read */
    uint64_t start_applied, last_applied, last_committed;
    int64_t start_at_ms, last_bytes_to_go;
    int64_t start_disk_bytes, most_disk_bytes, disk_at_ms; /* used until its indexes have been read */
};

enum promote_action {
    PROMOTE_UNKNOWN = 0,
    PROMOTE_WAIT, /* poll again after again_in_ms */
    PROMOTE_NOW,
    PROMOTE_DONE, /* the member list and etcd's own status both say voter */
};

struct promote_decision {
    enum promote_action action;
    enum reason reason;
    int64_t again_in_ms;
    /* The next three fields are valid, as last observed. Until etcd serves, they are estimated from byte counts. */
    bool is_measured;
    unsigned percent; /* 0 to 100, of the leader's commit index */
    uint64_t entries_to_go;
    int64_t bytes_to_go; /* estimated from the two database sizes; accurate during a snapshot transfer */
    bool is_by_bytes;    /* percent and entries_to_go are such estimates */
    int64_t eta_ms;      /* -1 = unknown */
    int64_t idle_ms;     /* time without progress: no pending entry was applied, or the learner was unresponsive */
    bool is_stalled;     /* idle for PROMOTE_STALLED_AFTER_MS */
};

struct promote_decision promote_decide(struct promote_progress *progress, const struct promote_facts *facts);

/* --- an unpromoted learner --- */
/* Decides whether a voter's sidecar promotes a learner of our set whose own sidecar is gone or never existed
 * (agent/member/tasks/rules/README.md, Promote; --orphan-after). Learners of other sets may be intentional, and are
 * left alone. */

/* State kept for one such learner between iterations. Zeroed = initial state. */
struct orphan_watch {
    struct member_id target;
    struct promote_progress progress;
    bool is_ready; /* continuously in sync since ready_since_ms */
    int64_t ready_since_ms;
};

/* Returns the first started learner, other than ours, that is in the set record; 0 if none or unknown. */
struct member_id orphan_choose(const struct cluster_view *view, const struct set_record *record, struct member_id ours);

/* Evaluates one poll of `target`; a new target resets the watch. `facts` describes that learner in place of ours.
 * Returns PROMOTE_NOW only after it has been ready for after_ms, so that its own sidecar can act first. */
struct promote_decision orphan_decide(struct orphan_watch *watch, struct member_id target,
                                      const struct promote_facts *facts, int64_t after_ms);

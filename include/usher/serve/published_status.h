/* What the sidecar publishes, as ONE value: the member loop builds it at the end of each turn and publishes it; HTTP
 * and the control socket read the last one and nothing else. So a probe costs no call to etcd, and a reader can never
 * see half a turn.
 *
 * The struct holds facts and times, no verdict that ages: "live" and "ready" are worked out at the moment of the
 * request (probe_verdict.h), because a loop that hangs publishes nothing and must still turn not ready.
 *
 * Times are monotonic milliseconds (deadline.h), -1 = never. A zeroed snapshot is "nothing is known": neither live nor
 * ready. Text is cut at the field's size. */
#ifndef USHER_SERVE_PUBLISHED_STATUS_H
#define USHER_SERVE_PUBLISHED_STATUS_H

#include <stdint.h>

#include "usher/compiler.h"
#include "usher/core/cluster/alarms.h"
#include "usher/core/cluster/archive_usage.h"
#include "usher/core/cluster/last_data.h"
#include "usher/core/cluster/member_list.h"
#include "usher/core/cluster/other_cluster.h"
#include "usher/core/cluster/pod_end.h"
#include "usher/core/cluster/record_restore.h"
#include "usher/core/cluster/taken_snapshot.h"
#include "usher/core/join/join_facts.h"
#include "usher/core/join/plan.h"
#include "usher/core/net/tcp_clients.h"
#include "usher/core/reasons/reason.h"
#include "usher/core/sidecar/health_verdict.h"
#include "usher/util/error.h"

enum {
    SNAPSHOT_TEXT_BYTES = 512,
    SNAPSHOT_MESSAGE_BYTES = 2048,
    SNAPSHOT_WARNINGS_MAX = 8,
    ROUND_EVERY_MS = 5000,
    ROUND_KEPT_MS = 15 * 1000,
};

enum snapshot_membership {
    SNAPSHOT_MEMBERSHIP_UNKNOWN = 0,
    SNAPSHOT_NOT_LISTED,
    SNAPSHOT_LEARNER,
    SNAPSHOT_VOTER,
};

/* Since the start of the process. Only ever grow. */
struct snapshot_counters {
    uint64_t turns, promotions, removals, adds, url_updates, leader_moves, archives, record_writes, waits, errors;
    uint64_t leaves_done, leaves_stayed, leaves_failed; /* evaluations, by how they ended */
};

/* How far a learner is. */
struct snapshot_learner {
    bool is_known;
    bool is_measured; /* the next three are known, as last seen */
    double fraction;  /* 0 to 1 */
    uint64_t entries_to_go;
    int64_t bytes_to_go;
    int64_t left_ms; /* estimate; -1 = none */
    int64_t idle_ms; /* without progress */
    bool is_stalled;
    int64_t learner_since_ms;
};

/* Snapshots by a schedule: copies of all keys, and not of this struct. */
struct snapshot_schedule {
    int64_t every_ms; /* 0 = off */
    char to[PLACE_TEXT_BYTES];
    struct taken_snapshot last;        /* the newest good one that is known, whoever took it */
    bool is_taking, is_late;           /* our own sidecar does, now; the last one is older than twice the schedule */
    uint64_t taken, failures;          /* by our own sidecar, since it started */
    int64_t failed_at_ms;              /* its last failure, */
    char failure[SNAPSHOT_TEXT_BYTES]; /* until one goes well; "" = there is none */
};

struct snapshot_member {
    struct member_id id;
    char name[NAME_BYTES];
    bool is_learner, is_started, is_leader;
    enum tri is_healthy;         /* TRI_UNKNOWN = not asked, or no answer yet */
    bool has_no_quorum;          /* it runs and answers, and that is why it is not healthy */
    bool is_asked_by_grpc;       /* and not at etcd's JSON gateway */
    char version[VERSION_BYTES]; /* "" = unknown */
    int64_t db_size_bytes;       /* -1 = unknown */
    int64_t db_in_use_bytes;     /* 0 = unknown */
    uint64_t raft_index, raft_applied_index;
    bool has_no_space, is_corrupt; /* alarms about it */
    char slot[NAME_BYTES];         /* by the set record; "" = it stands for none, or the record is not known */
    char client_url[URL_BYTES];    /* the first; "" = never started */
    char peer_url[URL_BYTES];      /* the first */
    int64_t heard_at_ms; /* when it was last asked: what stands above but for its entry in the list is of then; -1 =
                            never */

    /* -- by the last round (below); unknown when none was made lately -- */
    bool has_lag, has_connections;
    uint64_t lag;                    /* entries that it had not applied yet, and another member had */
    uint64_t connections;            /* of clients from elsewhere */
    struct snapshot_learner learner; /* by its own sidecar */
    bool snapshot_failed;            /* likewise: it could not take the last one that was due */
    enum tri reaches[MEMBERS_MAX];   /* the others at their peer URLs, by their index here */
};

struct snapshot {
    /* -- who -- */
    char name[NAME_BYTES], slot[NAME_BYTES];
    struct member_id member;
    struct cluster_id cluster;
    enum snapshot_membership membership; /* by the last barrier read */
    bool is_leader;
    bool wants_to_lead;         /* --leader-side=ours */
    struct tcp_ports ports;     /* of our etcd */
    uint16_t listen_port;       /* of this sidecar's HTTP; 0 = none */
    char client_url[URL_BYTES]; /* of our etcd, as --client-url has it; "" = not told */
    enum wal_state volume;      /* what it holds; a founder elsewhere asks */
    bool has_free_bytes;
    uint64_t free_bytes;   /* on the data volume; `shrink` asks */
    enum tri stands_first; /* nobody stands before us in --endpoints; unknown: not looked yet, or nobody has to know */
    char reader[READER_BYTES]; /* how we signed beside the set record by which we may found; "" = we did not */

    /* -- what the verdicts are made from (its now_ms is filled at the request) -- */
    struct health_facts health;
    int64_t published_at_ms; /* set by snapshot_board_publish() */
    int64_t started_at_ms;

    /* -- plan and decisions -- */
    enum plan_state plan;
    char last_action[64]; /* "start-joining", "promote", "stay" ... */
    enum reason last_reason;
    char last_text[SNAPSHOT_MESSAGE_BYTES];
    enum reason waiting_for; /* REASON_UNKNOWN = not waiting */
    int64_t waiting_since_ms;
    char waiting_text[SNAPSHOT_TEXT_BYTES];

    /* -- the cluster, by the last barrier read -- */
    int64_t list_read_at_ms; /* -1 = never */
    size_t member_count;
    struct snapshot_member members[MEMBERS_MAX];

    int64_t asked_at_ms; /* when all of them were asked, in a round; -1 = never */

    struct snapshot_learner learner; /* while we are one */

    /* -- a learner that is not ours: the next joiner waits for it -- */
    struct {
        struct member_id id; /* 0 = none */
        bool is_started;
        int64_t since_ms; /* when we saw it first */
        char text[SNAPSHOT_TEXT_BYTES];
    } other_learner;

    /* -- who talks to our etcd: read when somebody asks, not by the loop (util/net_clients.h) -- */
    struct tcp_clients clients;

    /* -- leaving -- */
    bool is_stopping; /* SIGTERM came */
    bool is_leaving;  /* an evaluation runs */
    char leave_text[SNAPSHOT_TEXT_BYTES];
    struct pod_end end; /* of our pod, for the members of other sets */

    struct snapshot_schedule schedule;
    struct last_data last_data; /* of our volume, while there is no quorum */

    struct other_cluster other_cluster;
    struct former_clusters former_clusters; /* the other side of a split brain asks for them */
    enum tri auth_is_enabled;               /* checked only with --user */
    struct archive_usage archives;
    struct alarm_list alarms; /* including those that name no current member */

    struct { /* from the set record, as last read */
        enum restore_phase phase;
        bool bootstraps; /* a member of this set is to bootstrap the restored cluster, which is not recorded yet */
        bool is_stopped; /* this member has confirmed the stop of its etcd to a pending request */
        uint64_t min_revision; /* the next restore starts above it; 0 = none */
        size_t replaced_count;
        struct cluster_id replaced[FORGOTTEN_MAX];
    } restore;

    int64_t certificate_until_s; /* when the first one ends; since 1970, 0 = not known */
    size_t warning_count;
    char warnings[SNAPSHOT_WARNINGS_MAX][SNAPSHOT_TEXT_BYTES];

    struct snapshot_counters counters;
};

/* Every time "never", the rest unknown. */
void snapshot_init(struct snapshot *snapshot);
/* What does not fit is left out. */
void snapshot_add_warning(struct snapshot *snapshot, const char *format, ...) USHER_PRINTF(2, 3);

/* Healthy = TRI_YES; unknown is not healthy. */
void snapshot_count_members(const struct snapshot *snapshot, size_t *out_voters, size_t *out_learners,
                            size_t *out_healthy_voters);

const char *
snapshot_membership_word(enum snapshot_membership membership); /* "voter", "learner", "not-listed", "unknown" */

/* Where the last snapshot hangs. One writer, any readers; the lock is held for one copy. */
struct snapshot_board;

USHER_MUST_CHECK bool snapshot_board_new(struct snapshot_board **out_board, struct usher_error *err);
void snapshot_board_free(struct snapshot_board *board); /* NULL is fine */
/* Copies `snapshot`; published_at_ms becomes now, and so does a health.loop_turned_at_ms of -1. */
void snapshot_board_publish(struct snapshot_board *board, const struct snapshot *snapshot);
/* The number of the last published value; 0 = none yet. Cheap: no lock. */
uint64_t snapshot_board_version(const struct snapshot_board *board);
/* Copies the last value (a zeroed and inited one before the first publish) and returns its number. */
uint64_t snapshot_board_read(struct snapshot_board *board, struct snapshot *out_snapshot);

/* Asks the loop to read the set record in its next iteration. Anyone may ask: the record alone says what is to be done.
 */
void snapshot_board_prompt(struct snapshot_board *board);
/* True if that was asked since the last call. */
bool snapshot_board_take_prompt(struct snapshot_board *board);

/* -- rounds: all members are asked about themselves, and only while somebody looks at the cluster as a whole -- */
/* Somebody looks. Every ROUND_EVERY_MS at most this makes the descriptor below readable, and else costs nothing. */
void snapshot_board_look(struct snapshot_board *board);
/* Whoever makes the rounds polls it, and clears it by reading (an eventfd). */
int snapshot_board_look_fd(const struct snapshot_board *board);
/* What a round brought: a snapshot that was read before it, with more in its members. For ROUND_KEPT_MS all who read
 * the board see it, beside what the loop has published since. */
void snapshot_board_take_round(struct snapshot_board *board, const struct snapshot *round);

#endif

/* The status that the sidecar publishes, as a single value. The main loop builds and publishes it at the end of each
 * iteration. The HTTP server and the control socket read only the latest value, so a probe makes no request to etcd,
 * and a reader never sees a partial iteration.
 *
 * It holds facts and timestamps, but no results that can go stale. Liveness and readiness are computed at the time of
 * the request (probe_verdict.h), because a hung loop publishes nothing and must still become unready.
 *
 * Times are monotonic milliseconds (deadline.h); -1 = never. A zeroed status means that nothing is known, and is
 * neither live nor ready. Text is truncated to the size of its field. */
#pragma once

#include <stdint.h>

#include "usher/cluster/join_facts.h"
#include "usher/cluster/member_health.h"
#include "usher/cluster/member_list.h"
#include "usher/cluster/own_status.h"
#include "usher/cluster/plan_state.h"
#include "usher/cluster/record_restore.h"
#include "usher/compiler.h"
#include "usher/member/tasks/rules/health_verdict.h"
#include "usher/net/tcp_clients.h"
#include "usher/reasons/reason.h"
#include "usher/util/error.h"
#include "usher/util/message.h"

enum {
    PUBLISHED_TEXT_BYTES = 512,
    PUBLISHED_WARNING_BYTES = 1024, /* one may end in a command with several URLs */
    PUBLISHED_MESSAGE_BYTES = 2048,
    PUBLISHED_WARNINGS_MAX = 8,
    ROUND_EVERY_MS = 5000,
    ROUND_KEPT_MS = 15 * 1000,
};

/* Scheduled etcd snapshots (backups). */
struct published_schedule {
    int64_t every_ms; /* 0 = off */
    char to[LOCATION_TEXT_BYTES];
    char failure[PUBLISHED_WARNING_BYTES]; /* of our own sidecar, until a snapshot succeeds; "" = none */
};

struct published_member {
    struct member_id id;
    char name[NAME_BYTES];
    bool is_learner, is_started, is_leader;
    struct member_signs signs;   /* for published_member_health() */
    bool is_asked_by_grpc;       /* instead of through etcd's JSON gateway */
    char version[VERSION_BYTES]; /* "" = unknown */
    int64_t db_size_bytes;       /* -1 = unknown */
    int64_t db_in_use_bytes;     /* 0 = unknown */
    uint64_t raft_index, raft_applied_index;
    bool has_no_space, is_corrupt; /* alarms that name it */
    char slot[NAME_BYTES];         /* from the set record; "" = not in it, or the record is unknown */
    char client_url[URL_BYTES];    /* the first; "" = never started */
    char peer_url[URL_BYTES];      /* the first */
    /* When it was last queried; -1 = never. The fields above date from then, except those from the member list. */
    int64_t received_at_ms;
    struct disk_report disk; /* as its own agent reports it */
    int64_t disk_at_ms;      /* when that agent was asked */
    char node[NAME_BYTES];   /* likewise, for a member of our set; "" = unknown */
    int64_t node_at_ms;

    /* -- from the last round (see below); unknown if there was no recent round -- */
    bool has_lag, has_connections;
    uint64_t lag;                  /* entries that another member had applied, and this one had not */
    uint64_t connections;          /* from remote clients */
    struct learner_report learner; /* as reported by its own sidecar */
    bool has_newer_data;           /* likewise: it waits in cluster-is-older */
    bool snapshot_failed;          /* likewise: it failed to take the last snapshot that was due */
    enum tri reaches[MEMBERS_MAX]; /* whether it reaches each member's peer URL, indexed like `members` */
};

/* Judges the member by its signs and by its agent's last report on its disk. */
enum member_health published_member_health(const struct published_member *member);

struct published_status {
    /* -- identity -- */
    char name[NAME_BYTES], slot[NAME_BYTES];
    struct member_id member;
    struct cluster_id cluster;
    enum membership membership; /* from the last linearizable member list */
    bool is_leader;
    bool wants_to_lead;               /* --leader-side=ours */
    struct tcp_ports ports;           /* of our etcd */
    uint16_t listen_port;             /* of this sidecar's HTTP server; 0 = none */
    char client_url[URL_BYTES];       /* of our etcd, from --client-url; "" = not set */
    enum wal_state volume;            /* what the volume holds; read by an agent that is about to bootstrap */
    char etcd_version[VERSION_BYTES]; /* in etcd's container, even if it does not run; "" = unknown */
    int64_t free_bytes;               /* on the data volume, read by `shrink`; -1 = unknown */
    enum tri is_first_endpoint;       /* we are first in --endpoints; unknown = not checked yet, or not needed */
    char reader[READER_BYTES];        /* Our signature beside the set record that allows us to bootstrap; "" = none. */

    /* -- input of the probes (its now_ms is set at the time of the request) -- */
    struct health_facts health;
    int64_t published_at_ms; /* set by status_board_publish() */
    int64_t started_at_ms;

    /* -- plan and decisions -- */
    enum plan_state plan;
    char last_action[64]; /* "start-joining", "promote", "stay" ... */
    enum reason last_reason;
    char last_text[PUBLISHED_MESSAGE_BYTES];
    enum reason waiting_for; /* REASON_UNKNOWN = not waiting */
    int64_t waiting_since_ms;
    char waiting_text[PUBLISHED_TEXT_BYTES];

    struct learner_report learner; /* while our member is a learner */

    /* -- another member that is a learner, and so blocks the next join -- */
    struct {
        struct member_id id; /* 0 = none */
        bool is_started;
        int64_t since_ms; /* when we first saw it */
        char text[PUBLISHED_TEXT_BYTES];
    } other_learner;

    /* -- clients of our etcd: read on request, not by the loop (util/net_clients.h) -- */
    struct tcp_clients clients;

    /* -- leaving -- */
    bool is_stopping; /* SIGTERM was received */
    bool is_leaving;  /* a leave request is being evaluated */
    char leave_text[PUBLISHED_TEXT_BYTES];

    struct task_status tasks;
    struct published_schedule schedule;
    struct former_clusters former_clusters; /* in a split brain, the other cluster asks for them */

    struct { /* from the set record, as last read */
        enum restore_phase phase;
        bool is_in_progress; /* false once all members have joined, even if no command has verified the restore */
        bool bootstraps;     /* a member of this set is to bootstrap the restored cluster, which is not recorded yet */
        bool is_stopped;     /* this member has confirmed the stop of its etcd to a pending request */
        uint64_t min_revision; /* the next restore starts above it; 0 = none */
        size_t replaced_count;
        struct cluster_id replaced[FORGOTTEN_MAX];
    } restore;

    size_t warning_count;
    char warnings[PUBLISHED_WARNINGS_MAX][PUBLISHED_WARNING_BYTES];

    struct usher_counters counters;

    /* -- the cluster, from the last linearizable member list -- */
    int64_t list_read_at_ms;  /* -1 = never */
    int64_t asked_at_ms;      /* time of the last round; -1 = never, or before a member joined */
    uint64_t committed_index; /* that every healthy member had reached by the sidecar's last survey; 0 = unknown */
    size_t member_count;
    struct published_member members[MEMBERS_MAX]; /* last, because unused rows are neither initialized nor copied */
};

/* Sets all timestamps to "never", and everything else to unknown. */
void published_status_init(struct published_status *published);
/* Appends a warning. Long text is truncated, and warnings beyond PUBLISHED_WARNINGS_MAX are dropped. */
void published_status_add_warning(struct published_status *published, const struct message *warning);

/* Counts voters, learners and healthy voters. A voter whose health is unknown does not count as healthy. */
void published_status_count_members(const struct published_status *published, size_t *out_voters, size_t *out_learners,
                                    size_t *out_healthy_voters);

/* Holds the latest status, for one writer and any number of readers. The lock is held only for a copy. */
struct status_board;

USHER_MUST_CHECK bool status_board_new(struct status_board **out_board, struct usher_error *err);
void status_board_free(struct status_board *board); /* accepts NULL */
/* Publishes a copy of the status. Sets its published_at_ms to now, and health.last_iteration_at_ms if that is -1. */
void status_board_publish(struct status_board *board, const struct published_status *published);
/* Copies only the input of the probes, and returns the version of the latest status; 0 = none yet. */
uint64_t status_board_read_health(struct status_board *board, struct health_facts *out_health);
/* Copies the latest status, or an initialized empty one before the first publication, and returns its version. */
uint64_t status_board_read(struct status_board *board, struct published_status *out_published);

/* Asks the loop to read the set record in its next iteration. Any client may ask: only the record decides anything. */
void status_board_prompt(struct status_board *board);
/* True if that was asked since the last call. */
bool status_board_take_prompt(struct status_board *board);

/* -- rounds: polls of all members, made only while a client is viewing the status of the whole cluster -- */
/* Requests a round by making the descriptor below readable: at most once per ROUND_EVERY_MS, and once more after a
 * member was added, has started or was promoted. Other calls are no-ops. */
void status_board_request_round(struct status_board *board);
/* Returns an eventfd, which the thread that runs the rounds polls, and clears by reading. */
int status_board_round_fd(const struct status_board *board);
/* Stores the result of a round: a status that was read before it, with details added to its members. For ROUND_KEPT_MS,
 * reads merge those details into the latest status. */
void status_board_store_round(struct status_board *board, const struct published_status *round);

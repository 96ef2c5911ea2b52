/* A fake I/O interface for the sidecar and for init. It returns the responses that the test has set, and counts the
 * calls. Its clock is that of fake_clock.h plus `jumped_ms`, and its waits advance it. The member list is that of
 * `view`. */
#pragma once

#include "fake_clock.h"
#include "stubs/stub_world.h"
#include "usher/member/tasks/sidecar.h"

/* One job, whatever its kind. */
struct fake_job {
    /* -- what a poll returns after a start -- */
    const char *refused_command; /* a job of this kind does not start; NULL = none */
    enum job_state state;        /* initially JOB_RUNNING */
    const char *error;           /* the one-line form of a message, for JOB_FAILED */
    char result[4096];           /* JSON; "" = none */

    /* -- recorded calls -- */
    unsigned starts, stops, abandons;
    bool is_awaited;
    char command_line[4096]; /* of the last start */
    int64_t limit_ms;
};

struct fake_world {
    struct world world;
    struct destructive_api destructive; /* behind world.destructive */
    struct stub_members members;        /* behind world.etcd.ask */
    struct settings settings;           /* the data and plan directories are in the scratch directory */
    struct record_store store;
    int64_t jumped_ms;
    struct fake_job job;

    /* -- responses -- */
    struct cluster_view view;
    struct pod_facts own_pod, other_pod; /* other_pod: any pod that is requested by name */
    struct stateful_set_facts set;
    struct set_record record;
    bool record_is_unreadable, swap_fails, api_hangs, etcd_hangs; /* hangs = returns at the deadline, or after 3 s */
    bool others_are_silent;                /* status and metrics requests to other members time out */
    bool only_writes_hang;                 /* the set record can be read despite api_hangs */
    bool is_poked;                         /* a request is pending: interruptible calls return immediately */
    bool answers_status[MEMBERS_MAX];      /* by index in the view's list */
    bool shows_connected, metrics_unread;  /* the peer metrics of all voters */
    bool counts_bytes;                     /* the metrics include received_bytes */
    uint64_t received_bytes, bytes_a_read; /* the counter for any peer, and its increase at each read */
    uint64_t raft_index[MEMBERS_MAX];      /* committed and applied, by index */
    struct etcd_answer answer;             /* the response to every write */
    bool tells_list;                       /* the response to an add has the view's member list */
    bool has_own_list;                     /* the first member reports the view's list without a quorum */
    enum reach reach;                      /* for every URL; initially REACH_ACCEPTS */
    int64_t silence_ms;                    /* the longest allowed timeout of a probe; initially 1 s */

    /* -- recorded calls -- */
    unsigned own_pod_reads, other_pod_reads, set_reads, record_reads, record_swaps, polls, status_calls, metric_reads,
        removals, moves, promotions, adds, updates, reaches, nudges;
    unsigned events, verdicts, events_before_verdict;
    struct member_id removed, promoted;
    char written_to[URL_BYTES]; /* the endpoint of the last add, removal or update */
    bool last_event_is_warning;
    char last_event[64], last_event_text[1024], other_pod_name[NAME_BYTES];
    enum reason verdict;
    bool is_interruptible; /* the last value that was set */
};

/* Creates the data and plan directories in `folder` (see scratch.h), and a cluster of the members 1 to `voters` in the
 * pods etcd-0 and up. All are healthy and recorded, and the first is the local member. */
void fake_world_init(struct fake_world *fake, const char *folder, size_t voters);
/* Initializes a sidecar whose member is a voter with a quorum, and has finished starting. */
void fake_world_sidecar(struct fake_world *fake, struct sidecar *sidecar);
/* Runs one iteration of `task` on `sidecar->iteration`, and stores its report in `sidecar->report`. The task keeps its
 * state until the next fake_world_sidecar(). */
void fake_world_take(struct sidecar *sidecar, const struct sidecar_task *task);
/* Runs one iteration of the leave task for a request of the kind `how`. Returns true if the request was answered. */
bool fake_world_leave(struct sidecar *sidecar, enum leave_asked how);
/* Returns the task's state, for the tests of that task. The task's private header declares the fields. */
void *fake_world_memory(const struct sidecar_task *task);
/* Makes the job succeed with this snapshot as its result. */
void fake_job_returns(struct fake_job *job, const struct taken_snapshot *snapshot);

enum { FAKE_CLUSTER = 0xc1 };

/* A world of a test's own for a sidecar or an init: answers what the test wrote down, and counts who was asked. Its
 * clock stands still but for `jumped_ms` and fake_world_let_pass(). The list is that of `view`. */
#pragma once

#include "../stubs/stub_world.h"
#include "usher/sidecar/sidecar.h"

struct fake_world {
    struct world world;
    struct settings settings; /* data and plan directory lie in the scratch folder */
    struct record_store store;
    int64_t jumped_ms;

    /* -- what is answered -- */
    struct cluster_view view;
    struct pod_facts own_pod, other_pod; /* the second for any pod that is asked for by name */
    struct stateful_set_facts set;
    struct set_record record;
    bool record_is_unreadable, swap_fails, api_hangs, etcd_hangs; /* hangs = answers at the deadline, for 3 s at most */
    bool others_are_silent; /* statuses and gauges of anybody else take their whole deadline, and nobody answers */
    bool only_writes_hang;  /* of the record: it can be read though api_hangs */
    bool is_poked;          /* somebody asks for something: what gives way ends at once */
    bool answers_status[MEMBERS_MAX];      /* by index in the view's list */
    bool shows_connected, gauges_unread;   /* the gauges of all voters */
    bool counts_bytes;                     /* they tell received_bytes, too */
    uint64_t received_bytes, bytes_a_read; /* what they have received of anybody, and how much more at each read */
    uint64_t raft_index[MEMBERS_MAX];      /* committed and applied, by index */
    struct etcd_answer answer;             /* of every write */
    bool tells_list;                       /* the view's, with the answer to an add */
    bool has_own_list;                     /* the first member tells the view's list without a quorum */
    enum reach reach;                      /* of every URL; ACCEPTS at first */
    int64_t silence_ms;                    /* so much may a silent member cost at each question: a second at first */

    /* -- what was asked -- */
    unsigned own_pod_reads, other_pod_reads, set_reads, record_reads, record_swaps, looks, status_calls, gauge_reads,
        removals, moves, promotions, adds, updates, reaches, nudges;
    unsigned events, verdicts, events_before_verdict;
    struct member_id removed, promoted;
    char written_to[URL_BYTES]; /* the last add, removal or update */
    bool last_event_is_warning;
    char last_event[64], last_event_text[1024], other_pod_name[NAME_BYTES];
    enum reason verdict;
    bool is_interruptible; /* as was last told */
};

/* `folder`: of scratch.h; data and plan directory are made in it. A cluster of members 1 to `voters`, slots etcd-0 and
 * on, all healthy and recorded; we are the first. */
void fake_world_init(struct fake_world *fake, const char *folder, size_t voters);
/* The program's own clock goes on by so much. */
void fake_world_let_pass(int64_t ms);
/* A sidecar in it: a voter with a quorum whose start is long settled. */
void fake_world_sidecar(struct fake_world *fake, struct sidecar *sidecar);
/* One turn of one duty, by what `sidecar->turn` says; then sidecar->report has what it shows. It remembers until the
 * next fake_world_sidecar(). */
void fake_world_take(struct sidecar *sidecar, const struct sidecar_task *task);
/* One evaluation of the leave that somebody asks for in this way. True: it is answered. */
bool fake_world_leave(struct sidecar *sidecar, enum leave_asked how);
/* The duty's own struct, for its own tests; its private header names the fields. */
void *fake_world_memory(const struct sidecar_task *task);

enum { FAKE_CLUSTER = 0xc1 };

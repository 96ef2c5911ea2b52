/* One usher beside one etcd: what it holds between two turns. Only the loop's thread touches it. */
#ifndef USHER_JOIN_USHER_H
#define USHER_JOIN_USHER_H

#include "usher/core/join/join_decision.h"
#include "usher/disk/state_file.h"
#include "usher/io/record_store.h"
#include "usher/io/world.h"
#include "usher/join/connectivity_watch.h"
#include "usher/join/version_watch.h"
#include "usher/settings/settings.h"

/* Counters since the start, for metrics. */
struct usher_counters {
    uint64_t looks, look_failures, adds, removals, promotions, leader_moves, url_updates, archives, record_writes,
        waits;
    uint64_t leaves_done, leaves_stayed, leaves_failed; /* evaluations, by how they ended */
};

enum { LEARNER_TEXT_BYTES = 512, RESTORE_ADVICE_BYTES = 900, LEARNER_GONE_KEPT_MS = 30 * 1000 };

/* The learner of somebody else that takes the place in the list, and since when we see it there. */
struct learner_watch {
    struct member_id id; /* 0 = none */
    int64_t since_ms;
    bool is_started;
    int64_t asked_at_ms, gone_since_ms; /* nothing listens where it should be, each time that it was asked since; 0 =
                                           something does, or never asked */
};

struct usher {
    const struct settings *settings;
    const struct world *world;
    struct record_store record_store;

    /* -- last observation -- */
    struct cluster_view view;
    bool list_is_told; /* its list is what our own change left, as etcd answered it: the next observation begins with
                          that */
    struct set_record record, edited; /* as read; as it shall be written */
    int64_t record_read_at_ms;        /* -1 = it has to be read before it counts again */
    struct deadline start_by;         /* of this turn: data on disk starts, whoever has not answered by then (I10) */
    struct usher_file notes;          /* usher.json */
    enum usher_file_state notes_state;
    struct join_facts facts; /* points into the three above */
    struct permit_list file_permits;
    struct gauge_watch gauge;
    char place_detail[PATH_BYTES];
    struct usher_error wal_problem, record_problem, notes_problem;

    /* -- since when -- */
    enum reason waiting_for; /* reason of the current wait; UNKNOWN = not waiting */
    int64_t waiting_since_ms, last_wait_line_ms;
    bool is_held;                   /* the last decision waits, refuses or holds etcd back: nothing is urgent */
    enum reason facts_saved_for;    /* the decision that facts.json in the plan directory shows */
    enum reason last_said;          /* the last decision that was logged; UNKNOWN after a wait */
    bool last_said_had_permit;      /* that message named a permit that would help */
    int64_t record_unread_since_ms; /* -1 = it was read, or never tried */
    int64_t looking_since_ms;       /* the state that J3 and J14 look at; -1 = none */
    int64_t our_removal_at_ms;      /* our last REMOVE of an entry of ours; -1 = none */
    int64_t ways_asked_since_ms; /* the ways of the peer URLs, in an unbroken row of looks; -1 = not asked last time */
    int64_t trial_since_ms;      /* since when the launcher's word is waited for; -1 = it is not */
    bool has_launcher;           /* our pod's etcd stands behind it, by the API */
    char etcd_words[768];        /* why this etcd cannot start */
    char restore_words[RESTORE_WORDS_BYTES]; /* of the snapshot to found from: how far it is, or what is wrong; "" =
                                                nothing to say */
    char advice[RESTORE_ADVICE_BYTES];       /* restore_advice.c */
    int64_t advice_again_at_ms;
    struct learner_watch other_learner;
    struct version_watch versions;
    size_t learners_refused; /* how many the list had when etcd last refused our ADD for that; 0 = it did not */
    int64_t learners_refused_at_ms;
    bool is_unhealthy; /* etcd refused our last ADD because a voter is away */
    char away[768];    /* who it is, as last asked; "" = not asked yet */
    int64_t away_at_ms;
    unsigned attempts; /* refusals of etcd in a row, for the back-off */

    /* -- this run -- */
    bool has_seen_other_site;  /* the member list has had a voter of another StatefulSet */
    enum tri stands_first;     /* our volume is empty and nobody answers: does nobody stand before us in --endpoints?
                                  Another founder may ask */
    char reader[READER_BYTES]; /* how we signed beside the set record, by which we may found; "" = we did not */
    struct member_id added;    /* by this very process: what SIGTERM may take back */
    bool is_awaited; /* it was added as the second voter: no quorum answers until its etcd runs, and clients wait for
                        that */
    bool has_plan;
    char question[PERMIT_NAME_BYTES + 32]; /* identifies what question.json holds (question.h); "" = unknown */
    struct usher_counters counters;
    char message[2048]; /* of the last decision, for people */
};

/* `usher` comes zeroed, from calloc: most of its 300 KiB is never written, and costs no memory then. Borrowed:
 * settings, world, store. */
void usher_init(struct usher *usher, const struct settings *settings, const struct world *world,
                const struct record_store *store_or_null);

/* An event on our pod, where there is an API; best effort. `reason` is CamelCase. */
void usher_event(const struct usher *usher, bool is_warning, const char *reason, const char *message);
/* What people have to know of: in the log, and as an event. */
void usher_warn(const struct usher *usher, enum reason reason, const char *event, const char *text);

/* After a look: who else is a learner. `ours` is not counted. */
void usher_watch_learner(struct usher *usher, struct member_id ours);
/* For how long nothing has listened where that learner should be, by what whom_is_gone() asked in an unbroken row; 0 =
 * something does, or nobody asked of late. */
int64_t usher_learner_gone_ms(const struct usher *usher);
/* That learner for people: its ID, its slot in our set record or its name, its URL, what it is up to, and for how long.
 * "" = none. */
void usher_describe_learner(const struct usher *usher, char *out, size_t out_bytes);

/* Its slot in our set record, else its name. */
const char *usher_name_of(const struct usher *usher, const struct member *member);

/* The address to send a directed call for `id` to: where it answered last, else its first client URL; NULL when neither
 * is known. */
const char *usher_address_of(const struct usher *usher, struct member_id id);
/* Any serving voter other than `except`, the leader first; NULL when none answered. */
const char *usher_some_voter(const struct usher *usher, struct member_id except);

#endif

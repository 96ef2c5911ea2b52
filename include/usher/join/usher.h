/* The state that one agent keeps between iterations. Only the loop's thread accesses it. */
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
    uint64_t looks, poll_failures, adds, removals, promotions, leader_moves, url_updates, archives, record_writes,
        waits;
    uint64_t leaves_done, leaves_stayed, leaves_failed; /* leave evaluations, by outcome */
};

enum { LEARNER_TEXT_BYTES = 512, RESTORE_ADVICE_BYTES = 900 };

/* Another pod's learner, which counts against etcd's learner limit, and when it was first seen. */
struct learner_watch {
    struct member_id id; /* 0 = none */
    int64_t since_ms;
    bool is_started;
    /* Times of the last probe of its peer URLs, and since when every probe has found no listener; 0 = something
     * listens, or never probed. */
    int64_t asked_at_ms, gone_since_ms;
};

struct usher {
    const struct settings *settings;
    const struct world *world;
    struct record_store record_store;

    /* -- last observation -- */
    struct cluster_view view;
    /* The view's list is etcd's response to our own change; the next observation uses it instead of polling. */
    bool list_is_from_own_change;
    struct set_record record, edited; /* as read; as it will be written */
    int64_t record_read_at_ms;        /* -1 = stale: read it again before use */
    /* in this iteration, existing data starts by then, without waiting for responses (I10) */
    struct deadline start_by;
    struct state_file state_file; /* usher.json */
    enum state_file_result state_file_status;
    struct join_facts facts; /* points into the view, the record and the member state above */

    struct connectivity_watch gauge;
    char place_detail[PATH_BYTES];
    struct usher_error wal_problem, record_problem, state_file_problem;

    /* -- timers and the current wait -- */
    enum reason waiting_for; /* reason of the current wait; UNKNOWN = not waiting */
    int64_t waiting_since_ms, last_wait_line_ms;
    bool is_held;                   /* the last decision waits, refuses or holds etcd: nothing is urgent */
    enum reason facts_saved_for;    /* the decision that facts.json in the plan directory shows */
    enum reason last_logged;        /* the last decision that was logged; UNKNOWN after a wait */
    bool last_logged_had_permit;    /* that message named a permit that would help */
    int64_t record_unread_since_ms; /* -1 = the last read succeeded, or none was tried */
    int64_t observing_since_ms;     /* start of the state that J3 and J14 time; -1 = none */
    int64_t our_removal_at_ms;      /* our last REMOVE of our own entry; -1 = none */
    int64_t probing_since_ms; /* start of consecutive polls that probed the peer URLs; -1 = the last one did not */
    int64_t trial_since_ms;   /* start of the wait for the launcher's trial result; -1 = not waiting */
    bool has_launcher;        /* the pod's spec starts etcd through the launcher */
    char etcd_error[768];     /* why the local etcd cannot start */
    char restore_status[RESTORE_STATUS_BYTES]; /* progress or error of the snapshot to bootstrap from; "" = none */
    char advice[RESTORE_ADVICE_BYTES];         /* restore_advice.c */
    int64_t advice_again_at_ms;
    struct learner_watch other_learner;
    struct version_watch versions;
    /* number of learners when etcd last refused our ADD for its learner limit; 0 = it did not */
    size_t learners_refused;
    int64_t learners_refused_at_ms;
    bool is_unhealthy;   /* etcd refused our last ADD because a voter is unavailable */
    struct message away; /* describes the unavailable voters; "" = not checked yet */
    int64_t unavailable_checked_at_ms;
    unsigned attempts; /* consecutive refusals by etcd, for the backoff */

    /* -- this run -- */
    bool has_seen_other_site; /* the member list has had a voter of another StatefulSet */
    /* With an empty volume and no responding member: are we first in --endpoints? Reported to other bootstrap
     * candidates. */
    enum tri stands_first;
    char reader[READER_BYTES]; /* our ID among the set record's readers, needed to bootstrap; "" = not registered */
    struct member_id added;    /* the member that this process added, which SIGTERM may remove again */
    /* It was added as the second voter: the cluster has no quorum, and clients wait, until its etcd runs. */
    bool is_awaited;

    char question[PERMIT_NAME_BYTES + 32]; /* identifies what question.json holds (question.h); "" = unknown */
    struct usher_counters counters;
    struct message message; /* of the last decision */
};

/* Initializes `usher`, which must come zeroed from calloc: most of its 300 KiB is never written, and so uses no memory.
 * Borrows settings, world and store. */
void usher_init(struct usher *usher, const struct settings *settings, const struct world *world,
                const struct record_store *store_or_null);

/* Records an event on our pod, if there is an API; best effort. `reason` is CamelCase. */
void usher_event(const struct usher *usher, bool is_warning, const char *reason, const char *message);
/* Logs a warning, and records it as an event. */
void usher_warn(const struct usher *usher, enum reason reason, const char *event, const char *text);

/* Updates other_learner after a poll. `ours` is ignored. */
void usher_watch_learner(struct usher *usher, struct member_id ours);
/* Returns that learner if its peer URLs have refused connections, or not resolved, for two minutes. Otherwise returns
 * 0, because copying a large database also takes long. Probes every 10 s. */
struct member_id usher_probe_learner(struct usher *usher);
/* Returns for how long the consecutive probes of usher_probe_learner() have found no listener at that learner's
 * peer URLs; 0 if something listens, or there was no recent probe. */
int64_t usher_learner_gone_ms(const struct usher *usher);
/* Describes that learner: its ID, its slot or name, its URL, its state and for how long it has been seen. "" if there
 * is none. */
void usher_describe_learner(const struct usher *usher, char *out, size_t out_bytes);

/* Returns the member's slot in our set record, else its name. */
const char *usher_name_of(const struct usher *usher, const struct member *member);

/* Returns the address of member `id`: where it last responded, else its first client URL, else NULL. */
const char *usher_address_of(const struct usher *usher, struct member_id id);
/* Returns the address of a serving voter other than `except`, preferably the leader; NULL if none responded. */
const char *usher_some_voter(const struct usher *usher, struct member_id except);

#endif

/* The state that one agent keeps between iterations. Only the loop's thread accesses it. */
#pragma once

#include "usher/core/join/join_decision.h"
#include "usher/disk/state_file.h"
#include "usher/io/record_store.h"
#include "usher/io/world.h"
#include "usher/join/apply_history.h"
#include "usher/join/join_progress.h"
#include "usher/join/observe_state.h"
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
    /* The last probe of its peer URLs, and since when none has found a listener; 0 = one listens, or never probed. */
    int64_t asked_at_ms, gone_since_ms;
};

struct usher {
    /* -- set by usher_init() -- */
    const struct settings *settings;
    const struct world *world;
    struct record_store record_store;

    /* -- shared by the join, the sidecar and the admin commands: the last observation, and the counters -- */
    struct cluster_view view;
    struct set_record record, edited; /* as read; as it will be written */
    struct state_file state_file;     /* usher.json; edit it, then call apply_state() */
    enum state_file_result state_file_status;
    struct join_facts facts; /* points into the view and the record */
    struct usher_counters counters;

    /* -- written by one module each (tests/lint/owners.py) -- */
    struct observe_state observed;
    struct apply_history applied;
    struct join_progress progress;
    struct learner_watch other_learner; /* usher.c */
    struct {
        char text[RESTORE_ADVICE_BYTES];
        int64_t again_at_ms;
    } advice;                              /* restore_advice.c */
    char question[PERMIT_NAME_BYTES + 32]; /* question.c: identifies what question.json holds; "" = unknown */
    bool has_seen_other_site;              /* the sidecar: the member list has had a voter of another StatefulSet */
};

/* Initializes `usher`, which must come zeroed from calloc: most of its 300 KiB is never written, and so uses no memory.
 * Borrows settings, world and store. */
void usher_init(struct usher *usher, const struct settings *settings, const struct world *world,
                const struct record_store *store_or_null);

/* Records an event on our pod, if there is an API; best effort. `reason` is CamelCase. */
void usher_event(const struct usher *usher, bool is_warning, const char *reason, const struct message *message);
/* The same for a message that has only a headline. */
void usher_event_text(const struct usher *usher, bool is_warning, const char *reason, const char *headline);
/* Logs a warning, and records it as an event. */
void usher_warn(const struct usher *usher, enum reason reason, const char *event, const struct message *message);

/* Updates other_learner after a poll. `ours` is ignored. */
void usher_watch_learner(struct usher *usher, struct member_id ours);
/* Returns that learner if its peer URLs have refused connections, or not resolved, for two minutes. Otherwise returns
 * 0, because copying a large database also takes long. Probes every 10 s. */
struct member_id usher_probe_learner(struct usher *usher);
/* Returns for how long the consecutive probes of usher_probe_learner() have found no listener at that learner's
 * peer URLs; 0 if something listens, or there was no recent probe. */
int64_t usher_learner_gone_ms(const struct usher *usher);
/* Describes that learner: its ID, slot or name, URL and state, and how long it has been seen; "" if there is none. */
void usher_describe_learner(const struct usher *usher, char *out, size_t out_bytes);

/* Returns the member's slot in our set record, else its name. */
const char *usher_name_of(const struct usher *usher, const struct member *member);

/* Returns the address of member `id`: where it last responded, else its first client URL, else NULL. */
const char *usher_address_of(const struct usher *usher, struct member_id id);
/* Returns the address of a serving voter other than `except`, preferably the leader; NULL if none responded. */
const char *usher_some_voter(const struct usher *usher, struct member_id except);

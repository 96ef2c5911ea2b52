/* The state that one agent keeps between iterations. Only the loop's thread accesses it. */
#pragma once

#include "usher/cluster/bootstrap_facts.h"
#include "usher/cluster/own_status.h"
#include "usher/cluster/peer_dials.h"
#include "usher/cluster/taken_snapshot.h"
#include "usher/io/record_store.h"
#include "usher/io/world.h"
#include "usher/member/join/rules/join_decision.h"
#include "usher/member/restore/rules/advice_decision.h"
#include "usher/member/restore/rules/restore_join.h"
#include "usher/member/tasks/rules/peer_connectivity.h"
#include "usher/settings/settings.h"
#include "usher/util/error.h"
#include "usher/volume/state_file.h"

enum { LEARNER_TEXT_BYTES = 512, RESTORE_ADVICE_BYTES = 900, RESTORE_STATUS_BYTES = 1536 };

/* Another pod's learner, which counts against etcd's learner limit, and when it was first seen. */
struct learner_watch {
    struct member_id id; /* 0 = none */
    int64_t since_ms;
    bool is_started;
    /* The last probe of its peer URLs, and since when none has found a listener; 0 = one listens, or never probed. */
    int64_t asked_at_ms, gone_since_ms;
};

/* One member of the last list. An unresponsive member is assumed to run the version that it last reported. */
struct reported_version {
    struct member_id member;
    char version[VERSION_BYTES]; /* "" = never reported */
    bool was_asked;              /* it has reported, or was queried directly, outside a poll */
    char answers_at[URL_BYTES];  /* where it responded to that query; "" = it did not */
    int64_t at_ms;               /* when it last reported, or was queried */
};

/* The etcd version that each member last reported, across polls. */
struct version_watch {
    bool was_warned; /* the warning that the local version is unknown was logged */
    struct cluster_id cluster;
    char downgrade_to[VERSION_BYTES]; /* last reported downgrade target (3.6 and later); "" = none */
    size_t count;
    struct reported_version reported[MEMBERS_MAX];
};

/* The trial of one restore request (observe_restore_trial.c). */
struct trial_watch {
    char id[NONCE_BYTES]; /* of the request */
    struct restore_trial result;
    unsigned failed_checks;
    char problem[RESTORE_STATUS_BYTES]; /* with RESTORE_TRIAL_FAILED */
};

/* The job that downloads the snapshot of --restore-from (observe_fetch.c). */
struct fetch_watch {
    int64_t began_at_ms;
    int64_t again_at_ms;                /* of the next attempt, after a failure */
    char problem[RESTORE_STATUS_BYTES]; /* of that failure */
    char remedy[RESTORE_STATUS_BYTES];  /* its own next step; "" = it has none, or the snapshot has arrived since */
};

/* What observe*.c keeps besides the facts. */
struct observe_state {
    /* The view's list is etcd's response to our own change; the next observation uses it instead of polling. */
    bool list_is_from_own_change;
    /* In this iteration, existing data starts by then, without waiting for responses (I10). */
    struct deadline start_by;
    int64_t record_read_at_ms;      /* -1 = stale: read it again before use */
    int64_t record_unread_since_ms; /* -1 = the last read succeeded, or none was tried */
    struct usher_error wal_problem, record_problem, state_file_problem;
    char data_dir_detail[PATH_BYTES];
    bool set_is_cached;   /* facts.set is kept along with the cached record */
    enum tri has_archive; /* as of the last observe_disk() */
    struct connectivity_watch connectivity;
    struct version_watch versions;

    /* -- before a member add -- */
    int64_t probing_since_ms; /* start of consecutive polls that probed the peer URLs; -1 = the last one did not */
    int64_t trial_since_ms;   /* start of the wait for the launcher's trial result; -1 = not waiting */
    bool has_launcher;        /* the pod's spec starts etcd through the launcher */
    char etcd_error[768];     /* why the local etcd cannot start */

    struct restore_join_wait join_wait; /* while this site waits for the cluster of another */

    /* -- before a bootstrap -- */
    enum tri is_first_endpoint;                /* we are first in --endpoints; reported to the other candidates */
    char reader[READER_BYTES];                 /* our ID among the set record's readers; "" = not registered */
    char restore_status[RESTORE_STATUS_BYTES]; /* progress or error of the snapshot to bootstrap from; "" = none */
    struct trial_watch restore_trial;
    struct fetch_watch fetch;
};

/* The results of this process's membership changes (apply.c). */
struct apply_history {
    struct member_id added; /* the member that this process added, which SIGTERM may remove again */
    /* It was added as the second voter: the cluster has no quorum, and clients wait, until its etcd runs. */
    bool is_awaited;
    int64_t our_removal_at_ms; /* our last REMOVE of our own entry; -1 = none */
    unsigned attempts;         /* consecutive refusals by etcd, for the backoff */
    /* The number of learners when etcd last refused our ADD for its learner limit; 0 = it did not. */
    size_t learners_refused;
    int64_t learners_refused_at_ms;
    bool is_unhealthy;          /* etcd refused our last ADD because a voter is unavailable */
    struct message unavailable; /* describes the unavailable voters; empty = not checked yet */
    int64_t unavailable_checked_at_ms;
};

/* The join loop's last decision and current wait (join_loop.c). */
struct join_progress {
    struct message message;  /* of the last decision */
    bool is_held;            /* the last decision waits, refuses or holds etcd: nothing is urgent */
    enum reason waiting_for; /* reason of the current wait; UNKNOWN = not waiting */
    int64_t waiting_since_ms, last_wait_line_ms;
    int64_t observing_since_ms;  /* start of the state that J3 and J14 time; -1 = none */
    int64_t url_stale_since_ms;  /* since when a start has waited to update our peer URLs; -1 = it has not */
    struct voter_links links;    /* the other voters' earlier report during that wait */
    enum reason facts_saved_for; /* the decision that facts.json in the plan directory shows */
    enum reason last_logged;     /* the last decision that was logged; UNKNOWN after a wait */
    bool last_logged_had_permit; /* that message named a permit that would help */
};

/* Shortens the deadlines of calls while an optional task runs (agent/sidecar/optional_task.h). Zeroed = no limit. */
struct call_limit {
    struct deadline (*grant)(void *self, int64_t wanted_ms); /* usher_deadline() */
    void (*prepare)(void *self, int64_t limit_ms);           /* usher_prepare_call() */
    void *self;
};

struct usher {
    /* -- set by usher_init() -- */
    const struct settings *settings;
    const struct world *world;
    struct record_store record_store;

    /* -- the last observation: join/observe*.c fill it, and join/apply*.c update it with what they have written.
     * An admin command has an instance of its own, and may adjust it. Any module may increment a counter. -- */
    struct cluster_view view;
    struct set_record record, edited; /* as read; as it will be written */
    struct state_file state_file;     /* usher.json */
    enum state_file_result state_file_status;
    struct join_facts facts; /* points into the view and the record */
    struct usher_counters counters;

    /* -- written by one module each (tests/lint/owners.py) -- */
    struct observe_state observed;
    struct apply_history applied;
    struct join_progress progress;
    struct call_limit call_limit;
    struct learner_watch other_learner; /* usher.c */
    struct {
        char text[RESTORE_ADVICE_BYTES];
        int64_t again_at_ms;
        int64_t list_at_ms; /* when the backup location is next listed */
        bool outage_lasts;  /* see restore_advice_outage_lasts() */
        struct report_wait wait;
        struct taken_snapshot listed; /* the newest snapshot that a listing of the backup location found */
    } advice;                         /* restore_advice.c */
    struct {
        char id[NONCE_BYTES]; /* of the pending request */
        size_t stopped;       /* members that had confirmed their stop at `since_ms` */
        int64_t since_ms;
    } restore_wait;                        /* restore_deadline.c */
    char question[PERMIT_NAME_BYTES + 32]; /* question.c: identifies what question.json holds; "" = unknown */
    bool is_sidecar;                       /* the sidecar: this process is one, and not `init` or a command */
    bool has_seen_other_site;              /* the sidecar: the member list has had a voter of another StatefulSet */
};

/* Initializes `usher`, which must come zeroed from calloc: most of its 300 KiB is never written, and so uses no memory.
 * Borrows settings, world and store. */
void usher_init(struct usher *usher, const struct settings *settings, const struct world *world,
                const struct record_store *store_or_null);

/* Returns the deadline for a call that is about to be made, and should get `wanted_ms`. An optional task may get less,
 * and must take all its deadlines from here. Call it once for each call. It may publish the status,
 * so struct usher must be consistent. */
struct deadline usher_deadline(const struct usher *usher, int64_t wanted_ms);
/* Announces a call that has a limit of its own, and must not be cut short. */
void usher_prepare_call(const struct usher *usher, int64_t limit_ms);

/* Records an event on our pod, if there is an API; best effort. `reason` is CamelCase. */
void usher_event(const struct usher *usher, bool is_warning, const char *reason, const struct message *message);
/* The same for a message that has only a headline. */
void usher_event_text(const struct usher *usher, bool is_warning, const char *reason, const char *headline);
/* Logs a warning, and records it as an event. */
void usher_warn(const struct usher *usher, enum reason reason, const char *event, const struct message *message);

/* The removal of a member by another agent than its own. */
struct other_removal {
    struct member_id id;
    enum reason reason;
    const char *name, *why, *event; /* `why` follows "member X was removed: " */
};
/* Counts it and warns of it if etcd's answer confirms it, and then returns true. Otherwise logs that answer. */
bool usher_report_removal(struct usher *usher, const struct other_removal *removal, const struct etcd_answer *answer);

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

/* Asks the local etcd for its quota, in bytes; 0 = unknown. */
int64_t usher_read_quota(const struct usher *usher);

/* Returns the member's slot in our set record, else its name. */
const char *usher_name_of(const struct usher *usher, const struct member *member);

/* Returns the address of member `id`: where it last responded, else its first client URL, else NULL. */
const char *usher_address_of(const struct usher *usher, struct member_id id);
/* Returns the address of a serving voter other than `except`, preferably the leader; NULL if none responded. */
const char *usher_some_voter(const struct usher *usher, struct member_id except);

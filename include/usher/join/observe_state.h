/* What agent/join/observe*.c keeps besides the facts. Other modules only read it. */
#pragma once

#include "usher/core/join/bootstrap_facts.h"
#include "usher/join/connectivity_watch.h"
#include "usher/settings/settings.h"
#include "usher/util/error.h"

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

struct observe_state {
    /* The view's list is etcd's response to our own change; the next observation uses it instead of polling. */
    bool list_is_from_own_change;
    /* In this iteration, existing data starts by then, without waiting for responses (I10). */
    struct deadline start_by;
    int64_t record_read_at_ms;      /* -1 = stale: read it again before use */
    int64_t record_unread_since_ms; /* -1 = the last read succeeded, or none was tried */
    struct usher_error wal_problem, record_problem, state_file_problem;
    char data_dir_detail[PATH_BYTES];
    struct connectivity_watch connectivity;
    struct version_watch versions;

    /* -- before a member add -- */
    int64_t probing_since_ms; /* start of consecutive polls that probed the peer URLs; -1 = the last one did not */
    int64_t trial_since_ms;   /* start of the wait for the launcher's trial result; -1 = not waiting */
    bool has_launcher;        /* the pod's spec starts etcd through the launcher */
    char etcd_error[768];     /* why the local etcd cannot start */

    /* -- before a bootstrap -- */
    enum tri is_first_endpoint;                /* we are first in --endpoints; reported to the other candidates */
    char reader[READER_BYTES];                 /* our ID among the set record's readers; "" = not registered */
    char restore_status[RESTORE_STATUS_BYTES]; /* progress or error of the snapshot to bootstrap from; "" = none */
};

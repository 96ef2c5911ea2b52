/* What the duties have to show on pages, probes and metrics: each fills its own lines, after every turn. */
#ifndef USHER_SIDECAR_REPORT_H
#define USHER_SIDECAR_REPORT_H

#include "usher/core/cluster/alarms.h"
#include "usher/core/cluster/archive_usage.h"
#include "usher/core/cluster/last_data.h"
#include "usher/core/cluster/other_cluster.h"
#include "usher/core/cluster/pod_end.h"
#include "usher/core/cluster/taken_snapshot.h"
#include "usher/core/sidecar/promote_decision.h"

struct snapshots_report {
    const struct taken_snapshot *last; /* the newest good one that is known; NULL or zeroed = none */
    bool is_taking;                    /* our own sidecar does, now */
    bool is_late;                      /* the last one is older than twice the schedule */
    uint64_t taken_count, failed_count;
    int64_t failed_at_ms; /* our last failure, */
    const char *failure;  /* until one goes well; "" or NULL = there is none */
};

struct report {
    /* -- promote.c -- */
    struct promote_decision promote; /* the last one */
    int64_t learner_since_ms;        /* -1 = our member is none */
    bool is_reached; /* the others reach our member at its peer URL, as was shown since its etcd's start */

    /* -- peers.c -- */
    bool peers_are_not_created;
    int64_t peers_asked_at_ms; /* -1 = never */

    /* -- urls.c -- */
    enum reason urls_lead_nowhere; /* our new peer URLs: a typo, say; UNKNOWN = they do not */
    bool has_moved;                /* no quorum, and the others look for us where we no longer are */

    /* -- clusters.c -- */
    bool may_found_again; /* --bootstrap=once: nothing but its volume keeps our member from a second founding */

    /* -- split_brain.c -- */
    struct other_cluster other_cluster;
    const char *other_cluster_warning; /* "" or NULL = none */

    struct archive_usage archives; /* archives.c */

    /* -- alarms.c and inherited_alarms.c -- */
    struct alarm_list alarms;
    const char *no_space_alarm, *corrupt_alarm; /* a warning while one is active, else "" or NULL */
    bool may_have_inherited_alarms;             /* our member bootstrapped the cluster, and must not report ready yet */

    /* -- auth.c -- */
    enum tri auth_is_enabled; /* checked only with --user */
    const char *auth_warning; /* "" or NULL = none */

    /* -- certificates.c -- */
    int64_t certificate_until_s;  /* when the first one ends, of those that were seen; since 1970, 0 = none was */
    const char *certificate_ends; /* a sentence when it is time to renew one, else "" or NULL */

    struct snapshots_report snapshots; /* snapshot.c */
    const struct last_data *last_data; /* last_data.c; NULL or zeroed = there is a quorum, or was a moment ago */

    /* -- defrag_schedule.c and quota.c: a sentence while it is so, else "" or NULL -- */
    const char *database_is_full; /* why its alarm stays; by the leader's sidecar alone, and with --shrink-at */
    const char *quota_is_near;    /* our own member's */

    const char *restore_advice; /* restore.c: during an outage, the best source and its command; else "" or NULL */

    /* -- leave.c -- */
    enum reason leave;  /* the last decision about a leave */
    struct pod_end end; /* our pod's */
};

#endif

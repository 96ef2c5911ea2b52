/* What the sidecar's tasks expose in status pages, probes and metrics. Each fills its fields after every iteration. */
#pragma once

#include "usher/core/cluster/agent_report.h"
#include "usher/core/cluster/alarms.h"
#include "usher/core/cluster/other_cluster.h"
#include "usher/core/cluster/taken_snapshot.h"
#include "usher/core/sidecar/promote_decision.h"
#include "usher/util/message.h"

struct snapshots_report {
    const struct taken_snapshot *last; /* the newest known successful snapshot; NULL or zeroed = none */
    bool is_taking;                    /* this sidecar is taking a snapshot */
    bool is_late;                      /* the last snapshot is older than twice the interval */
    int64_t failed_at_ms;              /* time of our last failure */
    const struct message *failure;     /* its message, until a snapshot succeeds; empty or NULL = none */
};

struct report {
    /* -- promote.c -- */
    struct promote_decision promote; /* the last decision */
    int64_t learner_since_ms;        /* -1 = our member is not a learner */
    bool is_reached;                 /* since our etcd started, the voters were shown to reach its peer URL */

    /* -- peers.c -- */
    bool peers_are_not_created;
    int64_t peers_asked_at_ms; /* -1 = never */

    /* -- urls.c -- */
    enum reason peer_url_problem; /* why our new peer URLs are unusable (a typo, for example); UNKNOWN = no problem */
    bool has_moved;               /* there is no quorum, and the other members still use our former peer URLs */

    /* -- clusters.c -- */
    bool may_bootstrap_again; /* --bootstrap=once: only its volume prevents our member from bootstrapping again */

    /* -- split_brain.c -- */
    struct other_cluster other_cluster;
    const struct message *other_cluster_warning; /* empty or NULL = none */

    struct archive_usage archives; /* archives.c */
    enum tri volume_is_writable;   /* volume.c */

    /* -- disk.c -- */
    struct disk_report disk;
    const struct message *disk_warning;     /* empty or NULL = none */
    const struct member_disks *other_disks; /* as their agents report them; NULL = none */

    /* -- alarms.c and inherited_alarms.c -- */
    struct alarm_list alarms;
    const struct message *no_space_alarm, *corrupt_alarm; /* a warning while one is active, else empty or NULL */
    bool may_have_inherited_alarms; /* our member bootstrapped the cluster, and must not report ready yet */

    /* -- auth.c -- */
    enum tri auth_is_enabled;           /* checked only with --user */
    const struct message *auth_warning; /* empty or NULL = none */

    /* -- certificates.c -- */
    int64_t certificate_until_s;               /* earliest known expiry, in Unix seconds; 0 = unknown */
    const struct message *certificate_warning; /* a warning once a certificate is due for renewal, else empty or NULL */
    const struct message *peer_certificate_warning; /* etcd distrusts its own peer certificate; else empty or NULL */

    struct snapshots_report snapshots; /* snapshot.c */
    const struct last_data *last_data; /* last_data.c; NULL or zeroed unless the quorum has been lost for a while */

    /* -- defrag_schedule.c and alarms.c: a warning while the condition lasts, else empty or NULL -- */
    const struct message *database_is_full; /* why NOSPACE stays active; only on the leader, with --shrink-at */
    const struct message *quota_is_near;    /* for the local member */

    const char *restore_advice; /* restore.c: during an outage, the best source and its command; else "" or NULL */

    /* -- leave.c -- */
    enum reason leave;          /* reason of the last leave decision */
    struct pod_termination end; /* our pod's termination */
};

/* What the sidecar's tasks expose in status pages, probes and metrics. Each fills its fields after every iteration. */
#pragma once

#include "usher/cluster/own_status.h"
#include "usher/member/tasks/rules/promote_decision.h"
#include "usher/util/message.h"

enum { MEMBERS_SURVEY_EVERY_MS = 30 * 1000 };
/* The longest that `has_work_before_exit` delays the sidecar's exit, after both its stop signal and the closing of
 * etcd's client port. */
enum { FINISH_LIMIT_MS = 20 * 1000 };

struct report {
    struct task_status status; /* published as it is; sidecar/publish.c evaluates the other fields */

    /* -- promote.c -- */
    struct promote_decision promote; /* the last decision */
    bool is_reached;                 /* since our etcd started, the voters were shown to reach its peer URL */

    /* -- peers.c -- */
    bool peers_are_not_created;
    int64_t peers_asked_at_ms; /* -1 = never */

    /* -- urls.c -- */
    enum reason peer_url_problem; /* why our new peer URLs are unusable (a typo, for example); UNKNOWN = no problem */
    bool has_moved;               /* there is no quorum, and the other members still use our former peer URLs */

    /* -- split_brain_task.c -- */
    const struct survey *survey; /* the last periodic one (member/survey.h), whose addresses are stale; NULL = none */
    int64_t survey_at_ms;

    /* -- clusters.c -- */
    bool may_bootstrap_again; /* --bootstrap=once: only its volume prevents our member from bootstrapping again */

    bool may_have_inherited_alarms;  /* inherited_alarms_task.c: our member bootstrapped, and must not be ready yet */
    struct disk_report learner_disk; /* promote.c: DISK_SLOW if that delays our promotion, else zeroed */
    const struct member_disks *other_disks; /* disk_task.c: as their agents report them; NULL = none */
    const struct member_nodes *other_nodes; /* nodes_task.c: likewise */
    enum reason leave;                      /* leave.c: reason of the last leave decision */

    bool has_work_before_exit; /* shipping_task.c: changes on the volume may not be uploaded yet */

    /* -- warnings, borrowed from the tasks: each is empty or NULL unless its condition holds -- */
    const struct message *other_cluster_warning, *disk_warning, *auth_warning, *users_warning, *proxy_warning;
    const struct message *no_space_alarm, *corrupt_alarm;
    const struct message *volume_warnings[VOLUMES];
    const struct message *scale_down_warning;       /* there is no quorum, because voters' pods were scaled down */
    const struct message *database_is_full;         /* why NOSPACE stays active; only on the leader, with --shrink-at */
    const struct message *quota_is_near;            /* for the local member */
    const struct message *certificate_warning;      /* a certificate is due for renewal */
    const struct message *peer_certificate_warning; /* etcd distrusts its own peer certificate */
    const struct message *peer_url_warning;         /* the member list keeps our former peer URLs */
    const struct message *damage_warning;           /* our etcd is down, and its data was found damaged */
    const struct message *snapshot_failure;         /* our last failure, until a snapshot succeeds */
    const struct message *shipping_warning;         /* the continuous backup fails, or is behind */
    const struct message *retention_warning;        /* expired backups remain after our last snapshot */
    const struct message *location_loss_warning;    /* the backup location lacks files that were saved */
    const struct message *location_writer_warning;  /* another cluster writes to it */
    const char *restore_advice;                     /* during an outage, the best source and its command */
};

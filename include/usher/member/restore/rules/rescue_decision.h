/* Decides, for `etcd-usher rescue` after a permanent loss of quorum, which volume has the newest data and whether a
 * cluster may be restored from it. Pure. Applied entries were committed, and committed entries are the same everywhere,
 * so the volume with the highest applied index has all that the others have. An unreported volume may have more. */
#pragma once

#include "usher/admin/rules/admin_decision.h"
#include "usher/cluster/agent_report.h"
#include "usher/cluster/set_record.h"
#include "usher/cluster/version.h"

/* What decides whether a member can follow a restore, or bootstrap it. Zeroed = nothing is reported. */
struct member_abilities {
    bool tries_restores; /* its agent has the capability restore-trial */
    bool has_free_bytes;
    int64_t free_bytes;
    enum tri is_writable; /* the agent's last attempt to write to the volume succeeded */
    struct etcd_version etcd_version;
};

enum { JOIN_PROBLEM_BYTES = 512 };

/* What an agent reports about its volume. */
struct volume_report {
    char url[URL_BYTES]; /* the client URL on whose host the agent was queried */
    struct cluster_id cluster;
    struct member_id member; /* the owner of the data; 0 = none, or no response */
    char slot[NAME_BYTES];
    bool is_empty;         /* the member never had any data on it */
    bool has_quorum;       /* its etcd recently had a quorum */
    int64_t quorum_at_s;   /* when it last had one, in seconds since 1970; 0 = not since its agent started */
    bool has_agent;        /* an agent answered, with or without a member */
    bool takes_requests;   /* that agent supports restore requests */
    bool is_stopped;       /* it has confirmed the stop of its etcd to a pending request */
    bool bootstraps;       /* its set is about to bootstrap a restored cluster, and has not recorded it yet */
    bool is_restoring;     /* its set record has a request that stops its members, or is about to */
    uint64_t min_revision; /* the lower bound for revisions in its set record; 0 = none */
    size_t replaced_count;
    struct cluster_id replaced[FORGOTTEN_MAX]; /* the clusters that restores of its set have replaced */
    struct last_data data;
    struct member_abilities abilities;
    bool has_withdrawn;                    /* it has read in its set record that the last request was withdrawn */
    bool is_started;                       /* its start plan lets etcd run, so it has not confirmed a stop */
    bool is_refused;                       /* its agent refuses to start etcd */
    enum reason waits_for;                 /* UNKNOWN = its agent is not waiting */
    char join_problem[JOIN_PROBLEM_BYTES]; /* the message of that refusal or wait */
};

enum volume_status {
    VOLUME_UNRESPONSIVE = 0, /* no agent reports on it: it may return, with newer data */
    VOLUME_UNREAD, /* its agent reports no applied index: not yet, never (an older release), or it is damaged */
    VOLUME_PRESENT,
    VOLUME_LOST, /* it is empty, or the set record says that its slot came up with an empty one */
};

struct rescue_facts {
    enum live_cluster live;
    bool has_quorum;       /* according to any agent, even if we cannot reach its etcd */
    bool awaits_restore;   /* the cluster was abandoned for a restore, which has not finished */
    bool has_two_clusters; /* the volumes belong to two clusters, and no set record selects one */
    /* The newest volume's member list, then all other members that the record or a volume names, marked as learners. */
    struct member_list list;
    size_t listed_count;                      /* how many entries come from the newest volume */
    enum volume_status statuses[MEMBERS_MAX]; /* by index in `list`, like the following arrays */
    bool is_gone[MEMBERS_MAX];                /* an operator declared that its etcd will never serve again (--gone) */
    uint64_t applied[MEMBERS_MAX], revisions[MEMBERS_MAX];
    int64_t quorum_at_s[MEMBERS_MAX];
};

/* True if a restore of that agent's set has replaced the cluster `old`. */
bool volume_report_replaced(const struct volume_report *volume, struct cluster_id old);
/* True if, besides, the restored cluster is recorded and has a quorum. */
bool volume_report_succeeds(const struct volume_report *volume, struct cluster_id old);

/* True if that agent's cluster is not the recorded one, but of its lineage: restores have made one of the other, or
 * both of the same cluster. */
bool volume_report_is_relative(const struct volume_report *volume, const struct set_record *record);
/* True if that agent's cluster has a quorum, and its site is not about to give it up. */
bool volume_report_serves(const struct volume_report *volume);

/* Fills all but `live` and `is_gone`. Data of another cluster than the record's does not count. */
void rescue_gather(const struct volume_report *volumes, size_t count, const struct set_record *record,
                   struct rescue_facts *out);

/* ADMIN_READ: `target` has the newest surviving data. ADMIN_REFUSE: a quorum or its volumes still exist, or `target`
 * may have newer data. A member named by --gone is not awaited, counts towards no quorum, and is never the target. */
struct admin_decision rescue_decide(const struct rescue_facts *facts);

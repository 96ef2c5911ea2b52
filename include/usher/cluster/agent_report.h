/* What an agent reports about its pod and its volume in /status, for other agents and for admin commands. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "usher/cluster/api_facts.h"
#include "usher/cluster/location_report.h"
#include "usher/cluster/member_list.h"
#include "usher/cluster/proxied_url.h"
#include "usher/cluster/shipping_report.h"
#include "usher/cluster/taken_snapshot.h"

/* The entries of `capabilities`. Agents are told apart by these, never by their version. An agent without that field
 * supports restore requests if it reports `restore`, and none of the others. */
#define CAPABILITY_RESTORE_REQUEST "restore-request" /* it follows a restore request in the set record */
#define CAPABILITY_RESTORE_TRIAL "restore-trial"     /* as the bootstrap member, it tries the restored data first */

/* The agent's pod is terminating, which the Kubernetes API of other sites does not know. Zeroed = not reported. */
struct pod_termination {
    bool is_terminating;
    char set_uid[UID_BYTES]; /* its StatefulSet's UID, which is globally unique */
    int64_t ordinal;
};

enum agent_activity {
    AGENT_ACTIVITY_UNKNOWN = 0, /* it did not respond, or its loop hangs */
    AGENT_IDLE,                 /* its loop runs, and nothing has asked it to leave or to stop */
    AGENT_LEAVING,              /* it has a leave request or a stop signal, or knows that its pod is terminating */
};

enum disk_state { DISK_UNKNOWN = 0, DISK_OK, DISK_SLOW, DISK_STALLED };

/* An agent's verdict on its member's disk (cluster/disk_verdict.h). Zeroed = not reported. */
struct disk_report {
    enum disk_state state;
    int64_t fsync_us, commit_us; /* averages of the last window; 0 = unknown */
    bool has_passed_leadership;  /* because of this disk, within LEADER_TRANSFER_PAUSE_MS */
};

struct member_disks {
    int64_t read_at_ms;
    size_t count;
    struct {
        struct member_id id;
        struct disk_report disk;
    } of[MEMBERS_MAX];
};

/* The Kubernetes nodes of the other members of our set, as their agents report them. */
struct member_nodes {
    int64_t read_at_ms;
    size_t count;
    struct {
        struct member_id id;
        char node[NAME_BYTES];
    } of[MEMBERS_MAX];
};

/* A learner's progress. */
struct learner_report {
    bool is_known;
    bool is_measured; /* the next three fields hold the last measurement */
    double fraction;  /* 0 to 1 */
    uint64_t entries_to_go;
    int64_t bytes_to_go;
    enum tri is_by_bytes; /* measured by bytes on disk, not by Raft indexes; an older agent does not say */
    int64_t left_ms;      /* estimate; -1 = none */
    int64_t idle_ms;      /* without progress */
    bool is_stalled;
    int64_t learner_since_ms;
};

/* The report of a listed member's agent. Zeroed = no response. */
struct agent_report {
    /* From any agent on the member's host, which may have lost its volume and with it the member's ID. */
    struct taken_snapshot last_snapshot; /* the latest one that it knows of, from any member */
    bool is_taking_snapshot;

    bool responded; /* with that member's ID. Only then are the following fields filled */
    struct cluster_id cluster;
    struct pod_termination end;
    enum agent_activity activity;
    bool wants_to_lead; /* --leader-side=ours */
    struct disk_report disk;
    struct learner_report learner;
    struct shipping_report changes;
    struct cluster_origin origin; /* of `cluster` */
    bool has_newer_data;          /* than the running members: it waits in cluster-is-older */
    bool snapshot_failed;         /* it failed to take the last snapshot that was due */
    char node[NAME_BYTES];        /* of its pod; "" = unknown */
    struct proxied_url proxied;   /* one of the URLs in the query, if its etcd would use a proxy for it */
    bool has_free_bytes, has_connections;
    int64_t free_bytes;   /* on the data volume */
    uint64_t connections; /* from remote clients */
};

/* A summary of the data on a member's volume, used to choose a volume after a quorum loss
 * (member/restore/rules/rescue_decision.h). The agent publishes it in /status once its etcd has had no quorum for
 * LAST_DATA_AFTER_MS. Zeroed = not reported.
 *
 * That time is part of the protocol between agents, and must not follow the election timeout: readers of every release
 * wait only this long for a report. A report during an election is harmless, since a rescue waits for the election.
 */
enum { LAST_DATA_AFTER_MS = 10 * 1000 };

struct last_member {
    struct member_id id;
    bool is_learner;
    char peer_url[URL_BYTES]; /* "" = not known */
};

struct last_data {
    uint64_t applied_index; /* the last Raft entry applied to this data */
    uint64_t revision;      /* of the newest key */
    bool is_unreached;      /* an etcd keeps running on this data, but not at the agent's --local-endpoint */
    size_t member_count;    /* the cluster's members, as stored on this volume */
    struct last_member members[MEMBERS_MAX];
};

/* The disk space that archives of old data take on this member's volumes. */
struct archive_usage {
    bool is_known;
    uint64_t count, bytes;                   /* all archives */
    uint64_t replaced_count, replaced_bytes; /* the subset that a restore replaced, which is deleted only on request */
};

/* What another agent reports about its volume and its part in a restore. */
#pragma once

#include "usher/cluster/agent_report.h"
#include "usher/cluster/set_record.h"
#include "usher/cluster/version.h"
#include "usher/reasons/reason.h"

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

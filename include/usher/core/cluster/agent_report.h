/* What an agent reports about its pod and its volume in /status, for other agents and for admin commands. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "usher/core/cluster/api_facts.h"
#include "usher/core/cluster/member_list.h"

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

enum disk_state { DISK_UNKNOWN = 0, DISK_OK, DISK_SLOW, DISK_STALLED };

/* An agent's verdict on its member's disk (core/sidecar/disk_verdict.h). Zeroed = not reported. */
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

/* One agent's report. `responded` is false if it did not respond. */
struct termination_report {
    bool responded;
    struct pod_termination end;
    bool wants_to_lead; /* --leader-side=ours */
    struct disk_report disk;
};

/* A summary of the data on a member's volume, used to choose a volume after a quorum loss
 * (core/operate/rescue_decision.h). The agent publishes it in /status once its etcd has had no quorum for
 * LAST_DATA_AFTER_MS. Zeroed = not reported.
 *
 * That time is part of the protocol between agents, and must not follow the election timeout: readers of every release
 * wait only this long for a report. A report during an election is harmless, since volumes of a quorum forbid a rescue.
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
    size_t member_count;    /* the cluster's members, as stored on this volume */
    struct last_member members[MEMBERS_MAX];
};

/* The disk space that archives of old data take on this member's volumes. */
struct archive_usage {
    bool is_known;
    uint64_t count, bytes;                   /* all archives */
    uint64_t replaced_count, replaced_bytes; /* the subset that a restore replaced, which is deleted only on request */
};

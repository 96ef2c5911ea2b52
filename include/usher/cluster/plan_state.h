/* The start plan (docs/design.md, Files): how etcd is to be started, or why it is held back. member/join/plan.c renders
 * it into the files of --plan-dir; the launcher reads only `launch`. */
#pragma once

#include "usher/cluster/cluster_view.h"

enum plan_state {
    PLAN_UNKNOWN = 0,
    PLAN_START,   /* launch: state=start   exec etcd */
    PLAN_HOLD,    /* launch: state=hold    wait; the reason gives the cause (archiving, waiting, ...) */
    PLAN_REMOVED, /* launch: state=removed etcd is held back: this member was removed */
    PLAN_REFUSED, /* launch: state=refused an operator must decide */
};

enum { INITIAL_CLUSTER_BYTES = 32 * 1024, PLAN_MESSAGE_BYTES = 2048 };

/* The file `launch` has KEY=VALUE lines in this order. There is no quoting: values contain no newline, and a reader
 * splits at the first '='.
 *   format=1
 *   state=start|hold|removed|refused
 *   reason=<short name>
 *   message=<one human-readable line>
 *   initial-cluster=...            (start only)
 *   initial-cluster-state=new|existing
 *   initial-cluster-token=...
 *   name=...
 *   data-dir=...
 *   wal-dir=...                    (empty if inside the data directory)
 *   initial-advertise-peer-urls=a,b
 *   advertise-client-urls=a,b      (empty if the agent was not given any)
 *   etcd-versions=3.4.23,3.5.36    (optional: the launcher holds etcd back if its version conflicts with these)
 *   database-bytes=1234567         (optional: the cluster has a quorum without us, and the launcher refuses an etcd
 *                                   whose quota is at most this, because it would stop the cluster's writes)
 *   quota-backend-bytes=0          (optional: the value in etcd.json, which the launcher cannot parse)
 *   restore-from=/var/lib/etcd/.usher-restore.db (format=2, see below)
 *   restore-bump=1000000000        (added to the snapshot's revision; 0 = unchanged)
 *   restore-version=3.6.0          (optional: the etcd that wrote the snapshot; an older one cannot start with it)
 *   trial-snapshot=PATH            (hold only: the launcher tries a restore of this file; see trial_protocol.h. Such a
 *                                   plan also has the three initial-cluster keys, restore-bump and restore-version)
 *   trial-scheme=http|https        (of the client URL at which the agent checks that trial)
 *   end=1                          (a file without it is incomplete)
 * A plan for existing data also says `existing`: if the WAL vanishes before the start, etcd must fail rather than
 * bootstrap. Only a plan that bootstraps from a snapshot has format 2, so a launcher without restore support holds etcd
 * back. That plan says `existing` too: the launcher restores the data first, and without it etcd must not bootstrap an
 * empty cluster. */
struct plan {
    enum plan_state state;
    const char *reason; /* static text */
    char message[PLAN_MESSAGE_BYTES];
    bool is_new; /* initial-cluster-state=new */
    char initial_cluster[INITIAL_CLUSTER_BYTES];
    char token[NAME_BYTES + 48];
    bool restores;              /* with is_new: bootstrap from the snapshot on the data volume */
    const char *trial_snapshot; /* with PLAN_HOLD: the path of the snapshot to try; borrowed; NULL = none */
    uint64_t revision_bump;     /* of either snapshot */
    char snapshot_version[VERSION_BYTES];
    int64_t database_bytes;             /* 0 = etcd starts regardless of its quota */
    char etcd_versions[VERSIONS_BYTES]; /* LOWEST,HIGHEST of the other members' versions; empty = not queried */
};

/* "start", "hold", "removed", "refused"; "unknown" for anything else. */
const char *plan_state_name(enum plan_state state);

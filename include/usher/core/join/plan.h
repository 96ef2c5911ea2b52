/* The start plan as a value (docs/design.md, Files): what etcd is to be started with, or why it is held back.
 * join/plan.c renders it into the files of --plan-dir; the launcher reads `launch` only. */
#ifndef USHER_CORE_PLAN_H
#define USHER_CORE_PLAN_H

#include "usher/core/cluster/member_versions.h"

enum plan_state {
    PLAN_UNKNOWN = 0,
    PLAN_START,   /* launch: state=start   exec etcd */
    PLAN_HOLD,    /* launch: state=hold    wait: the reason says for what (archiving, waiting ...) */
    PLAN_REMOVED, /* launch: state=removed etcd is held back: this member was removed */
    PLAN_REFUSED, /* launch: state=refused a person must decide */
};

enum { INITIAL_CLUSTER_BYTES = 32 * 1024 };

/* The file `launch`: lines KEY=VALUE in this order, no quoting (values hold no newline; a reader splits at the first
 * '='): format=1 state=start|hold|removed|refused reason=<short name> message=<one line for people> initial-cluster=...
 * (start only) initial-cluster-state=new|existing initial-cluster-token=... name=... data-dir=... wal-dir=... (empty
 * when inside the data directory) initial-advertise-peer-urls=a,b advertise-client-urls=a,b      (may be empty: not
 * told to us) etcd-versions=3.4.23,3.5.36    (optional: the launcher asks its etcd for its version and holds it back
 * when they must not meet) database-bytes=1234567         (optional: the cluster has a quorum without us, and an etcd
 * whose quota is no more than this would stop its writes: the launcher refuses it) quota-backend-bytes=0 (optional: as
 * etcd.json has it, which the launcher cannot read) restore-from=/var/lib/etcd/.usher-restore.db (format=2, see below)
 *   restore-bump=1000000000        (by how much the revisions of its keys go up; 0 = they stay)
 *   restore-version=3.6.0          (optional: of the etcd that made it; an older one could not start on it)
 *   end=1                          (a file without it is not whole)
 * A plan for data that exists says `existing`, too: should the WAL vanish in between, etcd must fail rather than found.
 * A plan that founds from a snapshot is the only one of format 2: a launcher that does not know it holds etcd back. It
 * says `existing` as well: the launcher makes the data before etcd starts, and an etcd without that data must not found
 * an empty cluster. */
struct plan {
    enum plan_state state;
    const char *reason; /* static text */
    char message[2048];
    bool is_new; /* initial-cluster-state=new */
    char initial_cluster[INITIAL_CLUSTER_BYTES];
    char token[NAME_BYTES + 48];
    bool restores;          /* with is_new: from the snapshot beside the data */
    uint64_t revision_bump; /* of that snapshot */
    char snapshot_version[VERSION_BYTES];
    int64_t database_bytes;             /* 0 = whatever the quota is, etcd starts */
    char etcd_versions[VERSIONS_BYTES]; /* LOWEST,HIGHEST of the members that this etcd is to meet; empty = not asked */
};

/* "start", "hold", "removed", "refused"; "unknown" for anything else. */
const char *plan_state_word(enum plan_state state);

#endif

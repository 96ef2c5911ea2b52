/* Decides the next step of `etcd-usher shrink`: which member is defragmented next, and whether the cluster can spare it
 * meanwhile (agent/admin/rules/README.md, Admin commands). */
#pragma once

#include "usher/admin/rules/admin_decision.h"
#include "usher/member/tasks/rules/cluster_facts.h"

/* What this run has done so far. Zeroed = nothing. */
struct defrag_progress {
    bool history_is_settled; /* every voter has compacted and freed the pages, or compaction was reported as skipped */
    /* The sizes in use are current. etcd's figure lags by a few writes, which is a long time in an idle cluster. */
    bool is_counted;
    size_t done_count;
    struct member_id done[MEMBERS_MAX]; /* defragmented or skipped */
    struct member_id unconfirmed;       /* the member whose defragmentation was requested, but not confirmed */
    unsigned tries;                     /* attempts for `unconfirmed` */
};

struct defrag_facts {
    const struct cluster_facts *observed; /* only view, health, cluster, leader, record and preferences are used */
    bool drops_history;                   /* compact all revisions except the last `keep` */
    uint64_t keep;
    const struct defrag_progress *progress;
    const int64_t *free_bytes; /* on each member's volume, by index in the list; -1, or NULL for all, = unknown */
    bool holds_lock;           /* taken before `observed` was polled */
    bool is_lock_waived;       /* etcd grants no lease, so other runs may hold the lock too */
};

/* Returns the next step. The caller must record SKIP, COMPACT, RECOUNT and DEFRAGMENT in the progress, and poll
 * again. The target of a WAIT is the member that it waits for. */
struct admin_decision defrag_decide(const struct defrag_facts *facts);

/* The free space that a defragmentation needs: a copy of the data in use, and etcd's next WAL segment. 0 = unknown. */
int64_t defrag_needs_bytes(const struct endpoint_view *endpoint);
/* Returns whether the volume of the member at `index` has that much free space. */
enum tri defrag_has_space(const struct defrag_facts *facts, size_t index);

/* Returns the revision to compact to, or 0 if there is nothing to compact. */
uint64_t defrag_compacts_to(const struct defrag_facts *facts);

enum { DEFRAG_TRIES_MAX = 2 };

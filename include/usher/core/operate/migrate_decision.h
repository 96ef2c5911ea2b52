/* Decides the next step of a migration from one site to another (docs/design.md, Migration). The step follows from the
 * member list and the two StatefulSets alone, so an interrupted migration can be resumed from anywhere. A site is the
 * members of one set. A rollback is the same migration with source and target exchanged. */
#ifndef USHER_CORE_MIGRATE_DECISION_H
#define USHER_CORE_MIGRATE_DECISION_H

#include "usher/core/cluster/set_record.h"
#include "usher/core/operate/admin_decision.h"
#include "usher/core/sidecar/leave_decision.h"

/* The StatefulSet of one site; -1 = unknown. */
struct move_side {
    int64_t replicas; /* its current spec.replicas */
    int64_t whole;    /* its full size: before the migration for the source, after it for the target */
    bool has_agent;   /* its pods remove and add their members themselves */
};

struct move_facts {
    const struct leave_facts *seen;  /* view (with every member queried), health and leader */
    const struct set_record *record; /* of the set in which this command runs; identifies its members */
    bool we_are_source;              /* that set is the source, as in a rollback */
    struct move_side source, target;
    /* The source's pods that are ready, or that its StatefulSet wants and will recreate, as "NAME/ADDRESS,..."; NULL =
     * unknown. The member of such a pod is never removed as dead. */
    const char *kept_pods;
    size_t dead_count;
    /* Members of the source that do not respond, and that the peer metrics of a quorum show as disconnected. */
    struct member_id dead[MEMBERS_MAX];
    bool is_prepared; /* preflight, snapshot and defragmentation are done */
    bool clients_have_moved;
};

enum move_step {
    MOVE_UNKNOWN = 0,
    MOVE_DONE,
    MOVE_WAIT,         /* poll again; see `reason` */
    MOVE_REFUSE,       /* an operator must decide */
    MOVE_PREPARE,      /* nothing has changed yet: run preflight, take a snapshot, defragment */
    MOVE_SCALE_TARGET, /* to `number` */
    MOVE_HANDOVER,     /* transfer the leadership to `member` */
    MOVE_CLIENTS,      /* both sites serve: switch the clients from the source to the target */
    MOVE_RETIRE,       /* remove `member`, whose pod does not remove it */
    MOVE_SCALE_SOURCE, /* to `number` */
};

struct move_decision {
    enum move_step step;
    enum reason reason;
    struct member_id member;
    int64_t number;
};

struct move_decision move_decide(const struct move_facts *facts);

/* The number of listed members at each site, for progress reports. */
struct move_counts {
    size_t source, target_voters, target_learners;
};
struct move_counts move_count(const struct move_facts *facts);

const char *move_step_name(enum move_step step); /* such as "scale-target"; parsed by the kubectl plugin */

#endif

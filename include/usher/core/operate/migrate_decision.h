/* The next step of a move of etcd from one side to another (docs/design.md, Move): told by the member list and the two
 * StatefulSets alone, so that a move that was killed goes on where it was, from anywhere. A side is the members of one
 * set; going back is the same move with the sides exchanged. */
#ifndef USHER_CORE_MIGRATE_DECISION_H
#define USHER_CORE_MIGRATE_DECISION_H

#include "usher/core/cluster/set_record.h"
#include "usher/core/operate/admin_decision.h"
#include "usher/core/sidecar/leave_decision.h"

/* A StatefulSet; -1 = not known. */
struct move_side {
    int64_t replicas; /* that it wants now */
    int64_t whole;    /* that it wanted before the move, or shall have at its end */
    bool has_agent;   /* its pods take their members out by themselves, and put them back */
};

struct move_facts {
    const struct leave_facts *seen;  /* the view, with every member asked; health, leader */
    const struct set_record *record; /* of the set in whose pod this runs: tells its members from all others */
    bool we_are_source;              /* that set is the one that is left: the way back */
    struct move_side source, target;
    /* Of the source, as the API has them: "NAME/ADDRESS,..."; NULL = not known. Those that are ready, and those that
     * its StatefulSet wants: they come back. The member of such a pod is never taken out as dead. */
    const char *kept_pods;
    size_t dead_count;
    struct member_id
        dead[MEMBERS_MAX]; /* of the source: none answers, and the gauges of a quorum show each of them down */
    bool is_prepared;      /* preflight, snapshot and shrinking are done */
    bool clients_have_moved;
};

enum move_step {
    MOVE_UNKNOWN = 0,
    MOVE_DONE,
    MOVE_WAIT,         /* look again: reason says for what */
    MOVE_REFUSE,       /* a person must decide */
    MOVE_PREPARE,      /* nothing has changed yet: preflight, snapshot, shrink */
    MOVE_SCALE_TARGET, /* to `number` */
    MOVE_HANDOVER,     /* the leadership, to `member` */
    MOVE_CLIENTS,      /* both sides serve: the clients of the source go to the target now */
    MOVE_RETIRE,       /* `member`, whose pod went without taking it out */
    MOVE_SCALE_SOURCE, /* to `number` */
};

struct move_decision {
    enum move_step step;
    enum reason reason;
    struct member_id member;
    int64_t number;
};

struct move_decision move_decide(const struct move_facts *facts);

/* Of the list's members; for progress. */
struct move_counts {
    size_t source, target_voters, target_learners;
};
struct move_counts move_count(const struct move_facts *facts);

const char *move_step_name(enum move_step step); /* "scale-target" ...: what the kubectl plugin reads */

#endif

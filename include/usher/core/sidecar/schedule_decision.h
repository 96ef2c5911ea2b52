/* Snapshots by a schedule (--snapshot-every; docs/design.md, Snapshots): is one due, and who takes it? Each sidecar
 * decides by itself, from the member list and the newest snapshot that it knows of. Nobody agrees with anybody: two at
 * once do no harm, since their names differ. So a clock that is wrong costs a snapshot more, and never all that would
 * follow. */
#ifndef USHER_CORE_SCHEDULE_DECISION_H
#define USHER_CORE_SCHEDULE_DECISION_H

#include "usher/core/cluster/taken_snapshot.h"
#include "usher/core/sidecar/leave_decision.h"

enum {
    SCHEDULE_PARTS = 8, /* of --snapshot-every: so much later begins each further member */
    SCHEDULE_LEAST_MS = 1000,
    SCHEDULE_LOOK_MS = 60 * 1000,
    SCHEDULE_RETRY_MS = 15 * 1000,
};

struct schedule_facts {
    const struct leave_facts *cluster; /* of a look at all members: who is healthy, and how far */
    int64_t every_ms;
    int64_t due_for_ms;                 /* since this sidecar first saw that one is due */
    bool another_takes;                 /* a snapshot, now: by its own word */
    bool stores_elsewhere[MEMBERS_MAX]; /* by index: its sidecar has another destination, and so another schedule */
    unsigned failures;                  /* our own, since then */
    int64_t since_failure_ms;
};

enum schedule_action {
    SCHEDULE_UNKNOWN = 0, /* nothing is done */
    SCHEDULE_WAIT,
    SCHEDULE_TAKE, /* one of our own member */
};

struct schedule_decision {
    enum schedule_action action;
    enum reason reason;
    int64_t again_in_ms; /* WAIT */
};

/* By the clock `now_s`. A snapshot that is more than one schedule ahead of it is nobody's word about time: one is due.
 */
bool schedule_is_due(const struct taken_snapshot *last, int64_t every_ms, int64_t now_s);

/* Is `told` of our cluster, and news beside `known`? */
bool schedule_is_news(const struct taken_snapshot *told, const struct taken_snapshot *known, struct cluster_id ours,
                      int64_t every_ms, int64_t now_s);

/* Is `snapshot` directly inside `folder`, a valid --snapshot-to as it was typed? Each destination keeps its own
 * schedule. */
bool schedule_is_stored_in(const struct taken_snapshot *snapshot, const char *folder);

/* Does this member share our schedule? Each StatefulSet has its own, even with an equal --snapshot-to: at another site
 * the same text can mean another volume or another S3 server. Without a record all members share one. */
bool schedule_is_of_our_set(const struct set_record *record_or_null, struct member_id ours, struct member_id id);

/* One is due: whose turn is it? The fit members of our set go in the order of their IDs, who leads last, each a part of
 * the schedule after the one before it. Who keeps silent gets an eighth of a part, and while a learner joins all begin
 * a part later. Who hears that another one is at it waits: a large database takes longer than a part. */
struct schedule_decision schedule_decide(const struct schedule_facts *facts);

/* One is being read from our member, and its etcd has answered no quorum read for so long: it is given up. A
 * defragmentation waits for every reader, and all that the member does waits for the defragmentation. */
bool schedule_must_let_go(int64_t since_quorum_read_ms);

#endif

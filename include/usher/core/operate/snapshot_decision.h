/* `etcd-usher snapshot`: whom is it read from? Reading costs a member disk and network for as long as it takes, and
 * what it lacks, the copy lacks. */
#ifndef USHER_CORE_SNAPSHOT_DECISION_H
#define USHER_CORE_SNAPSHOT_DECISION_H

#include "usher/core/operate/admin_decision.h"
#include "usher/core/sidecar/leave_decision.h"

struct snapshot_request {
    struct member_id from; /* 0 = any member */
    bool joins_series;     /* it goes to a folder of snapshots, where it would count as the newest backup */
    size_t damaged_count;  /* members whose databases have already failed verification */
    struct member_id damaged[MEMBERS_MAX];
};

/* READ from `target`: `from`, or, where it is 0, the voter that has applied most, and the leader only when there is
 * nobody else. Without a quorum only from whom a person named. */
struct order_decision snapshot_decide(const struct leave_facts *facts, const struct snapshot_request *request);
/* May it be taken during a CORRUPT alarm? The alarm can name the wrong member, so only a deliberate copy is allowed:
 * from a named member, to a named file or object. */
bool snapshot_overrides_alarm(const struct snapshot_request *request);
/* A voter that answers and has all keys, while no CORRUPT alarm is active. */
bool snapshot_is_fit(const struct leave_facts *facts, const struct member *member);

#endif

/* Chooses the member from which `etcd-usher snapshot` reads. The read loads that member's disk and network, and the
 * snapshot lacks any writes that the member has not applied. */
#pragma once

#include "usher/admin/rules/admin_decision.h"
#include "usher/member/tasks/rules/cluster_facts.h"

struct snapshot_request {
    struct member_id from; /* 0 = any member */
    bool joins_series;     /* it goes to a folder of snapshots, where it would count as the newest backup */
    size_t damaged_count;  /* members whose databases have already failed verification */
    struct member_id damaged[MEMBERS_MAX];
};

/* Returns ADMIN_READ from `from` or, if that is 0, from the voter with the highest applied index. The leader is chosen
 * only if no other voter qualifies. Without a quorum, only an explicitly named member is read. */
struct admin_decision snapshot_decide(const struct cluster_facts *facts, const struct snapshot_request *request);
/* May it be taken during a CORRUPT alarm? The alarm can name the wrong member, so only a deliberate copy is allowed:
 * from a named member, to a named file or object. */
bool snapshot_overrides_alarm(const struct snapshot_request *request);

/* A site that has stopped to join another site's cluster: which cluster it joins, and when it gives up. Pure. */
#pragma once

#include "usher/member/restore/rules/restore_members.h"

/* The time that an operator has for the restore at the other site, including the download of a large snapshot. */
enum { RESTORE_JOIN_PATIENCE_MS = 60 * 60 * 1000 };

/* What one agent has seen of a pending request, on its own monotonic clock. Starts zeroed. */
struct restore_join_wait {
    char id[NONCE_BYTES];
    int64_t since_ms;
    bool saw_request; /* another site had a request of its own */
};

/* True if this agent's cluster is the one that the record's request means, and can be joined now. */
bool restore_join_accepts(const struct set_record *record, const struct volume_report *volume);

/* Why the old data may not start again, or REASON_UNKNOWN. Another site may rely on our stop, and a second cluster next
 * to its own would be a split brain. */
enum reason restore_join_objection_to_withdraw(const struct restore_members *members);

/* Updates `wait`. True if the request should be withdrawn, and may be: the other site has withdrawn its own, or none
 * has made one in time. */
bool restore_join_gives_up(struct restore_join_wait *wait, const struct restore_request *request,
                           const struct restore_members *members, int64_t now_ms);

/* True if the request names a cluster whose own site has stopped, or given it up, to join another one. Two sites that
 * join each other would otherwise both stay down. A withdrawal only brings back what ran before the request. */
bool restore_join_target_has_left(const struct set_record *record, const struct volume_report *volumes, size_t count);

/* Handling of the NOSPACE alarm by the leader's sidecar, for defrag_schedule.c. */
#ifndef USHER_SIDECAR_NO_SPACE_H
#define USHER_SIDECAR_NO_SPACE_H

#include "usher/core/sidecar/defrag_schedule_decision.h"
#include "usher/sidecar/task.h"

struct no_space_memory {
    int64_t again_at_ms;
    int64_t disarmed_at_ms; /* 0 = never */
    enum reason reason;     /* why the alarm stays active; UNKNOWN = no known cause */
    int64_t since_ms;
    bool is_reported;
    struct message warning; /* why writes are rejected, and the remedy; empty = nothing to report */
};

/* Returns true if it is time to poll all members for the alarm. If no alarm is active, or our member is not the leader,
 * clears the warning and returns false. */
bool no_space_is_due(struct no_space_memory *memory, const struct iteration *iteration, bool leads, int64_t now_ms);
/* Disarms the alarm, or reports why it stays. `cluster` is the result of that poll. Returns true if the members should
 * be defragmented now. */
bool no_space_handle(struct no_space_memory *memory, const struct iteration *iteration,
                     const struct cluster_facts *cluster, int64_t leader_for_ms, int64_t since_defrag_ms);

/* Returns true if any member's sidecar is taking a scheduled snapshot. */
bool snapshot_is_in_progress(const struct usher *usher);

#endif

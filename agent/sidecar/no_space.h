/* An alarm NOSPACE, as the sidecar beside the leader cares for it (defrag_schedule.c). */
#ifndef USHER_SIDECAR_NO_SPACE_H
#define USHER_SIDECAR_NO_SPACE_H

#include "usher/core/sidecar/no_space_decision.h"
#include "usher/sidecar/task.h"

struct no_space_memory {
    int64_t again_at_ms;
    int64_t disarmed_at_ms; /* 0 = never */
    enum reason reason;     /* what keeps the alarm; UNKNOWN = nothing, as far as we know */
    int64_t since_ms;
    bool is_told;
    char text[512]; /* why writes are not taken, and what to do; "" = there is nothing to say */
};

/* Is it time to look at all members for it? Not where no alarm stands, or another one leads: then what was said is
 * forgotten. */
bool no_space_is_due(struct no_space_memory *memory, const struct turn *turn, bool leads, int64_t now_ms);
/* After that look, which `cluster` is of. Takes the alarm off, or says why it stays. True: the files are to be made
 * small now. */
bool no_space_care(struct no_space_memory *memory, const struct turn *turn, const struct leave_facts *cluster,
                   int64_t led_ms, int64_t since_shrink_ms);

/* One of the schedule, from any member of the list. */
bool a_snapshot_is_read(const struct usher *usher);

#endif

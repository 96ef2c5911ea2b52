/* Whether the time at which a change arrives is the time at which it was made. A watch does not tell: it also delivers
 * a backlog, and its member may lag. A linearizable read that was still below the change's revision does. Pure. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum {
    ARRIVAL_READ_MS = 1000, /* our own poll interval: as often as the sidecar reads */
    /* The accuracy that the manual promises. It allows for one read that fails. */
    ARRIVAL_TOLERANCE_MS = 3 * ARRIVAL_READ_MS,
};

/* The latest reads. Starts zeroed. */
struct arrival_reads {
    struct {
        uint64_t revision; /* 0 = unused */
        int64_t began_ms;
    } of[ARRIVAL_TOLERANCE_MS / ARRIVAL_READ_MS + 1];
    unsigned count; /* of all reads so far */
};

void arrival_note_read(struct arrival_reads *reads, uint64_t revision, int64_t began_ms);
/* True if `revision` is known to have been made within the tolerance before `now_ms`. */
bool arrival_is_timely(const struct arrival_reads *reads, uint64_t revision, int64_t now_ms);

#include "arrival.h"

#include <stddef.h>

void arrival_note_read(struct arrival_reads *reads, uint64_t revision, int64_t began_ms)
{
    size_t at = reads->count++ % (sizeof reads->of / sizeof reads->of[0]);

    reads->of[at].revision = revision;
    reads->of[at].began_ms = began_ms;
}

bool arrival_is_timely(const struct arrival_reads *reads, uint64_t revision, int64_t now_ms)
{
    for (size_t i = 0; i < sizeof reads->of / sizeof reads->of[0]; i++)
        if (reads->of[i].revision > 0 && reads->of[i].revision < revision &&
            now_ms - reads->of[i].began_ms <= ARRIVAL_TOLERANCE_MS)
            return true;
    return false;
}

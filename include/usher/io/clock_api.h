/* Time, randomness and stop requests. */
#pragma once

#include "usher/util/deadline.h"

struct clock_api {
    int64_t (*now_ms)(void *self); /* monotonic */
    uint64_t (*random)(void *self);
    /* Sleeps until the deadline, a stop signal or a wakeup. Returns true if it was interrupted. */
    bool (*wait)(void *self, struct deadline deadline);
    bool (*is_stopping)(void *self);
};

/* Monotonic time in milliseconds, and the deadline type that is passed to blocking calls. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct deadline {
    int64_t at_ms; /* on the monotonic clock; INT64_MAX = never */
};

int64_t monotonic_ms(void);                          /* CLOCK_MONOTONIC */
int64_t unix_ms(void);                               /* CLOCK_REALTIME, which can jump: never for a deadline */
struct deadline deadline_in_ms(int64_t from_now_ms); /* negative = already expired */
struct deadline deadline_never(void);
struct deadline deadline_earlier(struct deadline a, struct deadline b);
/* 0 once expired; at most INT32_MAX, the limit of poll() and libcurl. */
int64_t deadline_left_ms(struct deadline deadline);
bool deadline_is_over(struct deadline deadline);

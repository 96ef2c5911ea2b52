/* Durations as users type them. Pure; the launcher uses it too. */
#pragma once

#include <stdint.h>

/* Ten years, so that sums of a few durations cannot overflow. */
#define DURATION_MAX_MS ((int64_t)10 * 365 * 24 * 60 * 60 * 1000)

/* Parses 0+|([0-9]+ms|[0-9]+(\.[0-9]{1,3})?[smhd])+, which always gives whole milliseconds. Returns -1 for any other
 * text, and DURATION_MAX_MS + 1 for every longer duration. */
int64_t duration_ms(const char *text);

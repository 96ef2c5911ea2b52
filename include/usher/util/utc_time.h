/* Converts between Unix time and text in UTC. No other module calls strftime() or strptime(). */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "usher/compiler.h"

enum { UTC_TIME_BYTES = 32 };

enum utc_form {
    UTC_FORM_UNKNOWN = 0,
    UTC_RFC3339, /* 2026-12-31T23:59:59Z */
    UTC_COMPACT, /* 20261231T235959Z, for file names */
    UTC_DIGITS,  /* 20261231235959 */
    UTC_MINUTES, /* 2026-12-31 23:59 UTC, for messages */
};

/* Both return `out`, which is "" if the time cannot be represented. */
const char *utc_time_text(int64_t time_s, enum utc_form form, char out[UTC_TIME_BYTES]);
const char *utc_time_text_ms(int64_t time_ms, char out[UTC_TIME_BYTES]); /* 2026-12-31T23:59:59.120Z */

/* Both read a time at the start of `text`, and return the rest of the text. Without a time, they return NULL and leave
 * *out_s unchanged. */
const char *utc_time_read(const char *text, int64_t *out_s);         /* 2026-12-31T23:59:59, taken as UTC */
const char *utc_time_read_compact(const char *text, int64_t *out_s); /* 20261231T235959Z */

/* Parses all of `text` as RFC 3339, with an optional fraction and any zone: 2026-12-31T23:59:59.123+02:00. */
USHER_MUST_CHECK bool utc_time_parse_rfc3339(const char *text, int64_t *out_s);

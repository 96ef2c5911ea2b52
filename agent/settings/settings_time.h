/* A moment as people type or paste it: RFC 3339 and its relatives, Go's default format, the output of `date`, or Unix
 * time in seconds or milliseconds. */
#pragma once

#include <stdint.h>

#include "usher/util/error.h"

/* Sets *out_ms to Unix time. Fails, with what is expected, for a time without a zone or in the future. */
USHER_MUST_CHECK bool parse_past_time(const char *text, int64_t *out_ms, struct usher_error *err);

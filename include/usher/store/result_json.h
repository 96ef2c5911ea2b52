/* The result of reading a snapshot, as the one JSON line of `snapshot --check`, `snapshot --list` and `receive`. */
#pragma once

#include <stdio.h>

#include "usher/store/store.h"

enum { STORE_SUM_TEXT_BYTES = 2 * STORE_SUM_BYTES + 1 };

/* Writes the checksum in hexadecimal, and returns `out`. */
const char *store_sum_text(const unsigned char sum[STORE_SUM_BYTES], char out[STORE_SUM_TEXT_BYTES]);

/* Prints {"ok", "place", "bytes", "sha256", "reason", "bare_database"}, and "space_warning" unless that is NULL.
 * Returns false if the line cannot be written. */
USHER_MUST_CHECK bool store_print_result(FILE *to, const char *location, const struct store_result *result,
                                         const char *space_warning, struct usher_error *err);
/* Prints {"ok", "place", "reason", "message"}. Best effort: the exit code reports the failure too. */
void store_print_failure(FILE *to, const char *location, enum reason reason, const char *message);

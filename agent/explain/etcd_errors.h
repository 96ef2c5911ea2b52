/* etcd's own common errors, for `explain`. `make reference` generates the table in docs/troubleshooting.md and the
 * plugin's copy from them. */
#pragma once

#include <stdbool.h>

/* Prints the usual cause, what the agent does, and the next step for each known error in `lines`.
 * A line counts for its most specific error, and each error is printed once. Nothing of `lines` is printed, because
 * it may contain keys or tokens. Returns false if it has no known error. Replaces the line breaks in `lines`. */
bool explain_etcd_errors(char *lines);

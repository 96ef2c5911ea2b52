/* The text output of `etcd-usher status`: a table of members, the fault tolerance, what this pod waits for, and the
 * next step. It is built from the JSON document, so the two agree, and it works for another pod's status too. */
#pragma once

#include <jansson.h>

#include "usher/util/bounded_text.h"
#include "usher/util/terminal_text.h"

enum { TABLE_COLUMNS = 100 }; /* if the terminal's width is unknown */

/* Renders `status`. Lines fit into terminal->columns if that is at least 60: first names are shortened, then columns
 * are dropped, but never the ID. Missing or mistyped values are shown as "-". Returns false if out of memory, or if
 * `out` exceeds its maximum size. */
USHER_MUST_CHECK bool status_table_write(const json_t *status, const struct terminal *terminal,
                                         struct bounded_text *out);

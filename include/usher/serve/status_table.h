/* `etcd-usher status` for people: the cluster as a table, what may fail now, what this pod waits for and what comes
 * next. Made from the JSON that a script gets (status_json.h), so that the two cannot disagree, and another pod's
 * answer serves as well. */
#ifndef USHER_SERVE_STATUS_TABLE_H
#define USHER_SERVE_STATUS_TABLE_H

#include <jansson.h>

#include "usher/util/bounded_text.h"
#include "usher/util/terminal_text.h"

enum { TABLE_COLUMNS = 100 }; /* where a terminal does not say how wide it is */

/* Each line takes at most terminal->columns, from 60 on: names are shortened, then columns left out, never an ID. A
 * value that is missing or of a wrong kind is "-". False: no memory, or the text's maximum. */
USHER_MUST_CHECK bool status_table_write(const json_t *status, const struct terminal *terminal,
                                         struct bounded_text *out);

#endif

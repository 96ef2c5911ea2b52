/* --output=json of `snapshot`, `defrag`, `verify` and `rescue`: progress goes to standard error, and one JSON line
 * reports the result. */
#ifndef USHER_OPERATE_RESULT_LINE_H
#define USHER_OPERATE_RESULT_LINE_H

#include <jansson.h>

#include "usher/operate/admin.h"

struct result_line {
    void (*print)(void *self, const char *line); /* NULL without --output=json */
    void *self;
};

/* With --output=json, redirects admin_print() to standard error. If the command writes data to standard output, it
 * always does so, and the result line goes there too. */
struct result_line result_line_begin(struct admin_command *admin, bool output_carries_data);

/* Prints `fields`, which it releases and which may be NULL, with "ok", "reason" and "message". The message of a failure
 * is err's text. */
void result_line_print(const struct result_line *line, enum usher_exit exit, enum reason reason,
                       const struct usher_error *err, json_t *fields);

/* The ID in hex, or null if it is unknown. */
json_t *result_line_id(uint64_t id);

#endif

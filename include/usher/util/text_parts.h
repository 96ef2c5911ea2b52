/* A user-facing message is one line of up to three parts: "HEADLINE. Seen: EVIDENCE. Next: REMEDY". The headline is one
 * short sentence. The code that builds a message inserts the separators; this module splits it for logs and
 * terminals. */
#ifndef USHER_UTIL_TEXT_PARTS_H
#define USHER_UTIL_TEXT_PARTS_H

#include <stddef.h>
#include <stdio.h>

#include "usher/util/terminal_text.h"

#define TEXT_SEEN ". Seen: "
#define TEXT_NEXT ". Next: "
/* A command is either in backticks, or follows this marker as the end of the message. */
#define TEXT_COMMAND "To allow it once: "

enum { HEADLINE_BYTES = 120 };

struct text_part {
    const char *at; /* points into the parsed text; not zero-terminated */
    size_t bytes;   /* 0 = the part is absent */
};

struct text_parts {
    struct text_part headline, seen, next;
};

/* Splits a message. A headline longer than HEADLINE_BYTES is cut at the last colon, semicolon or full stop before that
 * limit, if any, and the rest counts as evidence. */
struct text_parts text_parts_read(const char *text);

/* Copies a message. If it does not fit, the evidence is truncated first, to preserve the headline and the remedy. */
void text_parts_fit(const char *text, char *out, size_t out_bytes);

/* Formats a message for a terminal: `before`, the headline and `after`, then a paragraph for each other part. A command
 * is never broken, so that it can be copied. */
void text_parts_wrap(const struct terminal *terminal, const char *before, const char *text, const char *after,
                     struct bounded_text *out);

/* Prints a message as text_parts_wrap() formats it if `to` is a terminal, else as one line. Text with several lines (a
 * list of invalid settings) is printed unchanged. */
void text_parts_print(FILE *to, const char *before, const char *text, const char *after);

#endif

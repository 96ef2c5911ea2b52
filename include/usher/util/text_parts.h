/* A text for people is one line of up to three parts: "HEADLINE. Seen: WHAT IT RESTS ON. Next: WHAT TO DO". The
 * headline is one sentence that a tired person grasps. Who writes a text puts the marks; the log and terminals take it
 * apart. */
#ifndef USHER_UTIL_TEXT_PARTS_H
#define USHER_UTIL_TEXT_PARTS_H

#include <stddef.h>
#include <stdio.h>

#include "usher/util/terminal_text.h"

#define TEXT_SEEN ". Seen: "
#define TEXT_NEXT ". Next: "
/* A command stands in backticks, or alone behind this, as the end of the text. */
#define TEXT_COMMAND "To allow it once: "

enum { HEADLINE_BYTES = 120 };

struct text_part {
    const char *at; /* in the text that was read; not zero-terminated */
    size_t bytes;   /* 0 = there is none */
};

struct text_parts {
    struct text_part headline, seen, next;
};

/* A headline that is longer than HEADLINE_BYTES ends at its last colon, semicolon or full stop before that, where it
 * has one: what follows was seen. */
struct text_parts text_parts_read(const char *text);

/* Copies it. When it does not fit, what was seen loses its end: what happened and what to do stay whole as long as they
 * fit. */
void text_parts_fit(const char *text, char *out, size_t out_bytes);

/* For a terminal: `before`, the headline and `after` first, then a paragraph for each other part. A command is never
 * broken, so that it can be copied. */
void text_parts_wrap(const struct terminal *terminal, const char *before, const char *text, const char *after,
                     struct bounded_text *out);

/* The same on `to` when that is a terminal; else all in one line. A list of lines (bad settings) stays as it is. */
void text_parts_print(FILE *to, const char *before, const char *text, const char *after);

#endif

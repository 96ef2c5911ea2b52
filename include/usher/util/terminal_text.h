/* Text that others chose (names, URLs, etcd's words) for a terminal: no control character gets there, and its width is
 * known. */
#ifndef USHER_UTIL_TERMINAL_TEXT_H
#define USHER_UTIL_TERMINAL_TEXT_H

#include <stdbool.h>
#include <stddef.h>

#include "usher/util/bounded_text.h"

struct terminal {
    size_t columns;
    bool is_utf8; /* only after setlocale(LC_CTYPE) with a locale of UTF-8; else all beyond ASCII is shown as '?' */
    bool has_colour;
};

/* Control characters, what has no width, and what cannot be read become '?', a line's end or a tab a blank. Cut at
 * `out_bytes`, never within a character. */
void terminal_text_clean(const struct terminal *terminal, const char *from, char *out, size_t out_bytes);
/* Of a clean text. */
size_t terminal_text_cells(const struct terminal *terminal, const char *clean);
/* A clean text that takes at most `cells`, by leaving out its middle: what tells names apart is mostly at their ends.
 * In place. */
void terminal_text_shorten(const struct terminal *terminal, char *clean, size_t cells);
/* Appends a clean text in lines of the terminal's width; all but the first begin with `indent` blanks, and the first
 * one's cursor stands there. Ends with a newline. A word that is longer than a line is broken; what stands in backticks
 * is not: it is a command, and the terminal gives it back whole. */
void terminal_text_wrap(const struct terminal *terminal, const char *clean, size_t indent, struct bounded_text *out);

#endif

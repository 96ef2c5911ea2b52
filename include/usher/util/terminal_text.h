/* Cleans, measures, shortens and wraps untrusted text (names, URLs, etcd's messages) for a terminal. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "usher/util/bounded_text.h"

struct terminal {
    size_t columns;
    bool is_utf8; /* requires setlocale(LC_CTYPE) with a UTF-8 locale; otherwise non-ASCII text is shown as '?' */
    bool has_colour;
};

/* Copies the text, replacing control characters, zero-width characters and invalid bytes with '?', and line endings and
 * tabs with a space. Truncates to `out_bytes` at a character boundary. */
void terminal_text_clean(const struct terminal *terminal, const char *from, char *out, size_t out_bytes);
/* Returns the display width of a cleaned text. */
size_t terminal_text_cells(const struct terminal *terminal, const char *clean);
/* Shortens a cleaned text in place to at most `cells`. Elides the middle, as names mostly differ at their ends. */
void terminal_text_shorten(const struct terminal *terminal, char *clean, size_t cells);
/* Appends a cleaned text, wrapped to the terminal's width, and a final newline. The cursor must be at column `indent`,
 * and further lines are indented to it. A word longer than a line is broken. Text in backticks is a command, and is
 * never broken, so that it can be copied. */
void terminal_text_wrap(const struct terminal *terminal, const char *clean, size_t indent, struct bounded_text *out);

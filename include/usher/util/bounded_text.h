/* A growable buffer with a maximum size that is fixed at initialization, so that a hostile or broken peer cannot
 * exhaust the sidecar's memory. It is always zero-terminated, and binary-safe through `length_bytes`. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "usher/compiler.h"

struct bounded_text {
    char *data; /* NULL until the first add; read through bounded_text_c() */
    size_t length_bytes, capacity_bytes, max_bytes;
    /* An add exceeded the maximum or ran out of memory; later adds fail too, and the earlier content stays. */
    bool overflowed;
};

void bounded_text_init(struct bounded_text *text, size_t max_bytes);
void bounded_text_done(struct bounded_text *text);           /* frees; safe on a zeroed or done object */
void bounded_text_reset(struct bounded_text *text);          /* empties, keeps memory */
const char *bounded_text_c(const struct bounded_text *text); /* never NULL */
bool bounded_text_add(struct bounded_text *text, const char *data, size_t length_bytes);
bool bounded_text_add_c(struct bounded_text *text, const char *data);
bool bounded_text_printf(struct bounded_text *text, const char *format, ...) USHER_PRINTF(2, 3);

/* Appends to the string in a fixed buffer, after `separator` unless the string is empty. Truncates like snprintf(). */
void text_append(char *text, size_t text_bytes, const char *separator, const char *format, ...) USHER_PRINTF(4, 5);

/* Files and values as editors and shells save them. */
#pragma once

#include "usher/cluster/ids.h"
#include "usher/util/text_file.h"

/* Returns the text after its UTF-8 byte-order mark, if it has one. */
const char *typed_text_skip_mark(const char *text);
/* Removes a byte-order mark, and converts UTF-16 to UTF-8. The replaced bytes are erased, since they may be a secret.
 * False if the result exceeds the text's maximum; the text is then unchanged. */
USHER_MUST_CHECK bool typed_text_decode(struct bounded_text *text);
/* text_file_read() and typed_text_decode(). */
USHER_MUST_CHECK enum text_file_state typed_text_read(const char *path, size_t max_bytes, struct bounded_text *out_text,
                                                      struct usher_error *err);
/* Parses another program's switch: true or 1; false, 0 or nothing. Ignores case and surrounding whitespace. */
enum tri typed_text_switch(const char *text);
/* Parses a number from 0 to `max` that consists only of decimal digits. For other text or NULL, returns false and
 * leaves *out unchanged. */
USHER_MUST_CHECK bool typed_text_number(const char *text, uint64_t max, uint64_t *out);
/* Names a stray character from an editor or an environment file, without quoting the value. NULL if there is none. */
const char *typed_text_hint(const char *value);

/* Messages as strings with separators. New code uses util/message.h. */
#ifndef USHER_UTIL_TEXT_PARTS_H
#define USHER_UTIL_TEXT_PARTS_H

#include "usher/util/message.h"

#define TEXT_SEEN ". Seen: "
#define TEXT_NEXT ". Next: "
#define TEXT_COMMAND "To allow it once: "

#define text_part message_part
#define text_parts message_parts

struct text_parts text_parts_read(const char *text);
void text_parts_fit(const char *text, char *out, size_t out_bytes);
void text_parts_wrap(const struct terminal *terminal, const char *before, const char *text, const char *after,
                     struct bounded_text *out);
void text_parts_print(FILE *to, const char *before, const char *text, const char *after);

#endif

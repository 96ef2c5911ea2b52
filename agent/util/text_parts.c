#include "usher/util/text_parts.h"

struct text_parts text_parts_read(const char *text)
{
    struct message message;
    struct text_parts parts;

    message_parse_line(&message, text);
    parts = message_parts(&message);
    parts.headline.at = text;
    parts.seen.at = text + (parts.seen.at - message.text);
    parts.next.at = text + (parts.next.at - message.text);
    return parts;
}

void text_parts_fit(const char *text, char *out, size_t out_bytes)
{
    struct message message;

    message_parse_line(&message, text);
    message_copy_line(&message, out, out_bytes);
}

void text_parts_wrap(const struct terminal *terminal, const char *before, const char *text, const char *after,
                     struct bounded_text *out)
{
    struct message message;

    message_parse_line(&message, text);
    message_wrap(terminal, before, &message, after, out);
}

void text_parts_print(FILE *to, const char *before, const char *text, const char *after)
{
    struct message message;

    message_parse_line(&message, text);
    message_print(to, before, &message, after);
}

#include "usher/util/foreign_text.h"

#include <stdlib.h>
#include <string.h>

json_t *foreign_text(const char *text)
{
    json_t *value = json_string(text);
    char *plain = value == NULL ? strdup(text) : NULL;

    for (char *at = plain; at != NULL && *at != '\0'; at++)
        if ((unsigned char)*at >= 0x80)
            *at = '?';
    if (plain != NULL)
        value = json_string(plain);
    free(plain);
    return value;
}

json_t *foreign_text_part(struct message_part part)
{
    char text[MESSAGE_BYTES];

    snprintf(text, sizeof text, "%.*s", (int)part.bytes, part.at);
    return foreign_text(text);
}

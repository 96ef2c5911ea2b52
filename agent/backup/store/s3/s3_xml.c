#include "s3_call.h"

#include <stdio.h>
#include <string.h>

enum { TAG_BYTES = 64 };

/* The content is [*out_from, *out_to). */
static bool find_content(const char **at, const char *name, const char **out_from, const char **out_to)
{
    char opens[TAG_BYTES], closes[TAG_BYTES];
    const char *from, *to;

    snprintf(opens, sizeof opens, "<%s>", name);
    snprintf(closes, sizeof closes, "</%s>", name);
    from = strstr(*at, opens);
    to = from != NULL ? strstr(from, closes) : NULL;
    if (to == NULL)
        return false;
    *out_from = from + strlen(opens);
    *out_to = to;
    *at = to + strlen(closes);
    return true;
}

/* An unknown entity is left as it is. */
static char decode(const char **at)
{
    static const struct {
        const char *entity;
        char character;
    } entities[] = {{"&amp;", '&'},   {"&lt;", '<'},  {"&gt;", '>'},  {"&quot;", '"'},
                    {"&apos;", '\''}, {"&#34;", '"'}, {"&#39;", '\''}};

    for (size_t i = 0; i < sizeof entities / sizeof entities[0]; i++)
        if (strncmp(*at, entities[i].entity, strlen(entities[i].entity)) == 0) {
            *at += strlen(entities[i].entity);
            return entities[i].character;
        }
    return *(*at)++;
}

bool s3_element(const char *xml, const char *name, char *out, size_t out_bytes)
{
    const char *from, *to;
    size_t used = 0;

    if (!find_content(&xml, name, &from, &to))
        return false;
    for (; from < to && used + 1 < out_bytes; used++) {
        out[used] = decode(&from);
        if ((unsigned char)out[used] < ' ' || out[used] == '\x7f')
            out[used] = ' ';
    }
    out[used] = '\0';
    return true;
}

bool s3_next_element(const char **at, const char *name, char *out, size_t out_bytes)
{
    const char *from, *to;

    if (!find_content(at, name, &from, &to))
        return false;
    snprintf(out, out_bytes, "%.*s", (int)(to - from), from);
    return true;
}

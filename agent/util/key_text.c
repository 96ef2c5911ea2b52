#include "usher/util/key_text.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* Space for the longest escape, the closing quote, the ellipsis and the terminator. */
enum { RESERVED_BYTES = sizeof "\\xNN'..." };

static bool is_plain(const unsigned char *key, size_t bytes)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-:@%+=,";

    for (size_t i = 0; i < bytes; i++)
        if (memchr(plain, key[i], sizeof plain - 1) == NULL)
            return false;
    return bytes > 0;
}

const char *key_text(const void *key, size_t bytes, char out[KEY_TEXT_BYTES])
{
    const unsigned char *from = key;
    size_t used = 0, done = 0;

    if (bytes < KEY_TEXT_BYTES && is_plain(from, bytes)) {
        memcpy(out, from, bytes);
        out[bytes] = '\0';
        return out;
    }
    out[used++] = '$';
    out[used++] = '\'';
    for (; done < bytes && used + RESERVED_BYTES <= KEY_TEXT_BYTES; done++) {
        unsigned char byte = from[done];

        /* A quote is written in hexadecimal too: a shell without $'...' would end the word at \'. */
        if (byte < ' ' || byte > '~' || byte == '\'' || byte == '\\')
            used += (size_t)snprintf(out + used, KEY_TEXT_BYTES - used, "\\x%02x", byte);
        else
            out[used++] = (char)byte;
    }
    snprintf(out + used, KEY_TEXT_BYTES - used, "'%s", done < bytes ? "..." : "");
    return out;
}

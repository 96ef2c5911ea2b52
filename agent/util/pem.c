#include "usher/util/pem.h"

#include <ctype.h>
#include <openssl/bio.h>
#include <openssl/crypto.h>
#include <string.h>

/* Returns the length of the first line, with its newline. */
static size_t measure_line(const char *text, size_t bytes, bool *out_is_blank)
{
    const char *end = memchr(text, '\n', bytes);
    size_t length = end != NULL ? (size_t)(end - text) + 1 : bytes, spaces = 0;

    while (spaces < length && isspace((unsigned char)text[spaces]))
        spaces++;
    *out_is_blank = spaces == length;
    return length;
}

bool pem_drop_blank_lines(struct bounded_text *text)
{
    size_t kept = 0, length;

    for (size_t at = 0; at < text->length_bytes; at += length) {
        bool is_blank;
        length = measure_line(text->data + at, text->length_bytes - at, &is_blank);
        if (is_blank)
            continue;
        memmove(text->data + kept, text->data + at, length);
        kept += length;
    }
    if (kept == text->length_bytes)
        return false;
    OPENSSL_cleanse(text->data + kept, text->length_bytes - kept);
    text->data[kept] = '\0';
    text->length_bytes = kept;
    return true;
}

BIO *pem_open(const char *text, size_t bytes)
{
    BIO *copy = BIO_new(BIO_s_secmem());
    size_t length, written;

    for (size_t at = 0; copy != NULL && at < bytes; at += length) {
        bool is_blank;
        length = measure_line(text + at, bytes - at, &is_blank);
        if (!is_blank && BIO_write_ex(copy, text + at, length, &written) != 1) {
            BIO_free(copy);
            return NULL;
        }
    }
    return copy;
}

#include "usher/util/base64.h"

#include <limits.h>
#include <openssl/evp.h>
#include <stdlib.h>

bool base64_add(struct bounded_text *out, const char *bytes, size_t count)
{
    unsigned char *text = count > INT_MAX / 2 ? NULL : malloc(count / 3 * 4 + 5);
    bool is_added = false;

    if (text == NULL)
        out->overflowed = true;
    else
        is_added = bounded_text_add(out, (const char *)text,
                                    (size_t)EVP_EncodeBlock(text, (const unsigned char *)bytes, (int)count));
    free(text);
    return is_added;
}

/* OpenSSL counts the padding as bytes. */
int base64_read(const char *text, size_t length, unsigned char *out)
{
    int padding = 0, count = length % 4 == 0 && length <= INT_MAX
                                 ? EVP_DecodeBlock(out, (const unsigned char *)text, (int)length)
                                 : -1;

    while (count > padding && padding < 2 && text[length - 1 - (size_t)padding] == '=')
        padding++;
    return count < 0 ? -1 : count - padding;
}

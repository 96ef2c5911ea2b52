#include "random_text.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>

bool random_text(size_t bytes, char out[RANDOM_TEXT_BYTES], struct usher_error *err)
{
    unsigned char random[RANDOM_JWT_KEY_BYTES];
    bool is_done = bytes <= sizeof random && RAND_priv_bytes(random, sizeof random) == 1 &&
                   OPENSSL_buf2hexstr_ex(out, RANDOM_TEXT_BYTES, NULL, random, bytes, '\0') == 1;

    OPENSSL_cleanse(random, sizeof random);
    return is_done || usher_error_set(err, "cannot generate a password or key: the random number generator failed");
}

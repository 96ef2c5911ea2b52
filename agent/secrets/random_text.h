/* Random passwords and keys. */
#pragma once

#include "usher/util/error.h"

enum {
    RANDOM_PASSWORD_BYTES = 24,
    RANDOM_JWT_KEY_BYTES = 32, /* RFC 7518's minimum for HS256 */
    RANDOM_TEXT_BYTES = 2 * RANDOM_JWT_KEY_BYTES + 1,
};

/* Writes `bytes` random bytes in hexadecimal, at most RANDOM_JWT_KEY_BYTES. Cleanse `out` after use. */
USHER_MUST_CHECK bool random_text(size_t bytes, char out[RANDOM_TEXT_BYTES], struct usher_error *err);

/* X25519 keys of the age format (c2sp.org/age), as age-keygen prints them. In a text, keys are separated by anything
 * but letters, digits and hyphens, and "#" starts a comment. No error quotes the text. */
#pragma once

#include <stddef.h>

#include "usher/util/error.h"

enum { AGE_KEY_BYTES = 32, AGE_KEYS_MAX = 16 };

struct age_keys {
    size_t count;
    unsigned char key[AGE_KEYS_MAX][AGE_KEY_BYTES];
};

/* Fails unless `text` has at least one public key, and no other word. The error's text says what is expected. */
USHER_MUST_CHECK bool age_public_keys_parse(const char *text, struct age_keys *out, struct usher_error *err);
/* Appends the private keys in `text`, and skips other words. Fails for a damaged key. The caller erases `keys`. */
USHER_MUST_CHECK bool age_private_keys_add(struct age_keys *keys, const char *text, struct usher_error *err);
/* Whether `text` contains a private key, even a damaged one, and so must not be printed. */
bool age_has_private_key(const char *text);
#define AGE_PRIVATE_KEY_REFUSAL                                                                                        \
    "a private key is not accepted as a value, because other users can see it: --decryption-key takes a file or -, "   \
    "and --snapshot-recipients takes the public key (`age-keygen -y FILE`)"

#include "usher/util/age_key.h"

#include <ctype.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-"
#define PRIVATE "age-secret-key-"

enum { KEY_DIGITS = 52, CHECKSUM_DIGITS = 6 };

/* Bech32 (BIP 173). */
static uint32_t add_to_checksum(uint32_t sum, unsigned digit)
{
    static const uint32_t generator[] = {0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3};
    uint32_t next = (sum & 0x1ffffff) << 5 ^ digit;

    for (unsigned i = 0; i < 5; i++)
        next ^= (sum >> (25 + i) & 1) != 0 ? generator[i] : 0;
    return next;
}

static bool decode(const char *word, size_t length, const char *prefix, unsigned char out[AGE_KEY_BYTES])
{
    static const char digits[] = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
    size_t start = strlen(prefix), used = 0;
    uint32_t sum = 1, bits = 0, bit_count = 0;

    if (length != start + 1 + KEY_DIGITS + CHECKSUM_DIGITS || strncasecmp(word, prefix, start) != 0 ||
        word[start] != '1')
        return false;
    for (size_t i = 0; i <= start; i++)
        sum = add_to_checksum(sum, (unsigned char)prefix[i] >> 5);
    for (size_t i = 0; i < start; i++)
        sum = add_to_checksum(sum, (unsigned char)prefix[i] & 31U);
    for (size_t i = start + 1; i < length; i++) {
        const char *digit = strchr(digits, tolower((unsigned char)word[i]));
        if (digit == NULL)
            return false;
        sum = add_to_checksum(sum, (unsigned)(digit - digits));
        bits = bits << 5 | (uint32_t)(digit - digits);
        bit_count += 5;
        if (bit_count >= 8 && used < AGE_KEY_BYTES) {
            bit_count -= 8;
            out[used++] = (unsigned char)(bits >> bit_count);
        }
    }
    return sum == 1;
}

/* Moves *at to the next word, and returns its length; 0 = there is none. */
static size_t next_word(const char **at)
{
    while (**at != '\0' && strchr(WORD, **at) == NULL)
        *at += **at == '#' ? strcspn(*at, "\r\n") : 1;
    return strspn(*at, WORD);
}

/* In "age1a # one, age1b # two", the second key may be a recipient, or a retired key that must not decrypt anything. */
static bool comment_has_key(const char *line)
{
    const char *end = line + strcspn(line, "\r\n");
    unsigned char key[AGE_KEY_BYTES];

    for (const char *at = line + strcspn(line, "#"); at < end; at++)
        if (decode(at, strspn(at, WORD), "age", key))
            return true;
    return false;
}

bool age_public_keys_parse(const char *text, struct age_keys *out, struct usher_error *err)
{
    struct age_keys keys = {0};

    for (size_t length; (length = next_word(&text)) > 0; text += length) {
        if (keys.count == AGE_KEYS_MAX)
            return usher_error_set(err, "at most %d public keys", AGE_KEYS_MAX);
        if (!decode(text, length, "age", keys.key[keys.count++]))
            return usher_error_set(err,
                                   "public keys as `age-keygen -y` prints them (age1..., 62 characters), but key %zu "
                                   "is mistyped, or is an SSH, plugin or post-quantum key",
                                   keys.count);
        if (comment_has_key(text))
            return usher_error_set(err,
                                   "public keys outside comments, but the # after key %zu hides another key. Put that "
                                   "key on a line of its own, or delete it",
                                   keys.count);
    }
    if (keys.count == 0)
        return usher_error_set(err, "at least one public key, as `age-keygen -y` prints it (age1...)");
    *out = keys;
    return true;
}

bool age_private_keys_add(struct age_keys *keys, const char *text, struct usher_error *err)
{
    for (size_t length; (length = next_word(&text)) > 0; text += length) {
        if (strncasecmp(text, PRIVATE "1", strlen(PRIVATE "1")) != 0)
            continue;
        if (keys->count == AGE_KEYS_MAX)
            return usher_error_set(err, "it has more than %d private keys", AGE_KEYS_MAX);
        if (!decode(text, length, PRIVATE, keys->key[keys->count]))
            return usher_error_set(err, "private key %zu is truncated or mistyped", keys->count + 1);
        keys->count++;
    }
    return true;
}

/* The length tells a key from a file name such as age-secret-key-1.txt. */
bool age_has_private_key(const char *text)
{
    for (const char *at = text; (at = strcasestr(at, PRIVATE)) != NULL; at++)
        if (strspn(at + strlen(PRIVATE), WORD) >= KEY_DIGITS * 3 / 4)
            return true;
    return false;
}

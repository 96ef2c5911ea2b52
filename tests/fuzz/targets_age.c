/* The age file format and its keys. Each file of the corpus is the text "content", encrypted for the corpus's key. */
#include <string.h>

#include "backup/format/age.h"
#include "targets.h"

struct received {
    char head[16];
    size_t bytes;
};

static bool receive(void *self, const void *piece, size_t bytes, struct usher_error *err)
{
    struct received *received = self;

    (void)err;
    for (size_t i = 0; i < bytes && received->bytes + i < sizeof received->head; i++)
        received->head[received->bytes + i] = ((const char *)piece)[i];
    received->bytes += bytes;
    return true;
}

static void feed_file(const char *bytes, size_t length)
{
    const struct store_limits limits = {.deadline = deadline_never()};
    const struct age_source source = {"input", false, USHER_TESTS_DIR "/fuzz/corpus/age-keys/private", &limits};
    struct received received = {0};
    struct age_reader *reader = age_reader_new(&source, (struct byte_sink){&received, receive});
    size_t piece_bytes = length % 29 + 1;
    bool is_good = true;

    fuzz_require(reader != NULL, "there is memory");
    for (size_t at = 0; at < length && is_good; at += piece_bytes)
        is_good = age_reader_add(reader, bytes + at, length - at < piece_bytes ? length - at : piece_bytes, NULL);
    is_good = is_good && age_reader_end(reader, NULL);
    fuzz_require(is_good == (age_reader_failure(reader) == REASON_UNKNOWN), "every rejection has a reason");
    fuzz_require(age_reader_failure(reader) != REASON_STORE_KEY_MISSING, "the corpus's key is read");
    if (strncmp(bytes, AGE_VERSION_LINE, strlen(AGE_VERSION_LINE)) != 0)
        fuzz_require(is_good && received.bytes == length, "other input passes through");
    else
        fuzz_require(is_good ? received.bytes == 7 && memcmp(received.head, "content", 7) == 0 : received.bytes == 0,
                     "only authentic content is delivered");
    age_reader_free(reader);
}

static void feed_keys(const char *bytes, size_t length)
{
    struct age_keys keys;
    struct usher_error err = {0};

    (void)length;
    memset(&keys, FUZZ_UNTOUCHED, sizeof keys);
    if (age_public_keys_parse(bytes, &keys, &err))
        fuzz_require(keys.count > 0 && keys.count <= AGE_KEYS_MAX, "there is a recipient");
    else
        fuzz_require(fuzz_is_untouched(&keys, sizeof keys) && !age_has_private_key(err.text),
                     "a failure reveals nothing");
    keys.count = 0;
    if (age_private_keys_add(&keys, bytes, &err))
        fuzz_require(keys.count == 0 || age_has_private_key(bytes), "a private key is recognized as one");
    else
        fuzz_require(keys.count <= AGE_KEYS_MAX && !age_has_private_key(err.text), "a failure reveals nothing");
}

const struct fuzz_target fuzz_age[] = {
    {"age file", feed_file, {"fuzz/corpus/age"}, NULL},
    {"age keys", feed_keys, {"fuzz/corpus/age-keys"}, NULL},
    {0},
};

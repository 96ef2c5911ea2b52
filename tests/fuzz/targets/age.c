/* The age file format and its keys. No mutation of an encrypted file passes its MACs. So any other input is also taken
 * as a recipe, from which the target encrypts a file. */
#include <string.h>

#include "backup/format/age.h"
#include "fuzz/harness.h"
#include "fuzz/targets.h"
#include "usher/util/bounded_text.h"

/* The example of the age specification. Each encrypted file of the corpus is the text "content", for this key. */
#define PUBLIC_KEY "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj"
#define PRIVATE_KEY "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX"

enum { CHUNKS_MAX = 3, FILE_BYTES_MAX = 1024 * 1024 };

/* The rest of the input is inserted into the header, as further stanzas. */
struct recipe {
    uint8_t full_chunks, further_bytes; /* the size of the plaintext */
    int8_t length_change;               /* truncates or extends the finished file */
    uint8_t piece_pages;
};

static const unsigned char file_key[AGE_FILE_KEY_BYTES] = {1}, nonce[AGE_NONCE_BYTES] = {2};
static const unsigned char plaintext[CHUNKS_MAX * AGE_CHUNK_BYTES] = {1, [AGE_CHUNK_BYTES] = 2,
                                                                      [2 * AGE_CHUNK_BYTES] = 3};

/* The content that has not been delivered yet. */
struct expected {
    const void *at;
    size_t bytes;
};

static bool receive(void *self, const void *piece, size_t bytes, struct usher_error *err)
{
    struct expected *expected = self;

    (void)err;
    fuzz_require(bytes <= expected->bytes && memcmp(piece, expected->at, bytes) == 0,
                 "only authentic content is delivered");
    *expected = (struct expected){(const char *)expected->at + bytes, expected->bytes - bytes};
    return true;
}

static bool decrypt(const char *bytes, size_t length, size_t piece_bytes, struct expected expected)
{
    const struct store_limits limits = {.deadline = deadline_never()};
    char path[PATH_MAX];
    const struct age_source source = {"input", false, fuzz_path("key", path), &limits};
    struct age_reader *reader = age_reader_new(&source, (struct byte_sink){&expected, receive});
    bool is_good = true;

    fuzz_require(reader != NULL, "there is memory");
    for (size_t at = 0; at < length && is_good; at += piece_bytes)
        is_good = age_reader_add(reader, bytes + at, length - at < piece_bytes ? length - at : piece_bytes, NULL);
    is_good = is_good && age_reader_end(reader, NULL);
    fuzz_require(is_good == (age_reader_failure(reader) == REASON_UNKNOWN), "every rejection has a reason");
    fuzz_require(age_reader_failure(reader) != REASON_STORE_KEY_MISSING, "the key is read");
    fuzz_require(!is_good || expected.bytes == 0, "an accepted file is delivered completely");
    age_reader_free(reader);
    return is_good;
}

static void add(struct bounded_text *file, const void *bytes, size_t length)
{
    fuzz_require(bounded_text_add(file, bytes, length), "there is memory");
}

static void add_value_line(struct bounded_text *file, const char *prefix, const unsigned char *value)
{
    char text[AGE_BASE64_BYTES];

    age_base64(value, text);
    add(file, prefix, strlen(prefix));
    add(file, text, strlen(text));
    add(file, "\n", 1);
}

/* Computed once, because the key exchange is slow. */
static const struct age_stanza *own_stanza(void)
{
    static struct age_stanza stanza;
    static struct age_keys keys;

    if (keys.count == 0)
        fuzz_require(age_public_keys_parse(PUBLIC_KEY, &keys, NULL) && age_wrap(keys.key[0], file_key, &stanza),
                     "the file key can be wrapped");
    return &stanza;
}

static void add_header(struct bounded_text *file, const char *stanzas, size_t length)
{
    unsigned char mac[AGE_KEY_BYTES];

    add_value_line(file, AGE_VERSION_LINE "-> X25519 ", own_stanza()->share);
    add_value_line(file, "", own_stanza()->body);
    add(file, stanzas, length);
    add(file, "---", 3);
    fuzz_require(age_header_mac(file_key, file->data, file->length_bytes, mac), "the MAC can be computed");
    add_value_line(file, " ", mac);
}

static void add_payload(struct bounded_text *file, size_t length)
{
    static unsigned char sealed[AGE_CHUNK_BYTES + AGE_TAG_BYTES];
    struct age_stream stream;
    size_t at = 0;

    add(file, nonce, sizeof nonce);
    fuzz_require(age_stream_begin(&stream, file_key, nonce), "the payload key can be derived");
    do {
        size_t bytes = length - at < AGE_CHUNK_BYTES ? length - at : AGE_CHUNK_BYTES;
        fuzz_require(age_seal(&stream, plaintext + at, bytes, at + bytes == length, sealed), "a chunk can be sealed");
        add(file, sealed, bytes + AGE_TAG_BYTES);
        at += bytes;
    } while (at < length);
}

static void feed_recipe(const char *bytes, size_t length)
{
    struct bounded_text file = {.max_bytes = FILE_BYTES_MAX};
    struct expected content = {.at = plaintext};
    struct recipe recipe;
    size_t file_bytes;

    if (length < sizeof recipe)
        return;
    memcpy(&recipe, bytes, sizeof recipe);
    content.bytes = (size_t)recipe.full_chunks % CHUNKS_MAX * AGE_CHUNK_BYTES + recipe.further_bytes;
    add_header(&file, bytes + sizeof recipe, length - sizeof recipe);
    add_payload(&file, content.bytes);
    file_bytes = (size_t)((int64_t)file.length_bytes + recipe.length_change);
    add(&file, plaintext, INT8_MAX);
    if (decrypt(file.data, file_bytes, ((size_t)recipe.piece_pages + 1) * 4096, content))
        fuzz_require(recipe.length_change == 0, "a truncated or extended file is rejected");
    else
        fuzz_require(recipe.length_change != 0 || length > sizeof recipe, "a correct file is accepted");
    bounded_text_done(&file);
}

static void feed_keys(const char *bytes)
{
    struct age_keys keys;
    struct usher_error err = {0};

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

void fuzz_age(const char *bytes, size_t length)
{
    size_t piece_bytes = length % 29 + 1;

    fuzz_write_file("key", PRIVATE_KEY, strlen(PRIVATE_KEY));
    if (strncmp(bytes, AGE_VERSION_LINE, strlen(AGE_VERSION_LINE)) == 0) {
        (void)decrypt(bytes, length, piece_bytes, (struct expected){"content", strlen("content")});
        return;
    }
    fuzz_require(decrypt(bytes, length, piece_bytes, (struct expected){bytes, length}), "other input passes through");
    feed_recipe(bytes, length);
    feed_keys(bytes);
}

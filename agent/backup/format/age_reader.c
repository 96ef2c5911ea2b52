#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>

#include "age.h"
#include "backup/store/store_parts.h"
#include "usher/util/base64.h"

enum { SEALED_BYTES = AGE_CHUNK_BYTES + AGE_TAG_BYTES, BODY_COLUMNS = 64, STANZAS_MAX = 128 };

enum age_phase { AGE_UNKNOWN = 0, AGE_NOT_ENCRYPTED, AGE_HEADER, AGE_PAYLOAD };

struct age_reader {
    struct age_source source;
    struct byte_sink sink;
    enum reason failure;
    enum age_phase phase;
    struct age_stream stream;
    size_t bytes; /* in `input`, whose extra byte proves that a full chunk is not the last */
    unsigned char input[SEALED_BYTES + 1], output[AGE_CHUNK_BYTES];
};

static bool corrupt(struct age_reader *reader, const char *seen, struct usher_error *err)
{
    reader->failure = REASON_STORE_INCOMPLETE;
    return store_corrupt(reader->source.label, reader->source.is_object, "age", seen, err);
}

/* --- the header --------------------------------------------------------------------------------------------------- */
struct header {
    const char *at, *end; /* the unread input */
    const char *line;     /* the last one read, without its line feed */
    size_t line_bytes;
    bool has_passphrase;
    size_t count;
    struct age_stanza stanzas[STANZAS_MAX];
    unsigned char mac[AGE_KEY_BYTES];
};

static bool next_line(struct header *header)
{
    const char *end = memchr(header->at, '\n', (size_t)(header->end - header->at));

    if (end == NULL)
        return false;
    header->line = header->at;
    header->line_bytes = (size_t)(end - header->at);
    header->at = end + 1;
    return true;
}

static bool line_starts_with(const struct header *header, const char *prefix)
{
    return header->line_bytes >= strlen(prefix) && memcmp(header->line, prefix, strlen(prefix)) == 0;
}

/* Reads a line that is `prefix` and 32 bytes in canonical base64. */
static bool read_value(const struct header *header, const char *prefix, unsigned char out[AGE_KEY_BYTES])
{
    enum { DIGITS = AGE_BASE64_BYTES - 2 };
    char text[AGE_BASE64_BYTES] = {[DIGITS] = '='}, again[AGE_BASE64_BYTES];
    unsigned char value[AGE_KEY_BYTES + 1];

    if (header->line_bytes != strlen(prefix) + DIGITS || !line_starts_with(header, prefix))
        return false;
    memcpy(text, header->line + strlen(prefix), DIGITS);
    if (base64_read(text, DIGITS + 1, value) != AGE_KEY_BYTES || memcmp(age_base64(value, again), text, DIGITS) != 0)
        return false;
    memcpy(out, value, AGE_KEY_BYTES);
    return true;
}

/* Stanzas of other types are skipped. The MAC covers them. */
static bool read_stanza(struct header *header)
{
    if (line_starts_with(header, "-> X25519 ")) {
        size_t at = header->count++;
        return at < STANZAS_MAX && read_value(header, "-> X25519 ", header->stanzas[at].share) && next_line(header) &&
               read_value(header, "", header->stanzas[at].body);
    }
    header->has_passphrase |= line_starts_with(header, "-> scrypt ");
    while (next_line(header))
        if (header->line_bytes != BODY_COLUMNS)
            return header->line_bytes < BODY_COLUMNS;
    return false;
}

static bool parse_header(struct header *header)
{
    while (next_line(header)) {
        if (!line_starts_with(header, "-> "))
            return read_value(header, "--- ", header->mac) && header->end - header->at >= AGE_NONCE_BYTES;
        if (!read_stanza(header))
            return false;
    }
    return false;
}

static bool unwrap_with_any(const struct age_keys *keys, const struct header *header, unsigned char *out_file_key)
{
    for (size_t i = 0; i < keys->count * header->count; i++)
        if (age_unwrap(keys->key[i / header->count], &header->stanzas[i % header->count], out_file_key))
            return true;
    return false;
}

static bool find_file_key(struct age_reader *reader, const struct header *header, unsigned char *out,
                          struct usher_error *err)
{
    const struct age_source *source = &reader->source;
    struct age_keys keys = {0};
    bool has_keys = decryption_key_read(source->key_file, source->limits, &keys, err);
    bool is_found = has_keys && unwrap_with_any(&keys, header, out);
    size_t count = keys.count;

    OPENSSL_cleanse(&keys, sizeof keys);
    if (is_found)
        return true;
    reader->failure = has_keys ? REASON_STORE_KEY_WRONG : REASON_STORE_KEY_MISSING;
    if (!has_keys)
        return usher_error_wrap(err, "%s is encrypted", source->label);
    usher_error_set(err, "%s is encrypted for another key", source->label);
    usher_error_seen(err, "private keys in --decryption-key: %zu; recipients of the file: %zu; none match", count,
                     header->count);
    if (strcmp(source->key_file, "-") == 0)
        usher_error_seen(err, ". Of standard input, only the first line with a key is read: put several keys on one "
                              "line, as the plugin does, or use --decryption-key=/dev/stdin");
    return usher_error_next(err, "%s", reason_remedy(REASON_STORE_KEY_WRONG));
}

static bool unsupported(struct age_reader *reader, bool has_passphrase, struct usher_error *err)
{
    reader->failure = REASON_STORE_UNSUPPORTED;
    usher_error_set(err, "%s is in a format that etcd-usher does not read", reader->source.label);
    usher_error_seen(err, "age, encrypted %s",
                     has_passphrase ? "with a passphrase" : "only for SSH, plugin or post-quantum keys");
    return usher_error_next(err, "decrypt it with `age -d %sFILE >snapshot.db`, and use that file",
                            has_passphrase ? "" : "-i KEY ");
}

static bool read_header(struct age_reader *reader, struct usher_error *err)
{
    const char *input = (const char *)reader->input;
    struct header header = {.at = input + strlen(AGE_VERSION_LINE), .end = input + reader->bytes};
    unsigned char file_key[AGE_FILE_KEY_BYTES], mac[AGE_KEY_BYTES];
    bool is_done;

    if (!parse_header(&header))
        return corrupt(reader, "the header is incomplete, malformed or too large", err);
    if (header.has_passphrase || header.count == 0)
        return unsupported(reader, header.has_passphrase, err);
    is_done = find_file_key(reader, &header, file_key, err) &&
              ((age_header_mac(file_key, input, (size_t)(header.line - input) + strlen("---"), mac) &&
                CRYPTO_memcmp(mac, header.mac, sizeof mac) == 0 &&
                age_stream_begin(&reader->stream, file_key, (const unsigned char *)header.at)) ||
               corrupt(reader, "the header does not match its MAC", err));
    OPENSSL_cleanse(file_key, sizeof file_key);
    reader->bytes = (size_t)(header.end - header.at) - AGE_NONCE_BYTES;
    memmove(reader->input, header.at + AGE_NONCE_BYTES, reader->bytes);
    reader->phase = AGE_PAYLOAD;
    return is_done;
}

/* --- the payload -------------------------------------------------------------------------------------------------- */
static bool read_chunk(struct age_reader *reader, bool is_last, struct usher_error *err)
{
    size_t bytes = is_last ? reader->bytes - AGE_TAG_BYTES : AGE_CHUNK_BYTES;

    if (reader->bytes < AGE_TAG_BYTES || (bytes == 0 && reader->stream.chunk_count > 0))
        return corrupt(reader, "the last chunk is incomplete", err);
    if (!age_open(&reader->stream, reader->input, bytes, is_last, reader->output))
        return corrupt(reader,
                       !age_open(&reader->stream, reader->input, bytes, !is_last, reader->output)
                           ? "a chunk fails authentication: it was changed or truncated, or other data follows it"
                       : is_last ? "the file ends before its last chunk"
                                 : "other data follows the last chunk",
                       err);
    reader->input[0] = reader->input[SEALED_BYTES];
    reader->bytes = 1;
    return reader->sink.take(reader->sink.self, reader->output, bytes, err);
}

static bool detect(struct age_reader *reader, struct usher_error *err)
{
    size_t length = strlen(AGE_VERSION_LINE);
    bool is_age = reader->bytes >= length && memcmp(reader->input, AGE_VERSION_LINE, length) == 0;

    reader->phase = is_age ? AGE_HEADER : AGE_NOT_ENCRYPTED;
    return is_age || reader->sink.take(reader->sink.self, reader->input, reader->bytes, err);
}

struct age_reader *age_reader_new(const struct age_source *source, struct byte_sink sink)
{
    struct age_reader *reader = calloc(1, sizeof *reader);

    if (reader != NULL) {
        reader->source = *source;
        reader->sink = sink;
    }
    return reader;
}

bool age_reader_add(void *self, const void *piece, size_t bytes, struct usher_error *err)
{
    struct age_reader *reader = self;
    const unsigned char *data = piece;

    while (bytes > 0 && reader->phase != AGE_NOT_ENCRYPTED) {
        size_t space = sizeof reader->input - reader->bytes, now = bytes < space ? bytes : space;
        memcpy(reader->input + reader->bytes, data, now);
        reader->bytes += now;
        data += now;
        bytes -= now;
        if (reader->phase == AGE_UNKNOWN && reader->bytes >= strlen(AGE_VERSION_LINE) && !detect(reader, err))
            return false;
        if (now == space && reader->phase != AGE_NOT_ENCRYPTED &&
            !(reader->phase == AGE_HEADER ? read_header(reader, err) : read_chunk(reader, false, err)))
            return false;
    }
    return bytes == 0 || reader->sink.take(reader->sink.self, data, bytes, err);
}

bool age_reader_end(struct age_reader *reader, struct usher_error *err)
{
    return (reader->phase != AGE_UNKNOWN || detect(reader, err)) &&
           (reader->phase != AGE_HEADER || read_header(reader, err)) &&
           (reader->phase != AGE_PAYLOAD || read_chunk(reader, true, err));
}

enum reason age_reader_failure(const struct age_reader *reader) { return reader->failure; }

void age_reader_free(struct age_reader *reader)
{
    if (reader != NULL)
        OPENSSL_cleanse(reader, sizeof *reader);
    free(reader);
}

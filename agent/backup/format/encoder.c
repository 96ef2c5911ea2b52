#include "encoder.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <stdlib.h>
#include <string.h>
#define ZLIB_CONST
#include <zlib.h>

#include "age.h"
#include "usher/util/bounded_text.h"

enum { GZIP_BITS = MAX_WBITS + 16, MEMORY_LEVEL = 8, HEADER_BYTES = 128 * (AGE_KEYS_MAX + 1) };

struct encoder {
    z_stream deflater;
    struct byte_sink sink;
    bool encrypts;
    struct age_stream stream;
    /* The extra byte proves that a full chunk is not the last. */
    unsigned char packed[AGE_CHUNK_BYTES + 1], sealed[AGE_CHUNK_BYTES + AGE_TAG_BYTES];
};

static bool cannot_encrypt(struct usher_error *err)
{
    usher_error_set(err, "OpenSSL cannot encrypt for the keys in --snapshot-recipients");
    return usher_error_next(err, "use keys from age-keygen, and an OpenSSL that offers X25519 and ChaCha20-Poly1305, "
                                 "which FIPS mode does not");
}

static bool format_header(const struct age_keys *keys, const unsigned char *file_key, char out[HEADER_BYTES])
{
    char share[AGE_BASE64_BYTES], body[AGE_BASE64_BYTES];
    unsigned char mac[AGE_KEY_BYTES];
    struct age_stanza stanza;

    memcpy(out, AGE_VERSION_LINE, sizeof AGE_VERSION_LINE);
    for (size_t i = 0; i < keys->count; i++) {
        if (!age_wrap(keys->key[i], file_key, &stanza))
            return false;
        text_append(out, HEADER_BYTES, "", "-> X25519 %s\n%s\n", age_base64(stanza.share, share),
                    age_base64(stanza.body, body));
    }
    text_append(out, HEADER_BYTES, "", "---");
    if (!age_header_mac(file_key, out, strlen(out), mac))
        return false;
    text_append(out, HEADER_BYTES, " ", "%s\n", age_base64(mac, body));
    return true;
}

static bool begin_encryption(struct encoder *encoder, const char *recipients, struct usher_error *err)
{
    unsigned char file_key[AGE_FILE_KEY_BYTES], nonce[AGE_NONCE_BYTES];
    char header[HEADER_BYTES];
    struct age_keys keys;
    bool is_done;

    if (!age_public_keys_parse(recipients, &keys, err))
        return usher_error_wrap(err, "--snapshot-recipients expects");
    is_done = RAND_priv_bytes(file_key, sizeof file_key) == 1 && RAND_bytes(nonce, sizeof nonce) == 1 &&
              format_header(&keys, file_key, header) && age_stream_begin(&encoder->stream, file_key, nonce);
    OPENSSL_cleanse(file_key, sizeof file_key);
    if (!is_done)
        return cannot_encrypt(err);
    return encoder->sink.take(encoder->sink.self, header, strlen(header), err) &&
           encoder->sink.take(encoder->sink.self, nonce, sizeof nonce, err);
}

/* The fastest level: etcd holds a read transaction for as long as a snapshot takes. */
struct encoder *encoder_new(const char *recipients, struct byte_sink sink, struct usher_error *err)
{
    struct encoder *encoder = calloc(1, sizeof *encoder);

    if (encoder == NULL || deflateInit2(&encoder->deflater, Z_BEST_SPEED, Z_DEFLATED, GZIP_BITS, MEMORY_LEVEL,
                                        Z_DEFAULT_STRATEGY) != Z_OK) {
        free(encoder);
        usher_error_set(err, "out of memory");
        return NULL;
    }
    encoder->deflater.next_out = encoder->packed;
    encoder->deflater.avail_out = sizeof encoder->packed;
    encoder->sink = sink;
    encoder->encrypts = recipients[0] != '\0';
    if (!encoder->encrypts || begin_encryption(encoder, recipients, err))
        return encoder;
    encoder_free(encoder);
    return NULL;
}

static bool emit(struct encoder *encoder, size_t bytes, bool is_last, struct usher_error *err)
{
    if (!encoder->encrypts)
        return encoder->sink.take(encoder->sink.self, encoder->packed, bytes, err);
    return (age_seal(&encoder->stream, encoder->packed, bytes, is_last, encoder->sealed) || cannot_encrypt(err)) &&
           encoder->sink.take(encoder->sink.self, encoder->sealed, bytes + AGE_TAG_BYTES, err);
}

static bool run(struct encoder *encoder, const void *piece, size_t bytes, int flush, struct usher_error *err)
{
    z_stream *stream = &encoder->deflater;

    stream->next_in = piece;
    stream->avail_in = (uInt)bytes;
    while (bytes <= UINT_MAX && deflate(stream, flush) != Z_STREAM_ERROR) {
        if (stream->avail_out > 0)
            return true;
        if (!emit(encoder, AGE_CHUNK_BYTES, false, err))
            return false;
        encoder->packed[0] = encoder->packed[AGE_CHUNK_BYTES];
        stream->next_out = encoder->packed + 1;
        stream->avail_out = AGE_CHUNK_BYTES;
    }
    return usher_error_set(err, "gzip compression failed");
}

bool encoder_add(struct encoder *encoder, const void *piece, size_t bytes, struct usher_error *err)
{
    return run(encoder, piece, bytes, Z_NO_FLUSH, err);
}

bool encoder_end(struct encoder *encoder, struct usher_error *err)
{
    return run(encoder, NULL, 0, Z_FINISH, err) &&
           emit(encoder, sizeof encoder->packed - encoder->deflater.avail_out, true, err);
}

void encoder_free(struct encoder *encoder)
{
    if (encoder == NULL)
        return;
    (void)deflateEnd(&encoder->deflater);
    OPENSSL_cleanse(encoder, sizeof *encoder);
    free(encoder);
}

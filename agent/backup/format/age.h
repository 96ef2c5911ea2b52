/* The age v1 file format with X25519 recipients (c2sp.org/age), as streams in constant memory. A text header carries a
 * random file key, wrapped for each recipient. The payload follows in authenticated chunks, the last of them marked. */
#pragma once

#include "unpack.h"
#include "usher/util/age_key.h"

#define AGE_VERSION_LINE "age-encryption.org/v1\n"

enum { AGE_CHUNK_BYTES = 64 * 1024, AGE_TAG_BYTES = 16, AGE_FILE_KEY_BYTES = 16, AGE_NONCE_BYTES = 16 };
enum { AGE_BASE64_BYTES = 45 /* 32 bytes, with padding and a terminator */ };

/* --- primitives (age_cipher.c); false means that OpenSSL failed or rejected the input ----------------------------- */
struct age_stanza {
    unsigned char share[AGE_KEY_BYTES], body[AGE_FILE_KEY_BYTES + AGE_TAG_BYTES];
};

struct age_stream {
    unsigned char key[AGE_KEY_BYTES];
    uint64_t chunk_count; /* advances with each chunk that succeeds */
};

USHER_MUST_CHECK bool age_wrap(const unsigned char *public_key, const unsigned char *file_key, struct age_stanza *out);
USHER_MUST_CHECK bool age_unwrap(const unsigned char *private_key, const struct age_stanza *stanza,
                                 unsigned char *out_file_key);
/* `header` ends with "---". The MAC has AGE_KEY_BYTES. */
USHER_MUST_CHECK bool age_header_mac(const unsigned char *file_key, const void *header, size_t bytes,
                                     unsigned char *out);
USHER_MUST_CHECK bool age_stream_begin(struct age_stream *stream, const unsigned char *file_key,
                                       const unsigned char *nonce);
/* `bytes` counts the plaintext. The ciphertext is followed by its tag. */
USHER_MUST_CHECK bool age_seal(struct age_stream *stream, const unsigned char *in, size_t bytes, bool is_last,
                               unsigned char *out);
USHER_MUST_CHECK bool age_open(struct age_stream *stream, const unsigned char *in, size_t bytes, bool is_last,
                               unsigned char *out);
/* Writes 32 bytes in base64 without padding, and returns `out`. */
const char *age_base64(const unsigned char *bytes, char out[AGE_BASE64_BYTES]);

/* --- decrypting (age_reader.c) ------------------------------------------------------------------------------------ */
/* Decrypts an age file, and passes any other input through unchanged. Only authenticated chunks reach the sink. */
struct age_reader;

struct age_source {
    const char *label;    /* for messages */
    bool is_object;       /* it is not a snapshot */
    const char *key_file; /* --decryption-key */
    const struct store_limits *limits;
};

/* Returns NULL if out of memory. What `source` points to is borrowed. */
struct age_reader *age_reader_new(const struct age_source *source, struct byte_sink sink);
USHER_MUST_CHECK bool age_reader_add(void *self, const void *piece, size_t bytes, struct usher_error *err);
USHER_MUST_CHECK bool age_reader_end(struct age_reader *reader, struct usher_error *err);
enum reason age_reader_failure(const struct age_reader *reader); /* as unpack_failure() */
void age_reader_free(struct age_reader *reader);                 /* accepts NULL */

/* --- the private keys (decryption_key.c) -------------------------------------------------------------------------- */
/* Reads at least one key from `key_file`, or fails. The caller erases *out in both cases. */
USHER_MUST_CHECK bool decryption_key_read(const char *key_file, const struct store_limits *limits, struct age_keys *out,
                                          struct usher_error *err);

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <string.h>

#include "age.h"

enum { IV_BYTES = 12 };

/* HKDF-SHA-256 (RFC 5869) for one block of output. */
static bool derive(const unsigned char *secret, size_t secret_bytes, const void *salt, size_t salt_bytes,
                   const char *info, unsigned char out[AGE_KEY_BYTES])
{
    unsigned char extracted[AGE_KEY_BYTES], block[64];
    int length = snprintf((char *)block, sizeof block, "%s\x01", info);
    bool is_done = HMAC(EVP_sha256(), salt, (int)salt_bytes, secret, secret_bytes, extracted, NULL) != NULL &&
                   HMAC(EVP_sha256(), extracted, sizeof extracted, block, (size_t)length, out, NULL) != NULL;

    OPENSSL_cleanse(extracted, sizeof extracted);
    return is_done;
}

static bool run_cipher(struct age_stream *stream, bool seals, const unsigned char *in, size_t bytes, bool is_last,
                       unsigned char *out)
{
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new();
    unsigned char iv[IV_BYTES] = {[IV_BYTES - 1] = is_last ? 1 : 0}, tag[AGE_TAG_BYTES] = {0};
    int length = 0;
    bool is_done;

    for (unsigned i = 0; i < sizeof stream->chunk_count; i++)
        iv[IV_BYTES - 2 - i] = (unsigned char)(stream->chunk_count >> 8 * i);
    if (!seals)
        memcpy(tag, in + bytes, sizeof tag);
    is_done = cipher != NULL && EVP_CipherInit_ex(cipher, EVP_chacha20_poly1305(), NULL, stream->key, iv, seals) == 1 &&
              (seals || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, sizeof tag, tag) == 1) &&
              EVP_CipherUpdate(cipher, out, &length, in, (int)bytes) == 1 &&
              EVP_CipherFinal_ex(cipher, out + length, &length) == 1 &&
              (!seals || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, sizeof tag, out + bytes) == 1);
    EVP_CIPHER_CTX_free(cipher);
    stream->chunk_count += is_done ? 1 : 0;
    return is_done;
}

bool age_seal(struct age_stream *stream, const unsigned char *in, size_t bytes, bool is_last, unsigned char *out)
{
    return run_cipher(stream, true, in, bytes, is_last, out);
}

bool age_open(struct age_stream *stream, const unsigned char *in, size_t bytes, bool is_last, unsigned char *out)
{
    return run_cipher(stream, false, in, bytes, is_last, out);
}

bool age_stream_begin(struct age_stream *stream, const unsigned char *file_key, const unsigned char *nonce)
{
    stream->chunk_count = 0;
    return derive(file_key, AGE_FILE_KEY_BYTES, nonce, AGE_NONCE_BYTES, "payload", stream->key);
}

/* The salt is the ephemeral share and then the recipient. One of them is `peer`, and this fills in the other, at
 * `own_at`. OpenSSL rejects a shared secret of zeros, as the format requires. */
static bool agree(const unsigned char *private_key, const unsigned char *peer, size_t own_at,
                  unsigned char out_salt[2 * AGE_KEY_BYTES], struct age_stream *out)
{
    EVP_PKEY *own = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, private_key, AGE_KEY_BYTES);
    EVP_PKEY *other = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL, peer, AGE_KEY_BYTES);
    EVP_PKEY_CTX *exchange = own != NULL && other != NULL ? EVP_PKEY_CTX_new(own, NULL) : NULL;
    unsigned char shared[AGE_KEY_BYTES];
    size_t bytes = AGE_KEY_BYTES;
    bool is_done;

    memcpy(out_salt + AGE_KEY_BYTES - own_at, peer, AGE_KEY_BYTES);
    is_done = exchange != NULL && EVP_PKEY_get_raw_public_key(own, out_salt + own_at, &bytes) == 1 &&
              EVP_PKEY_derive_init(exchange) == 1 && EVP_PKEY_derive_set_peer(exchange, other) == 1 &&
              EVP_PKEY_derive(exchange, shared, &bytes) == 1 &&
              derive(shared, sizeof shared, out_salt, 2 * AGE_KEY_BYTES, "age-encryption.org/v1/X25519", out->key);
    if (!is_done)
        ERR_clear_error(); /* a later TLS call would report it as its own */
    OPENSSL_cleanse(shared, sizeof shared);
    EVP_PKEY_CTX_free(exchange);
    EVP_PKEY_free(other);
    EVP_PKEY_free(own);
    return is_done;
}

bool age_wrap(const unsigned char *public_key, const unsigned char *file_key, struct age_stanza *out)
{
    unsigned char ephemeral[AGE_KEY_BYTES], salt[2 * AGE_KEY_BYTES] = {0};
    struct age_stream wrapping = {0};
    bool is_done = RAND_priv_bytes(ephemeral, sizeof ephemeral) == 1 &&
                   agree(ephemeral, public_key, 0, salt, &wrapping) &&
                   age_seal(&wrapping, file_key, AGE_FILE_KEY_BYTES, false, out->body);

    memcpy(out->share, salt, AGE_KEY_BYTES);
    OPENSSL_cleanse(ephemeral, sizeof ephemeral);
    OPENSSL_cleanse(&wrapping, sizeof wrapping);
    return is_done;
}

bool age_unwrap(const unsigned char *private_key, const struct age_stanza *stanza, unsigned char *out_file_key)
{
    unsigned char salt[2 * AGE_KEY_BYTES];
    struct age_stream wrapping = {0};
    bool is_done = agree(private_key, stanza->share, AGE_KEY_BYTES, salt, &wrapping) &&
                   age_open(&wrapping, stanza->body, AGE_FILE_KEY_BYTES, false, out_file_key);

    OPENSSL_cleanse(&wrapping, sizeof wrapping);
    return is_done;
}

bool age_header_mac(const unsigned char *file_key, const void *header, size_t bytes, unsigned char *out)
{
    unsigned char key[AGE_KEY_BYTES];
    bool is_done = derive(file_key, AGE_FILE_KEY_BYTES, "", 0, "header", key) &&
                   HMAC(EVP_sha256(), key, sizeof key, header, bytes, out, NULL) != NULL;

    OPENSSL_cleanse(key, sizeof key);
    return is_done;
}

const char *age_base64(const unsigned char *bytes, char out[AGE_BASE64_BYTES])
{
    (void)EVP_EncodeBlock((unsigned char *)out, bytes, AGE_KEY_BYTES);
    out[AGE_BASE64_BYTES - 2] = '\0';
    return out;
}

#include "s3_sign.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>

#include "usher/store/result_json.h"
#include "usher/util/bounded_text.h"

enum { NAMES_BYTES = 384, CANONICAL_BYTES = 64 * 1024 };

static bool hash_canonical_request(const struct s3_signed_request *request, char out_names[NAMES_BYTES],
                                   char out_hash[STORE_SUM_TEXT_BYTES])
{
    unsigned char digest[SHA256_DIGEST_LENGTH] = {0};
    struct bounded_text text;
    bool is_done;

    out_names[0] = '\0';
    bounded_text_init(&text, CANONICAL_BYTES);
    (void)bounded_text_printf(&text, "%s\n%s\n%s\n", request->method, request->path, request->query);
    for (size_t i = 0; i < request->header_count; i++) {
        const struct s3_header *header = &request->headers[i];
        size_t used = strlen(out_names);
        if (header->value == NULL)
            continue;
        (void)bounded_text_printf(&text, "%s:%s\n", header->name, header->value);
        snprintf(out_names + used, NAMES_BYTES - used, "%s%s", used > 0 ? ";" : "", header->name);
    }
    is_done = bounded_text_printf(&text, "\n%s\n" S3_UNSIGNED_PAYLOAD, out_names) && /* fails if any addition did */
              EVP_Digest(text.data, text.length_bytes, digest, NULL, EVP_sha256(), NULL) == 1;
    store_sum_text(digest, out_hash);
    s3_secret_text_done(&text); /* it holds the session token */
    return is_done;
}

/* Each HMAC is the key of the next. */
static bool chain_hmacs(const char *secret, const char *const texts[], size_t count, char out[STORE_SUM_TEXT_BYTES])
{
    unsigned char key[S3_KEY_BYTES + 8], digest[SHA256_DIGEST_LENGTH] = {0};
    int key_bytes = snprintf((char *)key, sizeof key, "AWS4%s", secret);
    bool is_done = true;

    for (size_t i = 0; i < count && is_done; i++) {
        is_done =
            HMAC(EVP_sha256(), key, key_bytes, (const unsigned char *)texts[i], strlen(texts[i]), digest, NULL) != NULL;
        memcpy(key, digest, sizeof digest);
        key_bytes = sizeof digest;
    }
    store_sum_text(digest, out);
    OPENSSL_cleanse(key, sizeof key);
    return is_done;
}

bool s3_sign(const struct s3_access *access, const struct s3_signed_request *request, char out[S3_AUTHORIZATION_BYTES])
{
    char names[NAMES_BYTES], hash[STORE_SUM_TEXT_BYTES], signature[STORE_SUM_TEXT_BYTES], date[9],
        scope[S3_REGION_BYTES + 32], to_sign[256];
    const char *const texts[] = {date, access->region, "s3", "aws4_request", to_sign};

    if (!hash_canonical_request(request, names, hash))
        return false;
    snprintf(date, sizeof date, "%.8s", request->time);
    snprintf(scope, sizeof scope, "%s/%s/s3/aws4_request", date, access->region);
    snprintf(to_sign, sizeof to_sign, "AWS4-HMAC-SHA256\n%.16s\n%s\n%s", request->time, scope, hash);
    if (!chain_hmacs(access->secret, texts, sizeof texts / sizeof texts[0], signature))
        return false;
    snprintf(out, S3_AUTHORIZATION_BYTES, "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s",
             access->key, scope, names, signature);
    return true;
}

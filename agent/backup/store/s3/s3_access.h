/* The URL of an S3 bucket, and the credentials that sign requests to it. */
#pragma once

#include "s3_identity.h"
#include "usher/backup/store/store.h"
#include "usher/util/bounded_text.h"

enum { S3_URL_BYTES = PATH_BYTES + STORE_BUCKET_BYTES + 16, S3_REGION_BYTES = 64 };

struct s3_access {
    char base[S3_URL_BYTES]; /* the bucket's URL without a trailing slash; "/KEY" is appended */
    char host[S3_URL_BYTES]; /* HOST or HOST:PORT, as in the Host header */
    size_t origin_bytes;     /* length of the scheme, host and port in `base` */
    bool host_may_be_bucket; /* the endpoint starts with "BUCKET.", which may or may not be a coincidence */
    const char *encryption;  /* value of x-amz-server-side-encryption; NULL = none */
    char kms_key_id[PATH_BYTES];
    char region[S3_REGION_BYTES], cacert[PATH_BYTES];
    char key[S3_KEY_BYTES], secret[S3_KEY_BYTES], token[S3_TOKEN_BYTES]; /* "" = no session token */
    struct s3_identity identity;      /* if set, s3_renew() fills in key, secret and token */
    struct deadline renewal, expires; /* of the temporary credentials; zeroed = none obtained yet */
};

/* Reads the address from the settings. The endpoints of AWS follow AWS_USE_FIPS_ENDPOINT and
 * AWS_USE_DUALSTACK_ENDPOINT. Reads static credentials from the first of:
 *   1. standard input, if credentials_file is "-";
 *   2. a mounted Secret, if credentials_file is a directory with the files AWS_ACCESS_KEY_ID and so on;
 *   3. the variables AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN;
 *   4. the profile AWS_PROFILE in credentials_file, or else in ~/.aws/credentials (unless settings->identity is set).
 * If there are none, it selects an identity with s3_identity_select(). It sends no request. No file is cached, so a
 * changed file takes effect with the next snapshot or restore. On failure, err names the missing or invalid setting,
 * and contains no secret. */
USHER_MUST_CHECK bool s3_access_read(const char *bucket, const struct s3_settings *settings, char *const environment[],
                                     struct s3_access *out, struct usher_error *err);
void s3_access_erase(struct s3_access *access);
/* Like bounded_text_done(), but erases the text first. */
void s3_secret_text_done(struct bounded_text *text);

/* --- temporary credentials (s3_renew.c) --------------------------------------------------------------------------- */
/* Call it before each request to the object store. It does nothing for static credentials, and for temporary ones that
 * are not due. Transient failures are retried with back-off (s3_retry_wait()). If a renewal fails while the current
 * credentials are still valid, they stay in use, and a later call tries again. False if there are no valid credentials;
 * err then has the service's explanation, and no secret. */
USHER_MUST_CHECK bool s3_renew(struct s3_access *access, int64_t backoff_ms, const struct store_limits *limits,
                               struct usher_error *err);
/* The object store has rejected the credentials as expired: the next s3_renew() must replace them. */
void s3_renew_expire(struct s3_access *access);

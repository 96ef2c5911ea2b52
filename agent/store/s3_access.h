/* The URL of an S3 bucket, and the credentials that sign requests to it. */
#ifndef USHER_STORE_S3_ACCESS_H
#define USHER_STORE_S3_ACCESS_H

#include "s3_identity.h"
#include "usher/store/location.h"
#include "usher/util/bounded_text.h"
#include "usher/util/deadline.h"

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

/* Reads the address from the settings, and static credentials as s3_credentials_read() does. If there are none, it
 * selects an identity with s3_identity_select(). It sends no request. On failure, err names the missing or invalid
 * setting, and contains no secret. */
USHER_MUST_CHECK bool s3_access_read(const char *bucket, const struct s3_settings *settings, char *const environment[],
                                     struct s3_access *out, struct usher_error *err);
/* Fills in key, secret and token from the first of:
 *   1. standard input, if credentials_file is "-";
 *   2. a mounted Secret, if credentials_file is a directory with the files AWS_ACCESS_KEY_ID and so on;
 *   3. the variables AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN;
 *   4. the profile AWS_PROFILE in credentials_file, or else in ~/.aws/credentials (unless settings->identity is set).
 * If there are none, it succeeds and leaves the key empty. */
USHER_MUST_CHECK bool s3_credentials_read(const struct s3_settings *settings, char *const environment[],
                                          struct s3_access *out, struct usher_error *err);
/* Like bounded_text_done(), but erases the text first. */
void s3_secret_text_done(struct bounded_text *text);

#endif

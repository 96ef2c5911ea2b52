/* AWS Signature Version 4, with an unsigned payload.
 *
 * libcurl can sign too, but before 8.10 it misorders two headers when one name is a prefix of the other, as with
 * x-amz-server-side-encryption and x-amz-server-side-encryption-aws-kms-key-id. */
#ifndef USHER_STORE_S3_SIGN_H
#define USHER_STORE_S3_SIGN_H

#include <stddef.h>

#include "s3_access.h"

#define S3_UNSIGNED_PAYLOAD "UNSIGNED-PAYLOAD"

enum { S3_AUTHORIZATION_BYTES = 1280 };

struct s3_header {
    const char *name;  /* in lower case */
    const char *value; /* NULL = the header is not sent */
};

struct s3_signed_request {
    const char *method, *path, *query; /* percent-encoded; the query's parameters are sorted */
    const char *time;                  /* the value of x-amz-date: 20261231T235959Z */
    const struct s3_header *headers;   /* sorted by name */
    size_t header_count;
};

/* Computes the value of the Authorization header. Returns false if out of memory. */
USHER_MUST_CHECK bool s3_sign(const struct s3_access *access, const struct s3_signed_request *request,
                              char out[S3_AUTHORIZATION_BYTES]);

#endif

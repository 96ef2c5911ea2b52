/* Obtains and renews the temporary credentials of an identity (s3_identity.h). */
#ifndef USHER_STORE_S3_RENEW_H
#define USHER_STORE_S3_RENEW_H

#include "s3_access.h"
#include "usher/store/store.h"

/* Call it before each request to the object store. It does nothing for static credentials, and for temporary ones that
 * are not due. Transient failures are retried with back-off (s3_retry.h). If a renewal fails while the current
 * credentials are still valid, they stay in use, and a later call tries again. False if there are no valid credentials;
 * err then has the service's explanation, and no secret. */
USHER_MUST_CHECK bool s3_renew(struct s3_access *access, int64_t backoff_ms, const struct store_limits *limits,
                               struct usher_error *err);
/* The object store has rejected the credentials as expired: the next s3_renew() must replace them. */
void s3_renew_expire(struct s3_access *access);

#endif

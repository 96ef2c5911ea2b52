/* Which failures are transient, and how long to back off before the next attempt. */
#ifndef USHER_STORE_S3_RETRY_H
#define USHER_STORE_S3_RETRY_H

#include "s3_call.h"

enum { S3_ATTEMPTS_MAX = 5, S3_BACKOFF_MS = 500 };

enum s3_failure {
    S3_FAILURE_UNKNOWN = 0, /* permanent, or a local error */
    S3_FAILURE_TRANSIENT,   /* the server is busy or failed, or the connection did, or the credentials need renewal */
    S3_FAILURE_TIMEOUT,     /* transient too, but every attempt takes long */
};

/* Starts zeroed; zero it again after progress. */
struct s3_retry {
    unsigned failures, timeouts;
};

/* Classifies a call that failed. */
enum s3_failure s3_failure_of(const struct s3_call *call);
/* The same for any request: by libcurl's result if there was no response, else by its HTTP status. */
enum s3_failure s3_failure_of_result(CURLcode result);
enum s3_failure s3_failure_of_status(long status);
/* Whether a failed call sent everything needed to store an object, so that its outcome is unknown. */
bool s3_may_have_stored(const struct s3_call *call);

/* Decides whether to try again, and sleeps if so: between half and all of `backoff_ms`, doubled for each earlier
 * failure. False if the failure is permanent, after S3_ATTEMPTS_MAX attempts or two timeouts, and when the limits end
 * the wait. */
bool s3_retry_wait(struct s3_retry *retry, enum s3_failure failure, int64_t backoff_ms,
                   const struct store_limits *limits);

#endif

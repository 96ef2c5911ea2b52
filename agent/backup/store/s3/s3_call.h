/* One signed request to an S3 server. Request and response bodies are streamed, so nothing of a snapshot is kept here.
 * A write has its own connection, so that libcurl never resends it by itself. */
#pragma once

#include <curl/curl.h>
#include <stdbool.h>
#include <stddef.h>

#include "s3_access.h"
#include "usher/backup/store/store.h"
#include "usher/util/bounded_text.h"

enum { S3_REPLY_BYTES = 64 * 1024 }; /* enough for any response but a listing or an object */

struct s3_request {
    const char *method;     /* "GET", "POST", "DELETE", or "PUT", whose body is sent with s3_call_push() */
    const char *key;        /* the object key, not encoded; "" = the bucket */
    const char *query;      /* percent-encoded and sorted; NULL = none */
    const char *body;       /* POST only */
    uint64_t length_bytes;  /* PUT only: the size of the body */
    const char *sum;        /* PUT only: the MD5 of the body, in base64; NULL = not known in advance */
    bool is_conditional;    /* conditional write: fails if the object exists */
    const void *data;       /* PUT only: the complete body, for s3_execute() */
    const char *result;     /* the closing tag that confirms success; NULL = none is expected */
    bool stores_object;     /* its success makes the object visible */
    bool sets_encryption;   /* it carries the server-side encryption headers, if any are configured */
    bool skips_body;        /* GET only: succeeds as soon as the body starts */
    size_t max_reply_bytes; /* limit for a response body that is not passed to `take` */
    uint64_t resume_offset; /* GET only: the offset at which to resume */
    CURLM *connections;     /* GET and DELETE: reuses the connections of this borrowed handle; NULL = none */
    /* Optional: receives a response body of any length in pieces. `length_bytes` is the Content-Length; 0 = unknown. */
    bool (*take)(void *self, const void *piece, size_t bytes, uint64_t length_bytes, struct usher_error *err);
    void *self;
};

struct s3_call {
    const struct s3_access *access;
    const struct store_limits *limits;
    struct s3_request request;
    CURLM *multi;
    CURL *easy;
    struct curl_slist *headers;
    const char *piece;
    size_t piece_bytes;
    uint64_t sent_bytes, taken_bytes;
    uint64_t skipped_bytes; /* of a response that ignores the requested range */
    bool is_paused, is_over;
    bool has_stalled;    /* the idle timeout expired */
    bool is_unconfirmed; /* a 2xx response without proof that S3 carried the request out */
    int64_t last_progress_ms;
    curl_socket_t socket; /* the last one that libcurl opened */
    int queued_bytes;     /* in its send queue, when last checked */
    struct bounded_text reply;
    CURLcode result; /* valid once is_over is set */
    long status;
    struct usher_error *err; /* borrowed from the s3_call function in progress */
    bool has_local_error;    /* the failure was detected locally, and err already describes it */
    char problem[CURL_ERROR_SIZE];
};

/* Prepares the request; sends nothing. The arguments are borrowed until s3_call_end(), which a failure needs too. */
USHER_MUST_CHECK bool s3_call_begin(struct s3_call *call, const struct s3_access *access,
                                    const struct store_limits *limits, const struct s3_request *request,
                                    struct usher_error *err);
/* Sends part of a PUT body, and blocks until libcurl has consumed it. Returns false if the server responded early or
 * the transfer failed or stalled; s3_call_explain() then reports the cause. */
USHER_MUST_CHECK bool s3_call_push(struct s3_call *call, const void *data, size_t bytes, struct usher_error *err);
/* Waits for the whole response. True only if it confirms success: a 2xx status, no error inside it, an ETag for a PUT,
 * and the request's result element. */
USHER_MUST_CHECK bool s3_call_finish(struct s3_call *call, struct usher_error *err);
void s3_call_end(struct s3_call *call);
/* The value of a response header, or "". Valid until the next call of this function or s3_call_end(). */
const char *s3_call_header(const struct s3_call *call, const char *name);

/* Sets the libcurl options that requests to S3 and to the credential services share. `problem` is borrowed. */
USHER_MUST_CHECK bool s3_set_common_options(CURL *easy, const struct s3_access *access, char problem[CURL_ERROR_SIZE]);
/* Percent-encodes `text`: every byte becomes %XX, except letters, digits, -._~ and the characters in `also_kept`. */
void s3_encode(const char *text, const char *also_kept, struct bounded_text *out);

/* --- failed calls (s3_retry.c, s3_problem.c) ---------------------------------------------------------------------- */
/* Returns true if the HTTP status is valid. An error response counts even if the connection then broke. */
bool s3_call_has_response(const struct s3_call *call);
bool s3_call_has_code(const struct s3_call *call, const char *code);
bool s3_call_mentions(const struct s3_call *call, const char *text); /* in the response body, in any case */
/* The server rejects the temporary credentials of an identity. */
bool s3_call_needs_renewal(const struct s3_call *call);
bool s3_call_rejects_condition(const struct s3_call *call); /* the server does not support If-None-Match */

/* Sets err to the cause of a failed call: the server's own message, what it means and what to do. `location` is the
 * location named in the message. Always returns false. */
bool s3_call_explain(const struct s3_call *call, const struct store_location *location, struct usher_error *err);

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

/* Sleeps if a retry is allowed: between half and all of `backoff_ms`, doubled for each earlier failure. False if the
 * failure is permanent, after S3_ATTEMPTS_MAX attempts or two timeouts, and when the limits end the wait. */
bool s3_retry_wait(struct s3_retry *retry, enum s3_failure failure, int64_t backoff_ms,
                   const struct store_limits *limits);

/* Reads elements from S3's XML responses. Those needed have no attributes, and never contain one of the same name. */
/* Copies the text of the first element `name`. Entities are decoded, control characters become spaces, and the text is
 * truncated to fit. Returns false if there is no such element. */
bool s3_element(const char *xml, const char *name, char *out, size_t out_bytes);

/* Copies the content of the next element `name` unchanged, so that its children can be searched without running into
 * the following element, and moves *at behind it. Returns false if there is no such element. */
bool s3_next_element(const char **at, const char *name, char *out, size_t out_bytes);

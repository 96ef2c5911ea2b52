/* One signed request to an S3 server. Request and response bodies are streamed, so nothing of a snapshot is kept here.
 * Each request has its own connection, so that libcurl never resends one by itself. */
#ifndef USHER_STORE_S3_CALL_H
#define USHER_STORE_S3_CALL_H

#include <curl/curl.h>

#include "s3_access.h"
#include "usher/store/store.h"
#include "usher/util/bounded_text.h"

enum { S3_REPLY_BYTES = 64 * 1024 }; /* enough for any response but a listing or an object */

struct s3_request {
    const char *method;     /* "PUT": its body is pushed; "GET"; "POST"; "DELETE" */
    const char *key;        /* of the object, as it is; "" = the bucket */
    const char *query;      /* encoded and in order; NULL = none */
    const char *body;       /* of POST */
    uint64_t length_bytes;  /* of PUT */
    const char *sum;        /* of PUT: the MD5 of its body, in base64; NULL = it is not known before */
    bool replaces_nothing;  /* refused where the object exists */
    const void *data;       /* of PUT: the whole body, for s3_ask() */
    const char *result;     /* the closing tag that confirms success; NULL = none is expected */
    bool stores_object;     /* its success makes the object visible */
    bool sets_encryption;   /* it carries the server-side encryption headers, if any are configured */
    bool skips_body;        /* of GET: succeeds as soon as the body starts */
    size_t max_reply_bytes; /* of what is not taken */
    uint64_t from_bytes;    /* of GET: so much of it is there already */
    /* For a reply of any length. The first piece comes with the whole length, 0 = not known. */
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
    bool has_stalled;    /* the silence limit ended it */
    bool is_unconfirmed; /* a 2xx response without proof that S3 carried the request out */
    int64_t moved_at_ms;
    struct bounded_text reply;
    CURLcode result; /* of one that is over */
    long status;
    struct usher_error *err; /* of the function that runs */
    bool has_told;           /* err has the cause already: ours, not the server's */
    char problem[CURL_ERROR_SIZE];
};

/* Everything is borrowed until s3_call_end(), which belongs to each call that was begun, also in vain. Nothing goes out
 * yet. */
USHER_MUST_CHECK bool s3_call_begin(struct s3_call *call, const struct s3_access *access,
                                    const struct store_limits *limits, const struct s3_request *request,
                                    struct usher_error *err);
/* Returns when libcurl has taken it. False: the server answered before, or somebody kept silent: s3_call_explain() has
 * the cause. */
USHER_MUST_CHECK bool s3_call_push(struct s3_call *call, const void *data, size_t bytes, struct usher_error *err);
/* Waits for the whole response. True only if it confirms success: a 2xx status, no error inside it, an ETag for a PUT,
 * and the request's result element. */
USHER_MUST_CHECK bool s3_call_finish(struct s3_call *call, struct usher_error *err);
void s3_call_end(struct s3_call *call);
/* The value of a response header, or "". Valid until the next call of this function or s3_call_end(). */
const char *s3_call_header(const struct s3_call *call, const char *name);

/* These examine a call that failed. */
bool s3_call_has_response(
    const struct s3_call *call); /* its status is valid; a refusal counts even if the connection then broke */
bool s3_call_has_code(const struct s3_call *call, const char *code);
bool s3_call_needs_renewal(
    const struct s3_call *call); /* the server rejects the temporary credentials of an identity */
bool s3_call_rejects_condition(const struct s3_call *call); /* the server does not support If-None-Match */

/* For a query: %XX for all but letters, digits and -._~ */
void s3_encode(const char *text, const char *also_kept, struct bounded_text *out);

/* Why it failed, in the server's own words, what that means and what to do, into err; always false. `place` is what the
 * call is about. */
bool s3_call_explain(const struct s3_call *call, const struct store_place *place, struct usher_error *err);

#endif

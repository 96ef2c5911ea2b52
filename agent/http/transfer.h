/* Configures the libcurl handle of one request. Internal to http_client.c. */
#ifndef USHER_HTTP_TRANSFER_H
#define USHER_HTTP_TRANSFER_H

#include <curl/curl.h>

#include "grpc_call.h"
#include "server_certificate.h"
#include "tls_memory.h"

struct transfer {
    struct http_batch *batch;
    CURL *easy;
    struct http_request request; /* owns its copies of the URL, body and authorization */
    struct curl_slist *headers, *connect_to;
    struct bounded_text reply;
    size_t sent_bytes; /* of the body, if it is sent through the read callback */
    bool has_enough, began_tls;
    int64_t began_ms;
    char problem[CURL_ERROR_SIZE];
    enum http_distrust distrust;
    struct server_certificates *certificates; /* borrowed from the client */
    struct tls_set *tls;                      /* NULL = plain HTTP, or no TLS files */
    bool uses_previous, was_switched;         /* uses the previous certificates; the other set has already failed */
    char first_problem[CURL_ERROR_SIZE];
    bool speaks_grpc;
    bool has_status;              /* grpc-status was received */
    struct bounded_text question; /* the encoded gRPC request */
    struct http_reply refusal;    /* the reply to the JSON attempt; valid if its tcp_accepted is set */
    struct bounded_text refusal_text;
    struct grpc_reader grpc;
};

/* Returns NULL if out of memory. `easy` is created, but not yet configured. */
struct transfer *transfer_new(struct http_batch *batch, const struct http_request *request);
void transfer_free(struct transfer *transfer); /* cleanses secrets; accepts NULL */
/* Sets all libcurl options, replacing any earlier ones. `take` receives the body, and the transfer as its context. */
USHER_MUST_CHECK bool transfer_set(struct transfer *transfer, curl_write_callback take, int64_t left_ms);
/* Converts a finished gRPC response into a gateway's `reply` and *status. Returns false if it is incomplete. */
USHER_MUST_CHECK bool transfer_end_grpc(struct transfer *transfer, long *status);

#endif

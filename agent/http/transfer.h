/* One request of libcurl, for http_client.c alone: how it is put together. */
#ifndef USHER_HTTP_TRANSFER_H
#define USHER_HTTP_TRANSFER_H

#include <curl/curl.h>

#include "grpc_call.h"
#include "server_certificate.h"
#include "tls_memory.h"

struct transfer {
    struct http_batch *batch;
    CURL *easy;
    struct http_request request; /* its URL, body and authorization are the transfer's own */
    struct curl_slist *headers, *connect_to;
    struct bounded_text reply;
    size_t sent_bytes; /* of the body, where it is handed out piece by piece */
    bool has_enough, began_tls;
    int64_t began_ms;
    char problem[CURL_ERROR_SIZE];
    enum http_distrust distrust;
    struct server_certificates *certificates; /* the client's */
    struct tls_set *tls;                      /* NULL = plain HTTP, or without files of its own */
    bool uses_former, was_switched;           /* the former certificates; and the other ones failed before */
    char first_problem[CURL_ERROR_SIZE];
    bool speaks_grpc;
    bool has_status;              /* of gRPC: the reply's last word has come */
    struct bounded_text question; /* the message that goes out */
    struct http_reply refusal;    /* what the server said to the call as it was; unless nothing: tcp_accepted */
    struct bounded_text refusal_text;
    struct grpc_reading grpc;
};

/* NULL: no memory. `easy` is there, and nothing of the request is set on it yet. */
struct transfer *transfer_new(struct http_batch *batch, const struct http_request *request);
void transfer_free(struct transfer *transfer); /* cleanses what may be secret; NULL is fine */
/* All that libcurl has to know; the reply goes to `take`, with the transfer. Once more, it forgets what was set before.
 */
USHER_MUST_CHECK bool transfer_set(struct transfer *transfer, curl_write_callback take, int64_t left_ms);
/* The whole reply to a call by gRPC has come: `reply` and *status become what a gateway says. False: it broke off. */
USHER_MUST_CHECK bool transfer_end_grpc(struct transfer *transfer, long *status);

#endif

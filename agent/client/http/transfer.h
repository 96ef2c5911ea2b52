/* One request: its libcurl handle (transfer.c) and its response (transfer_reply.c). Internal to http_client.c. */
#pragma once

#include <curl/curl.h>

#include "grpc_call.h"
#include "host_set.h"
#include "tls_memory.h"

enum completion { FAILED = 0, UNRESOLVED, TIMED_OUT, INTERRUPTED, COMPLETE };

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
    enum http_rejection rejection;
    struct server_certificates *certificates; /* borrowed from the client */
    struct tls_set *tls;                      /* NULL = plain HTTP, or no TLS files */
    bool uses_previous, was_switched;         /* uses the previous certificates; the other set has already failed */
    char first_problem[CURL_ERROR_SIZE];
    bool speaks_grpc;
    bool has_status;               /* grpc-status was received */
    struct bounded_text grpc_body; /* the encoded gRPC request */
    struct http_reply refusal;     /* the reply to the JSON attempt; valid if its tcp_accepted is set */
    struct bounded_text refusal_text;
    struct grpc_reader grpc;
    bool verifies_host_first; /* a copy: the request's TLS settings may be gone by the handshake */
};

/* Returns NULL if out of memory. `easy` is created, but not yet configured. */
struct transfer *transfer_new(struct http_batch *batch, const struct http_request *request);
void transfer_free(struct transfer *transfer); /* cleanses secrets; accepts NULL */
/* Sets all libcurl options, replacing any earlier ones. */
USHER_MUST_CHECK bool transfer_set(struct transfer *transfer, int64_t left_ms);

/* libcurl's write callback; `self` is the transfer. */
size_t transfer_on_body(char *data, size_t size, size_t count, void *self);
/* Returns true if the DNS lookup has finished, and the TCP connection is not yet established. */
bool transfer_is_connecting(const struct transfer *transfer);
/* Describes a transfer that has ended. `problem` is the error text if libcurl has none. *reply borrows from it. */
void transfer_describe(struct transfer *transfer, enum completion completion, const char *problem,
                       struct http_reply *reply);

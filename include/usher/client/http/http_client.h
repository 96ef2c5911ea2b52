/* The libcurl HTTP client; use one per thread. It runs requests in parallel under one monotonic deadline, with
 * keep-alive and a body size limit, and no redirects or proxies. It tells "not sent" from "sent, outcome unknown". */
#pragma once

#include <stddef.h>

#include "usher/cluster/certificate_times.h"
#include "usher/util/bounded_text.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

enum { HTTP_BATCH_MAX = 256, HTTP_URL_BYTES = 512 };

/* TLS configuration. The strings are borrowed for the life of the client; empty or NULL = not set. When the files
 * change, the client opens new connections. A client tracks up to 4 configurations, identified by `ca_file`. If
 * `server_name` is set, the certificate is verified against it instead of the URL's host. */
struct http_tls {
    const char *ca_file, *cert_file, *key_file, *server_name;
    /* After a rotation, keep the last working files in memory, and try them if a server rejects the new ones. */
    bool keeps_previous;
    /* Limit to TLS 1.2. With 1.3 a server rejects the client certificate after the handshake, and its alert may be lost
     * when it closes the connection. */
    bool limits_to_tls12;
    /* Verify the URL's host during the handshake. libcurl does so afterwards, so never if the server rejects us. */
    bool verifies_host_first;
};

struct http_reply;

/* The gRPC form of a call, for a server that does not accept JSON over HTTP/1.1. The reply is converted to what a
 * gateway would return: JSON, one line {"result":...} for each message of a stream, and for an error {"code",
 * "message"} with a status other than 200. The client remembers servers that accept only gRPC. If gRPC fails too, the
 * first reply is returned. */
struct http_grpc {
    const char *path;  /* "/package.Service/Method" */
    const char *token; /* the metadata key that carries `authorization` */
    bool is_stream;    /* the response is a stream of messages */
    /* Opaque message types, passed to the two functions below. Each appends one message, or returns false. */
    const void *request_type, *response_type;
    bool (*encode)(const void *request_type, const char *json, struct bounded_text *out_message);
    /* NULL = `take_piece` receives the stream undecoded, with its framing. */
    bool (*decode)(const void *response_type, const char *message, size_t bytes, struct bounded_text *out_json);
    /* Returns true if the call should be retried over gRPC. A write is retried only if it certainly had no effect. */
    bool (*is_wanted)(const struct http_reply *reply, bool is_write);
};

struct http_request {
    const char *url;           /* copied */
    const char *method;        /* NULL = GET without a body, POST with one; else "PUT" */
    const char *body;          /* copied; NULL = none, else JSON */
    const char *authorization; /* value of the header, copied; NULL = none. Never logged */
    const struct http_tls *tls;
    /* Use a new connection, so that the request is sent at most once. libcurl resends any request, even a POST, if a
     * reused connection dies before the first byte of the response, and no option disables that. */
    bool is_write;
    /* For a write: reuse a connection that was active in the last two seconds, and still send at most once. If it dies
     * at that moment the outcome is unknown, whereas a new connection would have succeeded. */
    bool reuses_connection;
    /* Makes a full TLS handshake, so that http_client_certificate_times() is of this request, or zeroed. */
    bool needs_handshake;
    const struct http_grpc *grpc; /* borrowed; NULL = no gRPC fallback */
    bool is_grpc_first;           /* start with gRPC; the caller handles any fallback to JSON */
    size_t max_body_bytes;
    bool accepts_gzip; /* accept a compressed body, if libcurl supports gzip */
    /* Optional; called after each chunk of the body. True skips the rest, and completes the reply as ANSWERED. */
    bool (*is_enough)(const char *body, size_t bytes);
    /* Streams a body of any length: each chunk is passed on, and not stored. A reply with a status other than 200 is
     * buffered as usual. Returning false aborts the transfer. NULL = buffer the body. */
    bool (*take_piece)(void *tag, const char *piece, size_t bytes);
    void *tag; /* passed to the reply callback */
};

enum http_outcome {
    HTTP_UNKNOWN = 0, /* sent, but no complete response */
    HTTP_NOT_SENT,    /* certain: no byte of the request left this machine */
    HTTP_ANSWERED,
};

/* Which side rejected the other's certificate in a failed TLS handshake. */
enum http_rejection {
    HTTP_REJECTION_UNKNOWN = 0,
    HTTP_SERVER_UNTRUSTED,
    HTTP_CLIENT_REJECTED,
    HTTP_FILES_UNUSABLE, /* our certificate, key or CA file cannot be loaded; this says nothing about the server */
};

struct http_reply {
    enum http_outcome outcome;
    bool tcp_accepted; /* the server accepted the TCP connection */
    /* The failure says nothing about the server: DNS timed out, or this machine had no socket or memory. */
    bool is_inconclusive;
    bool was_refused;    /* connection refused, as opposed to a timeout or "no route" */
    bool name_not_found; /* no such name, or the name server failed */
    bool has_timed_out;  /* the deadline passed without a complete response or an error */
    bool was_cut_short;  /* interrupted before the deadline, so the missing response proves nothing */
    enum http_rejection rejection;
    bool has_invalid_dates; /* a certificate is expired or not yet valid; `problem` has the dates */
    bool speaks_http2;      /* the server supports only HTTP/2 */
    /* Closed after the request, without a response: the server died, or uses another protocol over TLS. */
    bool was_hung_up;
    bool is_too_large; /* the response exceeds the request's max_body_bytes */
    long status;       /* if ANSWERED */
    /* The server's Retry-After (seconds or a date) as a delay, capped at one hour; 0 = none. */
    int64_t retry_after_ms;
    char date[32];                    /* if ANSWERED: the Date header, for http_reply_date_s(); "" = none */
    const char *remote_ip, *local_ip; /* if ANSWERED: without ports; valid only in the callback */
    const char *body;                 /* if ANSWERED; valid only in the callback */
    size_t body_bytes;
    char problem[256]; /* the error text, if not ANSWERED */
    int64_t took_ms;
    int64_t connect_ms; /* the part of it until the TCP connection was established; 0 = reused or unknown */
};

/* Returns true for a complete response with status 200. */
bool http_reply_is_ok(const struct http_reply *reply);
/* Returns the server's time from the Date header, or 0 if there is none. */
int64_t http_reply_date_s(const struct http_reply *reply);

struct http_client;
struct http_batch;

typedef void (*http_on_reply)(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply);

/* An interruptible batch returns early when `wake_fd` becomes readable (-1 = none). */
USHER_MUST_CHECK bool http_client_new(int wake_fd, struct http_client **out_client, struct usher_error *err);
void http_client_free(struct http_client *client);
/* Returns true if the server of this URL accepted only gRPC at the last call. */
bool http_client_speaks_grpc(const struct http_client *client, const char *url);
/* Returns true if the server of this URL has responded to this client. The oldest of many servers is forgotten. */
bool http_client_has_reached(const struct http_client *client, const char *url);
/* Returns certificate_chain_times() of the last chain that this server presented; zeroed if there was none. */
struct certificate_times http_client_certificate_times(const struct http_client *client, const char *url);
/* Returns the number of servers that accept only the certificates from before the last rotation. */
size_t http_client_previous_tls_hosts(const struct http_client *client);
/* Returns true if the client certificate and key have been unusable for 10 s, as when only one was rotated. */
bool http_client_files_are_unusable(const struct http_client *client);

/* Starts a batch that ends by the deadline; add requests, then run it. A client has one batch at a time, apart from
 * batches that run with http_batch_step(). */
USHER_MUST_CHECK bool http_batch_begin(struct http_client *client, struct deadline deadline, http_on_reply on_reply,
                                       void *self, struct http_batch **out_batch, struct usher_error *err);
/* May be called from a callback. A request that cannot be created is reported as NOT_SENT immediately. */
void http_batch_add(struct http_batch *batch, const struct http_request *request);
/* Moves the batch's deadline to `deadline`, if that is earlier. */
void http_batch_end_by(struct http_batch *batch, struct deadline deadline);
/* Returns true while the request with this tag waits for its TCP connection. May be called from a callback. */
bool http_batch_is_connecting(const struct http_batch *batch, const void *tag);
/* Runs until all requests complete or the deadline passes, then frees the batch. Incomplete requests are reported as
 * UNKNOWN or NOT_SENT. With `can_be_interrupted`, it ends early when wake_fd becomes readable, and returns false if
 * that cut requests off: their failure then says nothing about the network. Responses that had already arrived are
 * reported normally. */
bool http_batch_run(struct http_batch *batch, bool can_be_interrupted);
/* Runs the batch no longer than `until`, for callers that cannot block. Returns true if it has ended, as with
 * http_batch_run(). Otherwise it continues in the next step, and while other batches of this client run, which may be
 * started meanwhile. It must end before http_client_free(): call http_batch_end_by() with an expired deadline, then
 * step once more. */
bool http_batch_step(struct http_batch *batch, struct deadline until);

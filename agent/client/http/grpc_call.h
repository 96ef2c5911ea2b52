/* gRPC framing, internal to the HTTP client. Frames a request, and converts response frames to the text that a gateway
 * would return. It does no network I/O, and does not interpret messages. */
#pragma once

#include "usher/client/http/http_client.h"

enum { GRPC_TIMEOUT_BYTES = 16 };

struct grpc_reader {
    const struct http_grpc *call;
    struct bounded_text frame; /* the part of the current frame received so far */
    size_t messages;
    bool is_broken; /* the data is not a valid response to this call */
};

/* Formats the Grpc-Timeout header value: at most eight digits and a unit. Long timeouts are given in seconds. */
void grpc_write_timeout(int64_t left_ms, char out[GRPC_TIMEOUT_BYTES]);
/* Appends the request body. Returns false if `json` is not a valid request for this call. */
USHER_MUST_CHECK bool grpc_write(const struct http_grpc *call, const char *json, struct bounded_text *out);

/* `max_bytes` limits the size of each message. */
void grpc_reader_init(struct grpc_reader *reader, const struct http_grpc *call, size_t max_bytes);
void grpc_reader_done(struct grpc_reader *reader);
/* Adds bytes, which may be split anywhere, and appends the text of each complete message. */
USHER_MUST_CHECK bool grpc_read(struct grpc_reader *reader, const char *bytes, size_t count,
                                struct bounded_text *out_text);
/* Call at the end of the response. Returns true if it was one message, or a stream, with no partial frame left. */
bool grpc_is_complete(const struct grpc_reader *reader);

/* Replaces `out_text` with the JSON of an error. `message` is the percent-encoded grpc-message, and may be NULL. */
void grpc_write_error(long code, const char *message, struct bounded_text *out_text);

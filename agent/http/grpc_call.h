/* gRPC, for the HTTP client alone: a call's message in its frame, and the frames of a reply as the text that a gateway
 * would have written. No network, and nothing of what stands in a message. */
#ifndef USHER_HTTP_GRPC_CALL_H
#define USHER_HTTP_GRPC_CALL_H

#include "usher/http/http_client.h"

enum { GRPC_TIMEOUT_BYTES = 16 };

struct grpc_reading {
    const struct http_grpc *call;
    struct bounded_text frame; /* the part of it that has come */
    size_t messages;
    bool is_broken; /* what came is no reply to this call */
};

/* The value of the header Grpc-Timeout: at most eight digits and a unit. Longer times go in seconds. */
void grpc_write_timeout(int64_t left_ms, char out[GRPC_TIMEOUT_BYTES]);
/* The request's body, appended. False: the JSON is no question of this call. */
USHER_MUST_CHECK bool grpc_write(const struct http_grpc *call, const char *json, struct bounded_text *out);

/* No message may be longer than that. */
void grpc_reading_init(struct grpc_reading *reading, const struct http_grpc *call, size_t max_bytes);
void grpc_reading_done(struct grpc_reading *reading);
/* Bytes as they come, cut anywhere; the text of each whole message is appended. */
USHER_MUST_CHECK bool grpc_read(struct grpc_reading *reading, const char *bytes, size_t count,
                                struct bounded_text *out_text);
/* Nothing more comes. The reply was whole: one message, or a stream of them, and nothing after the last. */
bool grpc_is_whole(const struct grpc_reading *reading);

/* The text of a refusal, in the place of what came before it. `words` as they stand in the header: %-encoded, may be
 * NULL. */
void grpc_write_refusal(long code, const char *words, struct bounded_text *out_text);

#endif

/* An idle gRPC stream, for which a stopping etcd waits. */
#include "usher/client/etcd/client_parts.h"

/* Longer than etcd waits with the largest election timeout that it accepts. */
enum { HELD_MS = 2 * 60 * 1000, STEP_MS = 2 };

static bool take_piece(void *tag, const char *piece, size_t bytes)
{
    struct held_stream *stream = tag;

    (void)piece;
    stream->is_open |= bytes > 0;
    return true;
}

static void on_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct held_stream *stream = tag;

    (void)self;
    (void)batch;
    (void)reply;
    stream->is_open = false;
}

/* etcd answers the request for a watch, and keeps the stream open even if it cancels that watch for lack of a token. */
bool etcd_client_hold_stream(void *self, const char *address, struct deadline deadline)
{
    struct etcd_client *client = self;
    struct held_stream *stream = &client->stream;
    char url[HTTP_URL_BYTES];
    struct http_request request =
        etcd_client_request(client, address, "/v3/watch", "{\"create_request\":{\"key\":\"AA==\"}}", url);

    if (stream->is_open)
        return true;
    etcd_client_release_stream(client);
    if (!http_batch_begin(client->http, deadline_in_ms(HELD_MS), on_reply, NULL, &stream->batch, NULL))
        return false;
    request.take_piece = take_piece;
    request.tag = stream;
    request.is_grpc_first = true;
    http_batch_add(stream->batch, &request);
    while (stream->batch != NULL && !stream->is_open && !deadline_is_over(deadline))
        if (http_batch_step(stream->batch, deadline_in_ms(STEP_MS)))
            stream->batch = NULL;
    return stream->is_open;
}

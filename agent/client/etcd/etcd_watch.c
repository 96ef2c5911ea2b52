#include "usher/client/etcd/etcd_watch.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>

#include "usher/client/etcd/client_parts.h"

enum { TICK_MS = 200, CREATE_MS = 30 * 1000 /* etcd confirms a watch before it reads any history */ };

/* etcd sends one message for each write. Reading a trickle in batches saves most of the client's wake-ups. */
enum { BATCH_MS = 25, BULK_BYTES = 32 * 1024 };

struct watch {
    struct watch_stream stream;
    size_t read_bytes; /* in the last step */
    bool is_over;      /* stream.end and err are final */
    enum etcd_refusal refusal;
    struct usher_error *err;
};

static bool take_piece(void *tag, const char *piece, size_t bytes)
{
    struct watch *watch = tag;

    watch->read_bytes += bytes;
    watch->is_over = watch->is_over ||
                     !watch_stream_add(&watch->stream, (struct byte_view){(const uint8_t *)piece, bytes}, watch->err);
    return !watch->is_over;
}

static void on_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct watch *watch = tag;
    char message[PROBLEM_BYTES] = "etcd closed the stream";

    (void)self;
    (void)batch;
    if (watch->is_over)
        return;
    if (reply->outcome == HTTP_ANSWERED && reply->status != 200)
        watch->refusal = etcd_reply_refusal(reply, message);
    usher_error_set(watch->err, "the watch %s: %s", watch->stream.is_created ? "was interrupted" : "cannot start",
                    reply->outcome == HTTP_ANSWERED ? message : reply->problem);
}

/* Returns true once the transfer has ended. */
static bool step(struct http_batch *batch, struct watch *watch)
{
    bool is_idle = watch->read_bytes == 0 && !watch->is_over;

    if (!is_idle && !watch->is_over && watch->read_bytes < BULK_BYTES)
        (void)poll(NULL, 0, BATCH_MS);
    watch->read_bytes = 0;
    return http_batch_step(batch, deadline_in_ms(is_idle ? TICK_MS : 0));
}

static void run(struct etcd_client *client, const char *address, struct deadline deadline, struct watch *watch)
{
    const struct watch_request *request = watch->stream.request;
    const struct deadline created_by = deadline_in_ms(CREATE_MS);
    char url[HTTP_URL_BYTES], body[128];
    struct http_request http;
    struct http_batch *batch;

    if (!http_batch_begin(client->http, deadline, on_reply, NULL, &batch, watch->err))
        return;
    snprintf(body, sizeof body,
             "{\"create_request\":{\"key\":\"AA==\",\"range_end\":\"AA==\",\"start_revision\":\"%" PRIu64 "\"}}",
             request->first);
    http = etcd_client_request(client, address, "/v3/watch", body, url);
    http.take_piece = take_piece;
    http.tag = watch;
    http.is_grpc_first = true;
    http_batch_add(batch, &http);
    while (!step(batch, watch)) {
        if (!watch->is_over && !watch->stream.is_created && deadline_is_over(created_by))
            usher_error_set(watch->err, "etcd did not confirm the watch within %d s", CREATE_MS / 1000);
        else if (!watch->is_over && request->on_tick(request->sink.self))
            continue;
        else if (!watch->is_over)
            watch->stream.end = WATCH_ENDED;
        watch->is_over = true;
        http_batch_end_by(batch, deadline_in_ms(0));
    }
}

/* etcd rejects a token by canceling the watch, with the text of a gRPC error as the reason. */
static bool was_token_rejected(const struct watch *watch)
{
    const struct watch_stream *stream = &watch->stream;

    return stream->revision == 0 &&
           etcd_refusal_is_about_token(stream->is_canceled ? etcd_refusal_of(stream->cancel_reason) : watch->refusal);
}

enum watch_end etcd_client_watch(struct etcd_client *client, const char *address, const struct watch_request *request,
                                 struct deadline deadline, uint64_t *out_compacted, struct usher_error *err)
{
    struct watch watch;

    (void)etcd_client_authenticate(client, &address, 1, COMMAND_LOGIN_MS);
    for (bool is_first = true;; is_first = false) {
        watch = (struct watch){.err = err};
        watch_stream_init(&watch.stream, request);
        run(client, address, deadline, &watch);
        watch_stream_done(&watch.stream);
        if (!is_first || !was_token_rejected(&watch))
            break;
        etcd_client_token_refused(client, address);
        etcd_client_voter_refused(client, address);
        if (!etcd_client_authenticate(client, &address, 1, COMMAND_LOGIN_MS))
            break;
    }
    if (watch.stream.end == WATCH_COMPACTED)
        *out_compacted = watch.stream.compacted;
    if (watch.stream.end == WATCH_FAILED && watch.stream.revision == 0)
        etcd_client_explain_login(client, err);
    return watch.stream.end;
}

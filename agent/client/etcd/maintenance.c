#include "usher/client/etcd/maintenance.h"

#include <stdio.h>

#include "usher/client/etcd/client_parts.h"

enum { STEP_MS = 200 };

/* Logs in again if etcd rejected the token, and so did not execute the call. Returns true for a new token. */
static bool renew_rejected_token(struct etcd_client *client, const char *address, enum etcd_refusal refusal)
{
    if (!etcd_refusal_is_about_token(refusal))
        return false;
    etcd_client_token_refused(client, address);
    etcd_client_voter_refused(client, address);
    return etcd_client_authenticate(client, &address, 1, COMMAND_LOGIN_MS);
}

/* --- snapshot --- */
struct download {
    struct snapshot_stream stream;
    int64_t received_at_ms;
    bool is_done;
    enum etcd_refusal refusal;
    struct usher_error *err;
    bool has_error; /* err is already set */
};

static bool take_piece(void *tag, const char *piece, size_t bytes)
{
    struct download *download = tag;

    if (download->has_error)
        return false; /* already aborted */
    download->has_error = !snapshot_stream_add(&download->stream, piece, bytes, download->err);
    download->received_at_ms = monotonic_ms(); /* after the write, because nothing can be received during it */
    return !download->has_error;
}

static void on_snapshot_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct download *download = tag;
    char message[PROBLEM_BYTES];

    (void)self;
    (void)batch;
    if (http_reply_is_ok(reply)) {
        download->is_done = snapshot_stream_end(&download->stream, download->err);
    } else if (reply->outcome == HTTP_ANSWERED) {
        download->refusal = etcd_reply_refusal(reply, message);
        usher_error_set(download->err, "etcd rejected the snapshot request: %s", message);
    } else if (!download->has_error) {
        usher_error_set(download->err, "the snapshot stream was interrupted after %llu bytes: %s",
                        (unsigned long long)download->stream.sum.bytes, reply->problem);
    }
}

/* Runs the transfer until it ends or hits one of the limits. */
static void run(struct http_batch *batch, struct download *download, const struct snapshot_limits *limits)
{
    while (!http_batch_step(batch, deadline_in_ms(STEP_MS))) {
        unsigned long long bytes = download->stream.sum.bytes;
        if (monotonic_ms() - download->received_at_ms >= limits->silence_ms)
            usher_error_set(download->err,
                            "the snapshot stream stalled: etcd sent nothing for %lld s, after %llu bytes",
                            (long long)limits->silence_ms / 1000, bytes);
        else if (limits->is_over != NULL && limits->is_over(limits->self))
            usher_error_set(download->err, "the snapshot was canceled after %llu bytes", bytes);
        else
            continue;
        download->has_error = true;
        http_batch_end_by(batch, deadline_in_ms(0));
    }
}

static bool read_by(struct etcd_client *client, const char *address, bool is_grpc, struct download *download,
                    const struct snapshot_limits *limits)
{
    struct http_batch *batch;
    struct http_request request;
    char url[HTTP_URL_BYTES];

    if (!http_batch_begin(client->http, limits->deadline, on_snapshot_reply, NULL, &batch, download->err))
        return false;
    request = etcd_client_request(client, address, "/v3/maintenance/snapshot", "{}", url);
    request.take_piece = take_piece;
    request.tag = download;
    request.is_grpc_first = is_grpc;
    download->received_at_ms = monotonic_ms();
    http_batch_add(batch, &request);
    run(batch, download, limits);
    return download->is_done;
}

/* Tries gRPC, as JSON costs the member five times as much; then JSON if no data arrived (a proxy may lack gRPC). */
static bool read_once(struct etcd_client *client, const char *address, struct download *download,
                      const struct snapshot_limits *limits)
{
    download->refusal = REFUSAL_UNKNOWN;
    return read_by(client, address, true, download, limits) ||
           (download->refusal == REFUSAL_UNKNOWN && !download->has_error && download->stream.sum.bytes == 0 &&
            read_by(client, address, false, download, limits));
}

bool etcd_client_snapshot(struct etcd_client *client, const char *address, const struct snapshot_sink *sink,
                          const struct snapshot_limits *limits, struct usher_error *err)
{
    struct download download = {.err = err};
    bool is_done = snapshot_stream_init(&download.stream, sink, err);

    (void)etcd_client_authenticate(client, &address, 1, COMMAND_LOGIN_MS);
    if (is_done && !read_once(client, address, &download, limits))
        is_done =
            renew_rejected_token(client, address, download.refusal) && read_once(client, address, &download, limits);
    /* With a client certificate, etcd takes a client that could not log in for the certificate's user. */
    if (!is_done && download.stream.sum.bytes == 0)
        etcd_client_explain_login(client, err);
    snapshot_stream_done(&download.stream);
    return is_done;
}

/* --- key hash --- */
struct hashing {
    struct key_hash *out;
    enum etcd_refusal refusal;
};

static void on_hash_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct hashing *hashing = self;
    char message[PROBLEM_BYTES];

    (void)index;
    if (reply->outcome != HTTP_ANSWERED)
        return;
    if (reply->status == 200) {
        if (!etcd_wire_read_key_hash(reply->body, reply->body_bytes, hashing->out))
            hashing->out->answer = KEYS_UNKNOWN;
        return;
    }
    hashing->refusal = etcd_reply_refusal(reply, message);
    if (hashing->refusal == REFUSAL_NO_REVISION)
        hashing->out->answer = KEYS_NO_REVISION;
    else if (reply->status == 404 && !etcd_wire_is_object(reply->body, reply->body_bytes))
        hashing->out->answer = KEYS_NOT_OFFERED; /* the gateway lacks this path */
}

void etcd_client_hash_keys(void *client, const char *address, uint64_t revision, struct deadline deadline,
                           struct key_hash *out)
{
    struct hashing hashing = {.out = out};
    char body[64];
    const struct etcd_request request = {.path = "/v3/maintenance/hashkv", .body = body, .can_be_interrupted = true};

    *out = (struct key_hash){0};
    snprintf(body, sizeof body, "{\"revision\":\"%llu\"}", (unsigned long long)revision);
    (void)etcd_client_authenticate(client, &address, 1, COMMAND_LOGIN_MS);
    etcd_send_all(client, &address, 1, &request, deadline, on_hash_reply, &hashing);
    if (renew_rejected_token(client, address, hashing.refusal))
        etcd_send_all(client, &address, 1, &request, deadline, on_hash_reply, &hashing);
}

/* --- compaction and defragmentation --- */
/* Interruptible, as these calls can take minutes; the outcome is then unknown. Since 3.6, Defragment returns "{}". */
static void call_interruptibly(struct etcd_client *client, const char *address, const char *path, const char *body,
                               struct deadline deadline, struct etcd_answer *out)
{
    const struct etcd_request request = {.path = path, .body = body, .can_be_interrupted = true};
    etcd_send_write(client, address, request, REPLY_BARE, deadline, out, NULL);
}

/* Without "physical", etcd responds as soon as it has recorded the revision, and an immediate defragmentation keeps the
 * compacted data. Each member compacts on its own. A member that rejects the call because the revision is already
 * compacted has still waited for its own compaction to finish. */
void etcd_client_compact(void *client, const char *address, uint64_t revision, struct deadline deadline,
                         struct etcd_answer *out)
{
    char body[96];

    snprintf(body, sizeof body, "{\"revision\":\"%llu\",\"physical\":true}", (unsigned long long)revision);
    call_interruptibly(client, address, "/v3/kv/compaction", body, deadline, out);
}

void etcd_client_defragment(void *client, const char *address, struct deadline deadline, struct etcd_answer *out)
{
    call_interruptibly(client, address, "/v3/maintenance/defragment", "{}", deadline, out);
}

/* Uploads a snapshot in one of two modes.
 *
 * Streamed: one PUT, straight from etcd. It needs no memory and the fewest permissions, but it cannot be replayed, so
 * after a failure the caller restarts the whole snapshot. Buffered: from memory, with Content-MD5, as a multipart
 * upload if it exceeds one part. Each request is retried by itself. This is for small, very large and compressed
 * snapshots, for servers that reject the streamed PUT, and for connections that keep breaking. */
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "s3.h"
#include "s3_call.h"

enum { PARTS_BYTES = 4 * 1024 * 1024, ABORT_MS = 10 * 1000, STREAMED_ATTEMPTS = 2 };

/* --- interpreting error responses --------------------------------------------------------------------------------- */
/* If-None-Match may be dropped only for a generated name, which cannot belong to an older snapshot. */
static bool drop_condition(struct s3 *s3, const struct s3_call *call)
{
    bool is_dropped = s3->write.is_new_name && s3_call_rejects_condition(call);

    s3->mode.omits_condition |= is_dropped;
    return is_dropped;
}

/* Object Lock requires Content-MD5, and proxies limit the size of a request. */
static bool needs_buffering(const struct s3_call *call)
{
    return s3_call_has_response(call) && ((call->status == 400 && (s3_call_mentions(call, "Content-MD5") ||
                                                                   s3_call_has_code(call, "MissingContentMD5"))) ||
                                          call->status == 413 || s3_call_has_code(call, "EntityTooLarge"));
}

static bool exists_already(const struct s3 *s3, struct usher_error *err)
{
    char location[STORE_TEXT_BYTES];

    store_location_format(s3->write.target, location);
    if (s3->mode.may_be_stored) {
        usher_error_set(err, "the upload of %s was not confirmed", location);
        usher_error_seen(err, "an attempt got no response, and now an object with this name exists");
        return usher_error_next(
            err, "verify it with `etcd-usher snapshot %s --check`, or take a snapshot under another name", location);
    }
    usher_error_set(err, "%s already exists, and was not overwritten", location);
    return usher_error_next(err, "give the new snapshot another name");
}

/* Quotes the refusal in err, but not its advice: the permission to create objects may well be there. */
static bool refused_after_loss(const struct s3 *s3, struct usher_error *err)
{
    char location[STORE_TEXT_BYTES], refusal[MESSAGE_BYTES / 4];
    struct message_parts parts;

    if (err == NULL)
        return false;
    parts = message_parts(&err->message);
    snprintf(refusal, sizeof refusal, "%.*s", (int)parts.seen.bytes, parts.seen.at);
    store_location_format(s3->write.target, location);
    usher_error_set(err, "the upload of %s was not confirmed", location);
    usher_error_seen(err, "the outcome of an attempt is unknown, and the next was refused: %s", refusal);
    return usher_error_next(err, "check whether the object exists: the credentials may not be allowed to replace it");
}

/* Records whether a restart can help after a call failed permanently. err already describes the failure. */
static bool record_failure(struct s3 *s3, const struct s3_call *call, struct usher_error *err)
{
    bool has_response = s3_call_has_response(call);

    s3->write.is_taken = has_response && (call->status == 412 || s3_call_has_code(call, "ConditionalRequestConflict"));
    s3->write.is_forbidden = has_response && call->status == 403;
    /* The upload was aborted, or completed by an attempt that got no response. */
    if (has_response && s3_call_has_code(call, "NoSuchUpload"))
        s3->write.failure = S3_FAILURE_TRANSIENT;
    if (s3->mode.may_be_stored && s3->write.is_taken)
        return exists_already(s3, err);
    return s3->mode.may_be_stored && s3->write.is_forbidden ? refused_after_loss(s3, err) : false;
}

static void record_success(struct s3 *s3, const struct s3_call *call)
{
    s3->write.is_encrypted |= s3_call_header(call, "x-amz-server-side-encryption")[0] != '\0';
}

/* --- buffered ----------------------------------------------------------------------------------------------------- */
/* The caller must end *out_call, even on failure. */
static bool send_request(struct s3 *s3, struct s3_request *request, struct s3_call *out_call, struct usher_error *err)
{
    request->key = s3->write.target->path;
    request->max_reply_bytes = S3_REPLY_BYTES;
    request->is_conditional = request->stores_object && !s3->mode.omits_condition;
    while (!s3_execute(s3, request, s3->write.target, s3->write.limits, out_call, err)) {
        if (!drop_condition(s3, out_call))
            return record_failure(s3, out_call, err);
        s3_call_end(out_call);
        request->is_conditional = false;
    }
    record_success(s3, out_call);
    return true;
}

/* A server that takes the bucket from the host name puts our path-style "BUCKET/" into the key, where no listing would
 * find it. */
static bool confirm_key(const struct s3 *s3, const char *reply, struct usher_error *err)
{
    char key[STORE_BUCKET_BYTES + STORE_PATH_BYTES], misplaced[sizeof key];

    snprintf(misplaced, sizeof misplaced, "%s/%s", s3->write.target->bucket, s3->write.target->path);
    if (!s3_element(reply, "Key", key, sizeof key) || strcmp(key, misplaced) != 0)
        return true;
    usher_error_set(err, "the S3 endpoint also contains the bucket name");
    usher_error_seen(err, "%s would store the key %s", s3->access.host, key);
    return usher_error_next(err,
                            "remove \"%s.\" from --s3-endpoint, and set --s3-addressing=virtual (chart: "
                            "snapshots.s3.endpoint and addressing)",
                            s3->write.target->bucket);
}

static bool begin_parts(struct s3 *s3, struct usher_error *err)
{
    struct s3_request request = {.method = "POST",
                                 .query = "uploads=",
                                 .body = "",
                                 .result = "</InitiateMultipartUploadResult>",
                                 .sets_encryption = true};
    struct bounded_text upload = {.max_bytes = sizeof s3->write.upload - 1};
    struct s3_call call;
    char id[sizeof s3->write.upload / 3] = "";
    bool is_done = send_request(s3, &request, &call, err);
    const char *reply = bounded_text_c(&call.reply);

    if (is_done && s3_element(reply, "UploadId", id, sizeof id))
        s3_encode(id, "", &upload);
    snprintf(s3->write.upload, sizeof s3->write.upload, "%s", bounded_text_c(&upload));
    is_done =
        is_done && (s3->write.upload[0] != '\0' || usher_error_set(err, "%s returned no UploadId", s3->access.host)) &&
        confirm_key(s3, reply, err) &&
        (bounded_text_add_c(&s3->write.parts, "<CompleteMultipartUpload>") || usher_error_set(err, "out of memory"));
    bounded_text_done(&upload);
    s3_call_end(&call);
    return is_done;
}

static bool record_part(struct s3 *s3, const char *etag, struct usher_error *err)
{
    if (strpbrk(etag, "<&") != NULL)
        return usher_error_set(err, "%s returned an invalid ETag for part %u", s3->access.host, s3->write.part_count);
    return bounded_text_printf(&s3->write.parts, "<Part><PartNumber>%u</PartNumber><ETag>%s</ETag></Part>",
                               s3->write.part_count, etag) ||
           usher_error_set(err, "the snapshot has too many parts");
}

static bool send_buffer(struct s3 *s3, struct usher_error *err)
{
    struct s3_write *write = &s3->write;
    bool is_part = write->upload[0] != '\0', is_done;
    struct s3_request request = {.method = "PUT",
                                 .data = write->buffer,
                                 .length_bytes = write->buffered_bytes,
                                 .stores_object = !is_part,
                                 .sets_encryption = !is_part};
    unsigned char digest[EVP_MAX_MD_SIZE], md5[2 * EVP_MAX_MD_SIZE];
    char query[sizeof write->upload + 64];
    unsigned length = 0;
    struct s3_call call;

    /* In FIPS mode there is no MD5, and most servers do without it. */
    if (EVP_Digest(write->buffer, write->buffered_bytes, digest, &length, EVP_md5(), NULL) == 1 &&
        EVP_EncodeBlock(md5, digest, (int)length) > 0)
        request.sum = (const char *)md5;
    if (is_part) {
        snprintf(query, sizeof query, "partNumber=%u&uploadId=%s", ++write->part_count, write->upload);
        request.query = query;
    }
    write->buffered_bytes = 0;
    is_done =
        send_request(s3, &request, &call, err) && (!is_part || record_part(s3, s3_call_header(&call, "ETag"), err));
    s3_call_end(&call);
    return is_done;
}

/* A full buffer is sent only when more data follows, so that nothing is complete before s3_write_commit(). */
static bool add_to_buffer(struct s3 *s3, const unsigned char *data, size_t bytes, struct usher_error *err)
{
    struct s3_write *write = &s3->write;

    while (bytes > 0) {
        size_t now;
        if (write->buffered_bytes == s3->part_bytes &&
            !((write->upload[0] != '\0' || begin_parts(s3, err)) && send_buffer(s3, err)))
            return false;
        now = s3->part_bytes - write->buffered_bytes < bytes ? s3->part_bytes - write->buffered_bytes : bytes;
        memcpy(write->buffer + write->buffered_bytes, data, now);
        write->buffered_bytes += now;
        data += now;
        bytes -= now;
    }
    return true;
}

static bool complete_parts(struct s3 *s3, struct usher_error *err)
{
    char query[sizeof s3->write.upload + 16];
    struct s3_request request = {
        .method = "POST", .query = query, .result = "</CompleteMultipartUploadResult>", .stores_object = true};
    struct s3_call call;
    bool is_done;

    snprintf(query, sizeof query, "uploadId=%s", s3->write.upload);
    if (!bounded_text_add_c(&s3->write.parts, "</CompleteMultipartUpload>"))
        return usher_error_set(err, "the snapshot has too many parts");
    request.body = bounded_text_c(&s3->write.parts);
    is_done = send_request(s3, &request, &call, err);
    s3_call_end(&call);
    if (is_done)
        s3->write.upload[0] = '\0';
    return is_done;
}

/* Best effort: otherwise the parts stay, invisible and billed, until a lifecycle rule deletes them. */
static void abort_parts(struct s3 *s3)
{
    const struct store_limits limits = {.deadline = deadline_in_ms(ABORT_MS)};
    char query[sizeof s3->write.upload + 16];
    const struct s3_request request = {
        .method = "DELETE", .key = s3->write.target->path, .query = query, .max_reply_bytes = S3_REPLY_BYTES};
    struct s3_call call;
    bool is_aborted;

    snprintf(query, sizeof query, "uploadId=%s", s3->write.upload);
    is_aborted = s3_execute(s3, &request, s3->write.target, &limits, &call, NULL);
    (void)is_aborted;
    s3_call_end(&call);
}

static bool begin_buffered(struct s3 *s3, struct usher_error *err)
{
    bool may_fit = s3->write.bytes <= s3->part_bytes || s3->write.bytes == S3_UNKNOWN_BYTES;

    s3->write.buffer = malloc(s3->part_bytes);
    if (s3->write.buffer == NULL)
        return usher_error_set(err, "out of memory");
    return (may_fit && !s3->access.host_may_be_bucket) || begin_parts(s3, err);
}

/* --- streamed ----------------------------------------------------------------------------------------------------- */
static bool begin_stream(struct s3 *s3, struct usher_error *err)
{
    const struct s3_request request = {.method = "PUT",
                                       .key = s3->write.target->path,
                                       .length_bytes = s3->write.bytes,
                                       .stores_object = true,
                                       .sets_encryption = true,
                                       .is_conditional = !s3->mode.omits_condition,
                                       .max_reply_bytes = S3_REPLY_BYTES};

    /* The server authenticates a request when it begins, so the credentials may expire during this one. */
    if (!s3_renew(&s3->access, s3->backoff_ms, s3->write.limits, err))
        return false;
    s3->write.is_streaming = true;
    return s3_call_begin(&s3->write.stream, &s3->access, s3->write.limits, &request, err);
}

/* A refusal can come at any time: a proxy answers "100 Continue" by itself, and libcurl waits only a second for it. */
static bool fail_stream(struct s3 *s3, struct usher_error *err)
{
    const struct s3_call *call = &s3->write.stream;

    if (s3_call_needs_renewal(call))
        s3_renew_expire(&s3->access);
    s3->mode.is_buffered = needs_buffering(call);
    s3->mode.may_be_stored |= s3_may_have_stored(call);
    s3->write.has_new_mode = s3->mode.is_buffered || drop_condition(s3, call);
    s3->write.failure = s3_failure_of(call);
    (void)s3_call_explain(call, s3->write.target, err);
    return record_failure(s3, call, err);
}

static bool finish_stream(struct s3 *s3, struct usher_error *err)
{
    if (!s3_call_finish(&s3->write.stream, err))
        return fail_stream(s3, err);
    record_success(s3, &s3->write.stream);
    return true;
}

/* --- either mode -------------------------------------------------------------------------------------------------- */
/* Some servers ignore If-None-Match, so check first. Write-only credentials cannot check, and rely on the header. */
static bool name_is_free(struct s3 *s3, struct usher_error *err)
{
    struct folder_item existing;

    if (s3_stat(s3, s3->write.target, s3->write.limits, &existing, err))
        return exists_already(s3, err);
    return s3->status >= 300 && s3->status < 500;
}

bool s3_write_begin(struct s3 *s3, const struct store_location *target, bool is_new_name, uint64_t bytes,
                    const struct store_limits *limits, struct usher_error *err)
{
    bool is_streamed = bytes > S3_SMALL_BYTES && bytes <= s3->single_bytes && !s3->mode.is_buffered &&
                       s3->mode.restarts.failures < STREAMED_ATTEMPTS && !s3->access.host_may_be_bucket;

    s3_write_end(s3);
    s3->write = (struct s3_write){.limits = limits, .target = target, .is_new_name = is_new_name, .bytes = bytes};
    bounded_text_init(&s3->write.parts, PARTS_BYTES);
    return (is_new_name || name_is_free(s3, err)) && (is_streamed ? begin_stream(s3, err) : begin_buffered(s3, err));
}

static bool send_data(struct s3 *s3, const unsigned char *data, size_t bytes, struct usher_error *err)
{
    s3->write.given_bytes += bytes;
    if (!s3->write.is_streaming)
        return add_to_buffer(s3, data, bytes, err);
    return bytes == 0 || s3_call_push(&s3->write.stream, data, bytes, err) || fail_stream(s3, err);
}

bool s3_write_add(struct s3 *s3, const void *data, size_t bytes, struct usher_error *err)
{
    struct s3_write *write = &s3->write;
    uint64_t free_bytes = write->bytes - SNAPSHOT_CHECKSUM_BYTES - write->given_bytes;
    size_t now = bytes < free_bytes ? bytes : (size_t)free_bytes, kept = bytes - now;

    if (!send_data(s3, data, now, err))
        return false;
    memcpy(write->last + write->last_bytes, (const unsigned char *)data + now, kept);
    write->last_bytes += kept;
    return true;
}

bool s3_write_commit(struct s3 *s3, struct usher_error *err)
{
    struct s3_write *write = &s3->write;
    char location[STORE_TEXT_BYTES];

    if (!send_data(s3, write->last, write->last_bytes, err) ||
        !(write->is_streaming ? finish_stream(s3, err)
                              : send_buffer(s3, err) && (write->upload[0] == '\0' || complete_parts(s3, err))))
        return false;
    s3->mode = (struct s3_write_mode){0};
    if (s3->access.encryption == NULL || write->is_encrypted)
        return true;
    store_location_format(write->target, location);
    usher_error_set(err, "%s was stored, but may be unencrypted", location);
    usher_error_seen(err, "%s did not confirm x-amz-server-side-encryption", s3->access.host);
    return usher_error_next(
        err, "enable server-side encryption on that server, or remove --s3-sse (chart: snapshots.s3.sse)");
}

bool s3_write_may_restart(struct s3 *s3)
{
    struct s3_write *write = &s3->write;
    bool needs_other_name = write->is_taken || (write->is_forbidden && s3->mode.may_be_stored);
    bool may_restart = (needs_other_name && write->is_new_name) || write->has_new_mode;
    enum s3_failure failure = write->failure;

    s3->mode.may_be_stored &= !write->is_new_name; /* the restart gets another name */
    write->is_taken = write->is_forbidden = write->has_new_mode = false;
    write->failure = S3_FAILURE_UNKNOWN;
    s3_write_end(s3);
    return may_restart || s3_retry_wait(&s3->mode.restarts, failure, s3->backoff_ms, write->limits);
}

void s3_write_end(struct s3 *s3)
{
    struct s3_write *write = &s3->write;

    if (write->is_streaming)
        s3_call_end(&write->stream);
    if (write->upload[0] != '\0')
        abort_parts(s3);
    bounded_text_done(&write->parts);
    free(write->buffer);
    write->buffer = NULL;
    write->is_streaming = false;
    write->upload[0] = '\0';
}

#include "usher/client/etcd/maintenance.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "usher/client/etcd/etcd_wire.h"
#include "usher/util/base64.h"
#include "usher/util/json_fields.h"

bool snapshot_stream_init(struct snapshot_stream *stream, const struct snapshot_sink *sink, struct usher_error *err)
{
    *stream = (struct snapshot_stream){.sink = sink, .piece = malloc(SNAPSHOT_LINE_BYTES)};
    bounded_text_init(&stream->line, SNAPSHOT_LINE_BYTES);
    return snapshot_checksum_init(&stream->sum, err) &&
           (stream->piece != NULL || usher_error_set(err, "out of memory"));
}

void snapshot_stream_done(struct snapshot_stream *stream)
{
    bounded_text_done(&stream->line);
    free(stream->piece);
    snapshot_checksum_done(&stream->sum);
    stream->piece = NULL;
}

static uint64_t remaining_bytes_of(const json_t *result)
{
    const char *text = json_get_text(result, "remaining_bytes");
    return text != NULL ? strtoull(text, NULL, 10) : 0; /* the checksum is what proves completeness */
}

/* Decodes the blob and removes it from the line, because parsing it as JSON takes 30 times as long as everything else.
 * Base64 needs no escapes. Returns -1, with the line unchanged, if the blob is not in etcd's usual form. */
static int cut_blob(char *line, size_t *length, unsigned char *out)
{
    static const char key[] = "\"blob\":\"";
    char *found = memmem(line, *length, key, sizeof key - 1), *blob = found != NULL ? found + sizeof key - 1 : NULL;
    const char *end = blob != NULL ? memchr(blob, '"', *length - (size_t)(blob - line)) : NULL;
    int count = end != NULL ? base64_read(blob, (size_t)(end - blob), out) : -1;

    if (count >= 0) {
        memmove(blob, end, *length - (size_t)(end - line));
        *length -= (size_t)(end - blob);
    }
    return count;
}

static bool process_line(struct snapshot_stream *stream, struct usher_error *err)
{
    size_t length = stream->line.length_bytes;
    int count = cut_blob(stream->line.data, &length, stream->piece);
    json_t *root = json_loadb(stream->line.data, length, 0, NULL);
    const json_t *result = json_object_get(root, "result"), *blob = json_object_get(result, "blob");
    char message[PROBLEM_BYTES];
    bool is_taken = false;

    if (count < 0)
        count = blob == NULL           ? 0
                : json_is_string(blob) ? base64_read(json_string_value(blob), json_string_length(blob), stream->piece)
                                       : -1;
    if (!json_is_object(result)) {
        (void)etcd_wire_read_refusal(stream->line.data, length, message, sizeof message);
        usher_error_set(err, "etcd aborted the snapshot stream: %s", message);
    } else if (count < 0) {
        usher_error_set(err, "the snapshot stream from etcd's JSON gateway contains invalid base64");
    } else if (snapshot_checksum_add(&stream->sum, stream->piece, (size_t)count, err)) {
        stream->left_bytes = remaining_bytes_of(result);
        is_taken =
            count == 0 || stream->sink->take(stream->sink->self, stream->piece, (size_t)count, stream->left_bytes, err);
    }
    json_decref(root);
    bounded_text_reset(&stream->line);
    return is_taken;
}

static bool append_to_line(struct snapshot_stream *stream, const char *text, size_t bytes, struct usher_error *err)
{
    return bounded_text_add(&stream->line, text, bytes) ||
           usher_error_set(err, "the response is not an etcd snapshot stream: a line exceeds %d bytes",
                           SNAPSHOT_LINE_BYTES);
}

bool snapshot_stream_add(struct snapshot_stream *stream, const char *text, size_t bytes, struct usher_error *err)
{
    const char *end = text + bytes, *newline;

    while ((newline = memchr(text, '\n', (size_t)(end - text))) != NULL) {
        if (!append_to_line(stream, text, (size_t)(newline - text), err))
            return false;
        if (stream->line.length_bytes > 0 && !process_line(stream, err))
            return false;
        text = newline + 1;
    }
    return append_to_line(stream, text, (size_t)(end - text), err);
}

bool snapshot_stream_end(struct snapshot_stream *stream, struct usher_error *err)
{
    if (stream->line.length_bytes > 0 && !process_line(stream, err))
        return false;
    if (stream->left_bytes > 0 || stream->sum.bytes <= SNAPSHOT_CHECKSUM_BYTES)
        return usher_error_set(err, "the snapshot stream was interrupted after %llu bytes, with %llu bytes remaining",
                               (unsigned long long)stream->sum.bytes, (unsigned long long)stream->left_bytes);
    if (!snapshot_checksum_matches(&stream->sum))
        return usher_error_set(err,
                               "snapshot checksum mismatch: the snapshot is truncated, or was corrupted in transit");
    return true;
}

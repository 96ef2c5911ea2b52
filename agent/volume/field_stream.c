#include "usher/volume/field_stream.h"

#include <string.h>

#include "usher/volume/protobuf.h"

enum { STEP_BYTES = 64 * 1024, HEAD_BYTES_MAX = 2 * VARINT_BYTES_MAX };

bool field_next(struct byte_view *rest, struct field *out)
{
    struct span span = {rest->at, rest->bytes > 0 ? rest->at + rest->bytes : rest->at};
    struct protobuf_field head;

    if (!protobuf_read_field(&span, &head) || (head.wire == WIRE_BYTES && head.value > span_bytes(span)))
        return false;
    *out = (struct field){.number = head.number, .has_payload = head.wire == WIRE_BYTES};
    if (out->has_payload)
        out->payload = (struct byte_view){span.at, (size_t)head.value};
    else
        out->value = head.value;
    *rest = (struct byte_view){span.at + out->payload.bytes, span_bytes(span) - out->payload.bytes};
    return true;
}

void field_stream_init(struct field_stream *stream)
{
    bounded_text_init(&stream->pending, FIELD_MAX_BYTES + HEAD_BYTES_MAX + STEP_BYTES);
}

void field_stream_done(struct field_stream *stream) { bounded_text_done(&stream->pending); }

static bool check_incomplete(struct field_stream *stream, struct byte_view rest, struct usher_error *err)
{
    struct span span = {rest.at, rest.at + rest.bytes};
    struct protobuf_field head;

    if (!protobuf_read_field(&span, &head))
        return rest.bytes < HEAD_BYTES_MAX || usher_error_set(err, "a protobuf field is malformed");
    stream->has_oversized_field = head.value > FIELD_MAX_BYTES;
    return !stream->has_oversized_field || usher_error_set(err, "a record has %llu bytes, and the limit is %d",
                                                           (unsigned long long)head.value, FIELD_MAX_BYTES);
}

static bool take_complete(struct field_stream *stream, struct usher_error *err)
{
    struct bounded_text *pending = &stream->pending;
    struct byte_view rest = {(const uint8_t *)pending->data, pending->length_bytes};
    struct field field;

    while (field_next(&rest, &field))
        if (!stream->take(stream->self, &field, err))
            return false;
    if (!check_incomplete(stream, rest, err))
        return false;
    if (rest.bytes < pending->length_bytes)
        memmove(pending->data, rest.at, rest.bytes);
    pending->length_bytes = rest.bytes;
    return true;
}

bool field_stream_add(struct field_stream *stream, struct byte_view piece, struct usher_error *err)
{
    for (size_t at = 0; at < piece.bytes; at += STEP_BYTES) {
        size_t bytes = piece.bytes - at < STEP_BYTES ? piece.bytes - at : STEP_BYTES;

        if (!bounded_text_add(&stream->pending, (const char *)piece.at + at, bytes))
            return usher_error_set(err, "out of memory");
        if (!take_complete(stream, err))
            return false;
    }
    return true;
}

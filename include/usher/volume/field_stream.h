/* Splits a protobuf message of any size into its fields, and holds only one field in memory. */
#pragma once

#include "usher/util/bounded_text.h"
#include "usher/volume/change.h"

/* etcd limits a request to 1.5 MiB by default, and warns about a limit above 10 MiB. */
enum { FIELD_MAX_BYTES = 15 * 1024 * 1024 };

struct field {
    uint64_t number;
    bool has_payload;         /* length-delimited; otherwise a varint */
    uint64_t value;           /* of a varint */
    struct byte_view payload; /* borrowed */
};

/* Removes the first field from `rest`. Returns false, and leaves `rest` unchanged, if that field is not complete. */
bool field_next(struct byte_view *rest, struct field *out);

struct field_stream {
    struct bounded_text pending;
    bool has_oversized_field; /* that was the cause of a failure */
    void *self;
    bool (*take)(void *self, const struct field *field, struct usher_error *err); /* false aborts, with err */
};

/* Call it after setting `self` and `take`. */
void field_stream_init(struct field_stream *stream);
void field_stream_done(struct field_stream *stream);
/* Adds a piece of any size. Fails if a field is malformed or larger than FIELD_MAX_BYTES, or if `take` fails. */
USHER_MUST_CHECK bool field_stream_add(struct field_stream *stream, struct byte_view piece, struct usher_error *err);
static inline bool field_stream_is_between_fields(const struct field_stream *stream)
{
    return stream->pending.length_bytes == 0;
}

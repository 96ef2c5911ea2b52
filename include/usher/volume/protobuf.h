/* Reads and writes protobuf fields for etcd's files. A field is a tag (number and wire type) and a varint, which is
 * either its value or the length of the payload that follows. After a failure, the span's position is unspecified. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum wire_type { WIRE_VARINT = 0, WIRE_BYTES = 2 };
enum { VARINT_BYTES_MAX = 10, FIELD_BYTES_MAX = 1 + VARINT_BYTES_MAX };

/* The bytes that have not been read yet. */
struct span {
    const uint8_t *at, *end;
};

struct protobuf_field {
    uint64_t number, value;
    enum wire_type wire;
};

static inline size_t span_bytes(struct span span) { return (size_t)(span.end - span.at); }

/* The first `bytes` of the span, or all of it if it is shorter. */
static inline struct span span_prefix(struct span span, uint64_t bytes)
{
    return bytes < span_bytes(span) ? (struct span){span.at, span.at + bytes} : span;
}

static inline bool protobuf_read_varint(struct span *span, uint64_t *out)
{
    *out = 0;
    for (unsigned shift = 0; shift < 64 && span->at < span->end; shift += 7) {
        uint8_t byte = *span->at++;
        *out |= (uint64_t)(byte & 0x7f) << shift;
        if ((byte & 0x80) == 0)
            return true;
    }
    return false;
}

/* Stops before the payload, which need not be in the span. Fails for other wire types: etcd does not use them. */
static inline bool protobuf_read_field(struct span *span, struct protobuf_field *out)
{
    uint64_t tag;

    if (!protobuf_read_varint(span, &tag) || !protobuf_read_varint(span, &out->value))
        return false;
    out->number = tag >> 3;
    out->wire = (tag & 7) == WIRE_BYTES ? WIRE_BYTES : WIRE_VARINT;
    return (tag & 7) == out->wire;
}

/* Reads the next field, which must have this number and wire type. *out is its value, or the length of its payload. */
static inline bool protobuf_expect(struct span *span, unsigned number, enum wire_type wire, uint64_t *out)
{
    struct protobuf_field field;

    if (!protobuf_read_field(span, &field) || field.number != number || field.wire != wire)
        return false;
    *out = field.value;
    return true;
}

/* Writes a field with a number below 16, without its payload. Returns its size. */
static inline size_t protobuf_write_field(uint8_t out[FIELD_BYTES_MAX], unsigned number, enum wire_type wire,
                                          uint64_t value)
{
    size_t bytes = 1;

    out[0] = (uint8_t)(number << 3 | wire);
    for (; value >= 0x80; value >>= 7)
        out[bytes++] = (uint8_t)(value | 0x80);
    out[bytes] = (uint8_t)value;
    return bytes + 1;
}

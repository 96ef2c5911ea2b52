#include "usher/volume/change.h"

#include "usher/volume/mvcc_format.h"
#include "usher/volume/protobuf.h"

static bool take_bytes(struct span *rest, const struct protobuf_field *field, struct change *change)
{
    if (field->value > span_bytes(*rest))
        return false;
    const struct byte_view payload = {rest->at, (size_t)field->value};

    if (field->number == FIELD_KEY)
        change->key = payload;
    else if (field->number == FIELD_VALUE)
        change->value = payload;
    rest->at += payload.bytes;
    return true;
}

static void take_number(const struct protobuf_field *field, struct change *change)
{
    if (field->number == FIELD_CREATE_REVISION)
        change->create_revision = field->value;
    else if (field->number == FIELD_MOD_REVISION)
        change->revision = field->value;
    else if (field->number == FIELD_VERSION)
        change->version = field->value;
    else if (field->number == FIELD_LEASE)
        change->lease = (int64_t)field->value;
}

bool change_decode(struct byte_view record, struct change *out)
{
    struct span rest = {record.at, record.bytes > 0 ? record.at + record.bytes : record.at};
    struct change change = {.record = record};
    struct protobuf_field field;

    while (span_bytes(rest) > 0) {
        if (!protobuf_read_field(&rest, &field))
            return false;
        if (field.wire == WIRE_VARINT)
            take_number(&field, &change);
        else if (!take_bytes(&rest, &field, &change))
            return false;
    }
    *out = change;
    return true;
}

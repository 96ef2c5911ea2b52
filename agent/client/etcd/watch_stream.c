#include <inttypes.h>
#include <stdio.h>

#include "usher/client/etcd/etcd_watch.h"

enum { PREFIX_BYTES = 5 /* compression flag and big-endian length */ };
/* The field numbers of WatchResponse, ResponseHeader and mvccpb.Event. */
enum { HEADER = 1, CREATED = 3, CANCELED = 4, COMPACT_REVISION = 5, CANCEL_REASON = 6, FRAGMENT = 7, EVENT = 11 };
enum { HEADER_CLUSTER_ID = 1, EVENT_TYPE = 1, EVENT_KV = 2, TYPE_DELETE = 1 };

static bool malformed(struct usher_error *err) { return usher_error_set(err, "etcd sent a malformed watch response"); }

static bool close_revision(struct watch_stream *stream)
{
    bool was_open = stream->is_open;

    stream->is_open = false;
    if (!was_open || stream->request->on_revision(stream->request->sink.self, stream->revision))
        return true;
    stream->end = WATCH_ENDED;
    return false;
}

/* Every revision has a change, except the one at which a cluster starts. */
static bool open_revision(struct watch_stream *stream, uint64_t revision, struct usher_error *err)
{
    uint64_t previous = stream->revision != 0 ? stream->revision : stream->request->first;

    if (!close_revision(stream))
        return false;
    if (revision != previous + 1 && (stream->revision != 0 || revision != previous)) {
        stream->end = WATCH_SKIPPED;
        return usher_error_set(err, "etcd's watch sent revision %" PRIu64 " after %" PRIu64, revision, previous);
    }
    stream->revision = revision;
    stream->position = 0;
    stream->is_open = true;
    return true;
}

static bool take_event(struct watch_stream *stream, struct byte_view rest, struct usher_error *err)
{
    const struct change_sink *sink = &stream->request->sink;
    struct byte_view record = {0};
    struct change change;
    struct field field;
    uint64_t type = 0;

    while (field_next(&rest, &field)) {
        if (field.number == EVENT_TYPE)
            type = field.value;
        else if (field.number == EVENT_KV)
            record = field.payload;
    }
    if (rest.bytes > 0 || type > TYPE_DELETE || !change_decode(record, &change) || change.key.bytes == 0)
        return malformed(err);
    if ((!stream->is_open || change.revision != stream->revision) && !open_revision(stream, change.revision, err))
        return false;
    if (type == TYPE_DELETE)
        change = (struct change){.revision = change.revision, .key = change.key, .is_delete = true};
    change.position = stream->position++;
    return sink->take(sink->self, &change, err);
}

static bool check_header(const struct watch_stream *stream, struct byte_view rest, struct usher_error *err)
{
    struct field field;

    while (field_next(&rest, &field))
        if (field.number == HEADER_CLUSTER_ID &&
            cluster_id_differs(stream->request->cluster, (struct cluster_id){field.value}))
            return usher_error_set(err, "the watched member belongs to cluster %" PRIx64 ", not to %" PRIx64,
                                   field.value, stream->request->cluster.value);
    return true;
}

static bool take_field(void *self, const struct field *field, struct usher_error *err)
{
    struct watch_stream *stream = self;

    switch (field->number) {
    case HEADER: return check_header(stream, field->payload, err);
    case EVENT: return take_event(stream, field->payload, err);
    case FRAGMENT: return field->value == 0 || malformed(err); /* not requested, since it splits revisions */
    case CREATED: stream->is_created = true; break;
    case CANCELED: stream->is_canceled = field->value != 0; break;
    case COMPACT_REVISION: stream->compacted = field->value; break;
    case CANCEL_REASON:
        if (field->payload.bytes > 0)
            snprintf(stream->cancel_reason, sizeof stream->cancel_reason, "%.*s", (int)field->payload.bytes,
                     (const char *)field->payload.at);
        break;
    default: break;
    }
    return true;
}

static bool end_message(struct watch_stream *stream, struct usher_error *err)
{
    stream->prefix = stream->prefix_bytes = 0;
    if (!field_stream_is_between_fields(&stream->fields))
        return malformed(err);
    if (!close_revision(stream))
        return false;
    if (stream->compacted != 0) {
        stream->end = WATCH_COMPACTED;
        return usher_error_set(err, "etcd has compacted its history at revision %" PRIu64, stream->compacted);
    }
    return !stream->is_canceled || usher_error_set(err, "etcd canceled the watch: %s", stream->cancel_reason);
}

void watch_stream_init(struct watch_stream *stream, const struct watch_request *request)
{
    *stream = (struct watch_stream){.request = request, .fields = {.self = stream, .take = take_field}};
    field_stream_init(&stream->fields);
}

bool watch_stream_add(struct watch_stream *stream, struct byte_view piece, struct usher_error *err)
{
    while (piece.bytes > 0) {
        size_t bytes = 1;

        if (stream->prefix_bytes < PREFIX_BYTES) {
            stream->left_bytes = stream->prefix = stream->prefix << 8 | piece.at[0];
            stream->prefix_bytes++;
            if (stream->prefix > UINT32_MAX) /* compressed, although the client did not offer that */
                return malformed(err);
        } else {
            bytes = piece.bytes < stream->left_bytes ? piece.bytes : (size_t)stream->left_bytes;
            stream->left_bytes -= bytes;
            if (!field_stream_add(&stream->fields, (struct byte_view){piece.at, bytes}, err)) {
                stream->end = stream->fields.has_oversized_field ? WATCH_SKIPPED : stream->end;
                return false;
            }
        }
        piece = (struct byte_view){piece.at + bytes, piece.bytes - bytes};
        if (stream->prefix_bytes == PREFIX_BYTES && stream->left_bytes == 0 && !end_message(stream, err))
            return false;
    }
    return true;
}

void watch_stream_done(struct watch_stream *stream) { field_stream_done(&stream->fields); }

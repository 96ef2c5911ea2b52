/* Protobuf messages: etcd's watch, the segments of a continuous backup, a key's record, and gRPC responses. */
#include <string.h>

#include "backup/continuous/segment.h"
#include "client/etcd/etcd_grpc.h"
#include "client/http/grpc_call.h"
#include "fuzz/harness.h"
#include "fuzz/targets.h"
#include "usher/client/etcd/etcd_watch.h"
#include "usher/client/etcd/etcd_wire.h"
#include "usher/cluster/fnv1a.h"

/* The seeds of the watch and the segment have the revisions 5 to 7 of this cluster. */
enum { CLUSTER = 0xc1, FIRST = 5, LAST = 7 };

struct seen {
    uint64_t revision, position, complete, sum;
};

static bool take_change(void *self, const struct change *change, struct usher_error *err)
{
    struct seen *seen = self;

    (void)err;
    fuzz_require(change->key.bytes > 0, "a change has a key");
    fuzz_require(change->revision > seen->complete, "a complete revision gets no more changes");
    fuzz_require(change->revision == seen->revision
                     ? change->position == seen->position + 1
                     : change->position == 0 && (seen->revision == 0 || change->revision == seen->revision + 1),
                 "no revision or position is skipped");
    seen->revision = change->revision;
    seen->position = change->position;
    seen->sum = fnv1a(fnv1a(seen->sum, change->key.at, change->key.bytes), change->record.at, change->record.bytes);
    return true;
}

static bool on_revision(void *self, uint64_t revision)
{
    struct seen *seen = self;

    fuzz_require(revision == seen->revision && revision > seen->complete, "each revision is completed once");
    seen->complete = revision;
    return true;
}

static size_t piece_bytes(size_t left, size_t step) { return left < step ? left : step; }

static bool parse_watch(const char *bytes, size_t length, size_t step, struct seen *seen)
{
    const struct watch_request request = {
        .first = FIRST, .cluster = {CLUSTER}, .sink = {seen, take_change, NULL}, .on_revision = on_revision};
    struct usher_error err = {0};
    struct watch_stream stream;
    bool is_open = true;

    watch_stream_init(&stream, &request);
    for (size_t at = 0; at < length && is_open; at += step)
        is_open = watch_stream_add(
            &stream, (struct byte_view){(const uint8_t *)bytes + at, piece_bytes(length - at, step)}, &err);
    watch_stream_done(&stream);
    fuzz_require(is_open == (err.text[0] == '\0'), "exactly an ended watch has a message");
    return is_open;
}

static bool parse_segment(const char *bytes, size_t length, size_t step, struct seen *seen)
{
    const struct segment_name name = {.first = FIRST, .last = LAST, .time = UINT64_C(20270115080000)};
    const struct change_sink sink = {seen, take_change, NULL};
    struct usher_error err = {0};
    struct segment_parser *parser = segment_parser_new((struct cluster_id){CLUSTER}, &name, &sink, &err);
    bool is_valid = parser != NULL;

    for (size_t at = 0; at < length && is_valid; at += step)
        is_valid = segment_parser_add(parser, bytes + at, piece_bytes(length - at, step), &err);
    is_valid = is_valid && segment_parser_end(parser, &err);
    segment_parser_free(parser);
    fuzz_require(is_valid == (err.text[0] == '\0'), "exactly a refused segment has a message");
    fuzz_require(!is_valid || seen->revision == LAST, "a valid segment reaches its last revision");
    return is_valid;
}

static void compare_splits(bool (*parse)(const char *, size_t, size_t, struct seen *), const char *bytes, size_t length)
{
    struct seen whole = {0}, split = {0};

    fuzz_require(parse(bytes, length, length + 1, &whole) == parse(bytes, length, 1, &split) &&
                     memcmp(&whole, &split, sizeof whole) == 0,
                 "the result does not depend on how the input is split");
}

static void feed_watch(const char *bytes, size_t length) { compare_splits(parse_watch, bytes, length); }

static void feed_segment(const char *bytes, size_t length) { compare_splits(parse_segment, bytes, length); }

static bool is_inside(struct byte_view part, struct byte_view whole)
{
    return part.bytes == 0 || (part.at >= whole.at && part.at + part.bytes <= whole.at + whole.bytes);
}

static void feed_record(const char *bytes, size_t length)
{
    const struct byte_view record = {(const uint8_t *)bytes, length};
    struct change change;

    memset(&change, FUZZ_UNTOUCHED, sizeof change);
    if (change_decode(record, &change))
        fuzz_require(is_inside(change.key, record) && is_inside(change.value, record), "the views lie in the record");
    else
        fuzz_require(fuzz_is_untouched(&change, sizeof change), "a malformed record leaves the output untouched");
}

/* The first byte selects the call, and the rest is fed in two pieces. The output must be JSON, with at most one
 * response to a unary call. */
static void feed_grpc(const char *bytes, size_t length)
{
    static const char *const paths[] = {"/v3/cluster/member/list", "/v3/maintenance/status", "/v3/maintenance/snapshot",
                                        "/v3/kv/range"};
    const struct http_grpc *call = etcd_grpc(paths[length == 0 ? 0 : (unsigned char)bytes[0] % 4]);
    size_t at = length == 0 ? 0 : 1, half = at + (length - at) / 2;
    struct grpc_reader reading;
    struct bounded_text text;
    bool is_read;

    bounded_text_init(&text, 1024 * 1024);
    grpc_reader_init(&reading, call, 64 * 1024);
    is_read =
        grpc_read(&reading, bytes + at, half - at, &text) && grpc_read(&reading, bytes + half, length - half, &text);
    fuzz_require(reading.frame.length_bytes <= length, "the buffer is no larger than the input");
    if (is_read && grpc_is_complete(&reading) && !call->is_stream)
        fuzz_require(etcd_wire_is_object(bounded_text_c(&text), text.length_bytes), "a complete response is JSON");
    grpc_write_error(2, bytes, &text);
    fuzz_require(etcd_wire_is_object(bounded_text_c(&text), text.length_bytes), "a refusal is JSON");
    grpc_reader_done(&reading);
    bounded_text_done(&text);
}

void fuzz_protobuf(const char *bytes, size_t length)
{
    feed_watch(bytes, length);
    feed_segment(bytes, length);
    feed_record(bytes, length);
    feed_grpc(bytes, length);
}

/* Fuzz targets for etcd's responses and metrics. */
#include <string.h>

#include "client/etcd/etcd_grpc.h"
#include "client/http/grpc_call.h"
#include "import/v2_stream.h"
#include "targets.h"
#include "usher/client/etcd/etcd_wire.h"
#include "usher/client/etcd/maintenance.h"

static void check_member(const struct member *member)
{
    fuzz_require(member_id_is_known(member->id), "no member without an ID");
    fuzz_require(fuzz_is_terminated(member->name, sizeof member->name), "names end");
    fuzz_require(member->peer_urls.count <= MEMBER_URLS_MAX && member->client_urls.count <= MEMBER_URLS_MAX,
                 "URLs within their bound");
    for (size_t i = 0; i < member->peer_urls.count; i++)
        fuzz_require(fuzz_is_terminated(member->peer_urls.url[i], URL_BYTES), "peer URLs end");
    for (size_t i = 0; i < member->client_urls.count; i++)
        fuzz_require(fuzz_is_terminated(member->client_urls.url[i], URL_BYTES), "client URLs end");
}

static void feed_list(const char *bytes, size_t length)
{
    static struct member_list list;
    struct etcd_header header;
    struct usher_error err = {0};

    memset(&list, FUZZ_UNTOUCHED, sizeof list);
    memset(&header, FUZZ_UNTOUCHED, sizeof header);
    if (!etcd_wire_read_list(bytes, length, &header, &list, &err)) {
        fuzz_require(fuzz_is_untouched(&list, sizeof list) && fuzz_is_untouched(&header, sizeof header),
                     "a failed read touches nothing");
        fuzz_require(err.text[0] != '\0', "a failure is told");
        return;
    }
    fuzz_require(cluster_id_is_known(header.cluster) && member_id_is_known(header.member), "a list says whose it is");
    fuzz_require(list.count > 0 && list.count <= MEMBERS_MAX, "a list has members, within the bound");
    for (size_t i = 0; i < list.count; i++) {
        check_member(&list.members[i]);
        for (size_t k = 0; k < i; k++)
            fuzz_require(!member_id_equals(list.members[i].id, list.members[k].id), "each ID once");
    }
}

static void feed_status(const char *bytes, size_t length)
{
    struct etcd_status status;
    struct usher_error err = {0};

    memset(&status, FUZZ_UNTOUCHED, sizeof status);
    if (!etcd_wire_read_status(bytes, length, &status, &err)) {
        fuzz_require(fuzz_is_untouched(&status, sizeof status), "a failed read touches nothing");
        return;
    }
    fuzz_require(cluster_id_is_known(status.cluster) && member_id_is_known(status.member), "a status says whose it is");
    fuzz_require(fuzz_is_terminated(status.version, sizeof status.version), "the version ends");
}

static void feed_answers(const char *bytes, size_t length)
{
    struct etcd_header header;
    struct member_id added;
    char token[64], message[PROBLEM_BYTES];
    struct usher_error err = {0};

    memset(&header, FUZZ_UNTOUCHED, sizeof header);
    memset(&added, FUZZ_UNTOUCHED, sizeof added);
    memset(token, FUZZ_UNTOUCHED, sizeof token);
    if (etcd_wire_read_added(bytes, length, &header, &added, &err))
        fuzz_require(member_id_is_known(added) && member_id_is_known(header.member), "an added member has an ID");
    else
        fuzz_require(fuzz_is_untouched(&added, sizeof added), "a failed read touches nothing");
    memset(&header, FUZZ_UNTOUCHED, sizeof header);
    if (etcd_wire_read_header(bytes, length, &header, &err))
        fuzz_require(cluster_id_is_known(header.cluster) && member_id_is_known(header.member),
                     "a header says whose it is");
    else
        fuzz_require(fuzz_is_untouched(&header, sizeof header), "a failed read touches nothing");
    if (etcd_wire_read_token(bytes, length, token, sizeof token, &err))
        fuzz_require(token[0] != '\0' && fuzz_is_terminated(token, sizeof token), "a token is one");
    memset(message, FUZZ_UNTOUCHED, sizeof message);
    etcd_wire_read_refusal(bytes, length, message, sizeof message);
    fuzz_require(fuzz_is_terminated(message, sizeof message), "etcd's words end");
    if (etcd_wire_is_object(bytes, length))
        fuzz_require(memchr(bytes, '{', length) != NULL, "an object has a brace");
}

static void feed_peer_metrics(const char *bytes, size_t length)
{
    struct peer_metrics reading = {0};
    struct peer_links links;
    struct member_round_trips ways;

    etcd_wire_read_round_trips(bytes, length, &ways);
    fuzz_require(ways.count <= MEMBERS_MAX && (ways.count == 0 || ways.of[0].round_trip_ms > 0),
                 "a way takes its time");
    memset(&links, FUZZ_UNTOUCHED, sizeof links);
    if (etcd_wire_read_links(bytes, length, &links))
        fuzz_require(links.count <= MEMBERS_MAX && (links.count == 0 || member_id_is_known(links.connected[0])),
                     "links are with members");
    else
        fuzz_require(fuzz_is_untouched(&links, sizeof links), "a failed read touches nothing");
    (void)etcd_wire_has_own_metrics(bytes, length);
    (void)etcd_wire_read_replication(bytes, length, (struct member_id){0xdfe98ad3e9a0344d});
    etcd_wire_read_peer_metrics(bytes, length, (struct member_id){0xdfe98ad3e9a0344d}, &reading);
    fuzz_require(reading.has_received_bytes || reading.received_bytes == 0, "bytes that were not told are none");
}

static bool take_piece(void *self, const void *piece, size_t bytes, uint64_t left_bytes, struct usher_error *err)
{
    struct key_hash *taken = self;
    const unsigned char *each = piece;

    (void)left_bytes;
    (void)err;
    for (size_t i = 0; i < bytes; i++) /* every byte must be readable */
        taken->hash += each[i];
    taken->compacted += bytes;
    return true;
}

static void feed_snapshot(const char *bytes, size_t length)
{
    struct key_hash taken = {0};
    const struct snapshot_sink taker = {&taken, take_piece};
    struct snapshot_stream stream;
    struct usher_error err = {0};
    bool is_whole = snapshot_stream_init(&stream, &taker, &err) &&
                    snapshot_stream_add(&stream, bytes, length / 2, &err) &&
                    snapshot_stream_add(&stream, bytes + length / 2, length - length / 2, &err) &&
                    snapshot_stream_end(&stream, &err);

    fuzz_require(taken.compacted == stream.sum.bytes && stream.sum.bytes <= length, "no more comes out than went in");
    fuzz_require(is_whole ? stream.sum.bytes > SNAPSHOT_CHECKSUM_BYTES : err.text[0] != '\0',
                 "a snapshot has a checksum, a failure is told");
    snapshot_stream_done(&stream);
}

static void feed_key_hash(const char *bytes, size_t length)
{
    struct key_hash keys;

    memset(&keys, FUZZ_UNTOUCHED, sizeof keys);
    if (etcd_wire_read_key_hash(bytes, length, &keys))
        fuzz_require(keys.answer == KEYS_HASHED, "a hash is one");
    else
        fuzz_require(fuzz_is_untouched(&keys, sizeof keys), "a failed read touches nothing");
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
    fuzz_require(reading.frame.length_bytes <= length, "no more is kept than came");
    if (is_read && grpc_is_complete(&reading) && !call->is_stream)
        fuzz_require(etcd_wire_is_object(bounded_text_c(&text), text.length_bytes), "a whole answer is JSON");
    grpc_write_error(2, bytes, &text);
    fuzz_require(etcd_wire_is_object(bounded_text_c(&text), text.length_bytes), "a refusal is JSON");
    grpc_reader_done(&reading);
    bounded_text_done(&text);
}

struct v2_counts {
    size_t depth, nodes;
    enum v2_stream_state state;
};

static bool enter_v2(void *self, const json_t *directory)
{
    struct v2_counts *counts = self;

    fuzz_require(json_is_object(directory) && ++counts->depth <= V2_STREAM_DEPTH_MAX, "the depth is bounded");
    return true;
}

static bool visit_v2(void *self, const json_t *node, bool was_entered)
{
    struct v2_counts *counts = self;

    fuzz_require(json_is_object(node) && json_object_get(node, "nodes") == NULL, "a node comes without its children");
    fuzz_require(!was_entered || counts->depth > 0, "only what was entered is left");
    counts->depth -= was_entered ? 1 : 0;
    counts->nodes++;
    return true;
}

static struct v2_counts split_v2(const char *bytes, size_t length, size_t piece_bytes)
{
    struct v2_counts counts = {0};
    struct v2_stream *stream = v2_stream_new(&(struct v2_visitor){enter_v2, visit_v2, &counts}, 4096);

    fuzz_require(stream != NULL, "there is memory");
    for (size_t at = 0; at < length; at += piece_bytes)
        (void)v2_stream_add(stream, bytes + at, length - at < piece_bytes ? length - at : piece_bytes);
    counts.state = v2_stream_state(stream);
    v2_stream_free(stream);
    return counts;
}

static void feed_v2(const char *bytes, size_t length)
{
    const struct v2_counts whole = split_v2(bytes, length, length), pieces = split_v2(bytes, length, 3);
    json_t *json = json_loadb(bytes, length, JSON_ALLOW_NUL, NULL);

    fuzz_require(whole.state == pieces.state && whole.nodes == pieces.nodes, "the size of the pieces does not matter");
    fuzz_require(whole.state != V2_STREAM_COMPLETE ||
                     (whole.depth == 0 && whole.nodes > 0 && json_is_object(json_object_get(json, "node"))),
                 "only valid JSON with a root node is complete");
    json_decref(json);
}

const struct fuzz_target fuzz_etcd[] = {
    {"member list", feed_list, {"wire/replies"}, "list"},
    {"status", feed_status, {"wire/replies"}, "status"},
    {"answers", feed_answers, {"wire/replies"}, NULL},
    {"gauges", feed_peer_metrics, {"wire/replies"}, "metrics"},
    {"snapshot", feed_snapshot, {"fuzz/corpus/snapshot"}, NULL},
    {"hash of the keys", feed_key_hash, {"fuzz/corpus/keys"}, NULL},
    {"gRPC", feed_grpc, {"fuzz/corpus/grpc"}, NULL},
    {"v2 keys", feed_v2, {"fuzz/corpus/v2"}, NULL},
    {0},
};

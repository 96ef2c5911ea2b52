/* etcd's responses in text: the JSON gateway, the v2 keys, /metrics and /debug/vars. */
#include <string.h>

#include "fuzz/harness.h"
#include "fuzz/targets.h"
#include "import/v2_stream.h"
#include "usher/client/etcd/etcd_wire.h"
#include "usher/client/etcd/maintenance.h"
#include "usher/client/etcd/probes.h"

static const struct member_id peer = {0xdfe98ad3e9a0344d}; /* in the seeds */

static void check_member(const struct member *member)
{
    fuzz_require(member_id_is_known(member->id), "no member without an ID");
    fuzz_require(fuzz_is_terminated(member->name, sizeof member->name), "names are terminated");
    fuzz_require(member->peer_urls.count <= MEMBER_URLS_MAX && member->client_urls.count <= MEMBER_URLS_MAX,
                 "URLs within their bound");
    for (size_t i = 0; i < member->peer_urls.count; i++)
        fuzz_require(fuzz_is_terminated(member->peer_urls.url[i], URL_BYTES), "peer URLs are terminated");
    for (size_t i = 0; i < member->client_urls.count; i++)
        fuzz_require(fuzz_is_terminated(member->client_urls.url[i], URL_BYTES), "client URLs are terminated");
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
                     "a failure leaves the output untouched");
        fuzz_require(err.text[0] != '\0', "a failure has a message");
        return;
    }
    fuzz_require(cluster_id_is_known(header.cluster) && member_id_is_known(header.member), "a list has both IDs");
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
        fuzz_require(fuzz_is_untouched(&status, sizeof status), "a failure leaves the output untouched");
        return;
    }
    fuzz_require(cluster_id_is_known(status.cluster) && member_id_is_known(status.member), "a status has both IDs");
    fuzz_require(fuzz_is_terminated(status.version, sizeof status.version), "the version is terminated");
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
        fuzz_require(fuzz_is_untouched(&added, sizeof added), "a failure leaves the output untouched");
    memset(&header, FUZZ_UNTOUCHED, sizeof header);
    if (etcd_wire_read_header(bytes, length, &header, &err))
        fuzz_require(cluster_id_is_known(header.cluster) && member_id_is_known(header.member), "a header has both IDs");
    else
        fuzz_require(fuzz_is_untouched(&header, sizeof header), "a failure leaves the output untouched");
    if (etcd_wire_read_token(bytes, length, token, sizeof token, &err))
        fuzz_require(token[0] != '\0' && fuzz_is_terminated(token, sizeof token),
                     "a token is terminated and not empty");
    memset(message, FUZZ_UNTOUCHED, sizeof message);
    etcd_wire_read_refusal(bytes, length, message, sizeof message);
    fuzz_require(fuzz_is_terminated(message, sizeof message), "etcd's message is terminated");
    (void)etcd_wire_is_proxy_list(bytes, length);
    (void)etcd_wire_has_role(bytes, length, "root");
    if (etcd_wire_is_object(bytes, length))
        fuzz_require(memchr(bytes, '{', length) != NULL, "an object has a brace");
}

static void feed_peer_metrics(const char *bytes, size_t length)
{
    struct peer_metrics reading = {0};
    struct peer_links links;
    struct member_round_trips trips;

    etcd_wire_read_round_trips(bytes, length, &trips);
    fuzz_require(trips.count <= MEMBERS_MAX && (trips.count == 0 || trips.of[0].round_trip_ms > 0),
                 "a round-trip time is positive");
    memset(&links, FUZZ_UNTOUCHED, sizeof links);
    if (etcd_wire_read_links(bytes, length, &links))
        fuzz_require(links.count <= MEMBERS_MAX && (links.count == 0 || member_id_is_known(links.connected[0])),
                     "a link has a member ID");
    else
        fuzz_require(fuzz_is_untouched(&links, sizeof links), "a failure leaves the output untouched");
    etcd_wire_read_peer_metrics(bytes, length, peer, &reading);
    fuzz_require(reading.has_received_bytes || reading.received_bytes == 0, "a missing counter is zero");
}

static void feed_own_metrics(const char *bytes, size_t length)
{
    struct etcd_status status = {0};
    struct disk_counters disk;
    int64_t quota_bytes;
    bool sees_leader;

    if (etcd_wire_read_own_metrics(bytes, length, &status, &sees_leader))
        fuzz_require(fuzz_is_terminated(status.version, sizeof status.version), "the version is terminated");
    if (etcd_wire_read_quota(bytes, length, &quota_bytes))
        fuzz_require(quota_bytes >= 0, "a quota is not negative");
    (void)etcd_wire_has_own_metrics(bytes, length);
    (void)etcd_wire_read_disk_counters(bytes, length, &disk);
}

static void feed_debug_vars(const char *bytes, size_t length)
{
    struct replication replication = etcd_wire_read_replication(bytes, length, peer);
    struct member_settings settings = {0};

    fuzz_require(replication.state == REPLICATION_REPORTED || replication.match_index == 0, "a missing index is zero");
    if (etcd_read_command(bytes, length, &settings))
        for (size_t i = 0; i < FLAGS; i++)
            fuzz_require(fuzz_is_terminated(settings.flags.value[i], FLAG_VALUE_BYTES), "flags are terminated");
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
                 "a snapshot has a checksum, and a failure has a message");
    snapshot_stream_done(&stream);
}

static void feed_key_hash(const char *bytes, size_t length)
{
    struct key_hash keys;

    memset(&keys, FUZZ_UNTOUCHED, sizeof keys);
    if (etcd_wire_read_key_hash(bytes, length, &keys))
        fuzz_require(keys.answer == KEYS_HASHED, "a parsed hash is marked as present");
    else
        fuzz_require(fuzz_is_untouched(&keys, sizeof keys), "a failure leaves the output untouched");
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

void fuzz_etcd(const char *bytes, size_t length)
{
    feed_list(bytes, length);
    feed_status(bytes, length);
    feed_answers(bytes, length);
    feed_peer_metrics(bytes, length);
    feed_own_metrics(bytes, length);
    feed_debug_vars(bytes, length);
    if (strstr(bytes, "result") != NULL) /* its large buffer takes longer than all other parsers together */
        feed_snapshot(bytes, length);
    feed_key_hash(bytes, length);
    feed_v2(bytes, length);
}

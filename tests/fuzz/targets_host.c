/* Fuzz targets for files that may be foreign or truncated, and for user input. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "backup/format/bolt_stream.h"
#include "backup/format/unpack.h"
#include "backup/store/s3/s3_call.h"
#include "targets.h"
#include "usher/cluster/permit.h"
#include "usher/member/join/facts_json.h"
#include "usher/member/join/rules/join_decision.h"
#include "usher/record/record_json.h"
#include "usher/settings/settings.h"
#include "usher/status/status_formats.h"
#include "usher/util/listen_address.h"
#include "usher/util/memory_limit.h"
#include "usher/util/net_clients.h"
#include "usher/util/typed_text.h"
#include "usher/volume/wal_header.h"

static void feed_wal(const char *bytes, size_t length)
{
    struct cluster_id cluster;
    struct member_id member;
    struct usher_error err = {0};

    memset(&cluster, FUZZ_UNTOUCHED, sizeof cluster);
    memset(&member, FUZZ_UNTOUCHED, sizeof member);
    if (wal_header_parse((const uint8_t *)bytes, length, &cluster, &member, &err))
        fuzz_require(cluster_id_is_known(cluster) && member_id_is_known(member), "a WAL says whose it is");
    else
        fuzz_require(fuzz_is_untouched(&cluster, sizeof cluster) && fuzz_is_untouched(&member, sizeof member) &&
                         err.text[0] != '\0',
                     "a failed read touches nothing, and says why");
}

static bool read_record(const char *bytes, size_t length, struct set_record *out)
{
    struct usher_error err = {0};

    memset(out, FUZZ_UNTOUCHED, sizeof *out);
    if (record_json_read(bytes, length, out, &err))
        return true;
    fuzz_require(fuzz_is_untouched(out, sizeof *out) && err.text[0] != '\0',
                 "a failed read touches nothing, and says why");
    return false;
}

static void feed_record(const char *bytes, size_t length)
{
    static struct set_record record, again;
    struct bounded_text text;
    struct usher_error err = {0};

    if (!read_record(bytes, length, &record))
        return;
    fuzz_require(record.state == RECORD_EMPTY || record.state == RECORD_CLAIMED || record.state == RECORD_CLUSTER,
                 "its state is settled");
    fuzz_require(record.state != RECORD_EMPTY || (!cluster_id_is_known(record.cluster) && record.claim.slot[0] == '\0'),
                 "a record with a claim or a cluster is not empty");
    fuzz_require(record.slot_count <= SLOTS_MAX && record.endpoint_count <= REMEMBERED_MAX &&
                     record.forgotten_count <= FORGOTTEN_MAX,
                 "within its bounds");
    for (size_t i = 0; i < record.slot_count; i++)
        fuzz_require(fuzz_is_terminated(record.slots[i].name, NAME_BYTES), "slot names end");
    bounded_text_init(&text, 256 * 1024);
    if (record_json_write(&record, bytes, length, &text, &err) && !text.overflowed) {
        fuzz_require(read_record(bounded_text_c(&text), text.length_bytes, &again), "what was written can be read");
        fuzz_require(again.state == record.state && again.cluster.value == record.cluster.value &&
                         again.slot_count == record.slot_count && again.forgotten_count == record.forgotten_count &&
                         strcmp(again.claim.nonce, record.claim.nonce) == 0,
                     "and says the same");
    }
    bounded_text_done(&text);
}

static void feed_facts(const char *bytes, size_t length)
{
    static struct facts_storage storage;
    static struct join_facts facts;
    struct usher_error err = {0};

    if (!facts_json_read(bytes, length, &storage, &facts, &err)) {
        fuzz_require(err.text[0] != '\0', "a failure is told");
        return;
    }
    fuzz_require(storage.view.endpoint_count <= ENDPOINTS_MAX && storage.view.list.count <= MEMBERS_MAX,
                 "within its bounds");
    (void)join_decide(&facts); /* any facts must yield a decision */
}

static void feed_permits(const char *bytes, size_t length)
{
    struct permit_list list = {0};

    (void)length;
    permit_list_parse(&list, bytes, PERMIT_FROM_RECORD);
    fuzz_require(list.count <= PERMITS_MAX, "within its bound");
    for (size_t i = 0; i < list.count; i++)
        fuzz_require(list.permits[i].kind != PERMIT_UNKNOWN && list.permits[i].name[0] != '\0' &&
                         fuzz_is_terminated(list.permits[i].name, PERMIT_NAME_BYTES),
                     "a permit says what for");
}

static void feed_typed(const char *bytes, size_t length)
{
    struct listen_address address;
    struct usher_error err = {0};
    int64_t value = -1;
    uint64_t id = 0;
    struct bounded_text text = {.max_bytes = 2 * length};

    fuzz_require(bounded_text_add(&text, bytes, length) && typed_text_decode(&text) &&
                     bounded_text_c(&text)[text.length_bytes] == '\0',
                 "decoded text is terminated, and at most twice as long");
    bounded_text_done(&text);
    if (duration_parse(bytes, &value, &err))
        fuzz_require(value >= 0, "no time is negative");
    if (id_from_hex(bytes, &id))
        fuzz_require(id != 0, "0 is no ID");
    if (!listen_address_parse(bytes, &address, &err))
        fuzz_require(err.text[0] != '\0', "a failure is told");
}

static void feed_clients(const char *bytes, size_t length)
{
    const struct tcp_ports ports = {.client = 2379, .peer = 2380};
    struct tcp_clients clients = {0};
    uint32_t sum = 0;

    fuzz_require(tcp_clients_parse(&clients, &ports, bytes, length) <= length, "no more is taken than there is");
    tcp_clients_finish(&clients);
    fuzz_require(clients.count <= TCP_CLIENTS_MAX, "within its bound");
    for (size_t i = 0; i < clients.count; i++)
        sum += clients.clients[i].connections;
    fuzz_require(sum <= clients.connections, "each connection once");
}

/* The status from another pod's sidecar is printed to a terminal. */
static void feed_status(const char *bytes, size_t length)
{
    const struct terminal terminal = {.columns = TABLE_COLUMNS};
    json_t *status = json_loadb(bytes, length, 0, NULL);
    struct bounded_text table;

    bounded_text_init(&table, 256 * 1024);
    if (status != NULL && status_table_write(status, &terminal, &table))
        for (const char *at = bounded_text_c(&table); *at != '\0'; at++)
            fuzz_require((*at >= ' ' && *at != 0x7f) || *at == '\n', "no control character gets to a terminal");
    bounded_text_done(&table);
    json_decref(status);
}

static void feed_location(const char *bytes, size_t length)
{
    char line[STORE_TEXT_BYTES], text[STORE_TEXT_BYTES], name_text[SNAPSHOT_NAME_BYTES];
    struct snapshot_name name;
    struct store_location place, again;
    struct usher_error err = {0};

    (void)length;
    snprintf(line, sizeof line, "%.*s", (int)strcspn(bytes, "\n"), bytes);
    if (store_location_parse(line, &place, &err)) {
        store_location_format(&place, text);
        fuzz_require(store_location_parse(text, &again, NULL) && strcmp(place.path, again.path) == 0 &&
                         place.is_single == again.is_single,
                     "a place is the same when it is read again");
        fuzz_require(strstr(place.path, "/../") == NULL, "no place leads out of itself");
    } else {
        fuzz_require(err.text[0] != '\0', "a failure is told");
    }
    if (snapshot_name_read(line, &name)) {
        snapshot_name_write(&name, name_text);
        fuzz_require(strcmp(name_text, line) == 0, "a name is the same when it is written again");
    }
}

static void feed_s3(const char *bytes, size_t length)
{
    static const char *const names[] = {"Code", "Message", "Key"};
    char text[16], raw[16];

    for (size_t i = 0; i < 3; i++)
        for (const char *at = bytes; s3_element(at, names[i], text, sizeof text);) {
            fuzz_require(s3_next_element(&at, names[i], raw, sizeof raw), "both find the same element");
            fuzz_require(at > bytes && at <= bytes + length, "it goes on, and not too far");
            fuzz_require(fuzz_is_terminated(text, sizeof text) && strpbrk(text, "\n\r\x1b") == NULL, "text stays text");
        }
}

static bool is_printable(const char *text, size_t size, char lowest)
{
    if (!fuzz_is_terminated(text, size))
        return false;
    for (; *text != '\0'; text++)
        if (*text < lowest || *text > '~')
            return false;
    return true;
}

static void feed_identity(const char *bytes, size_t length)
{
    static const enum s3_identity_kind kinds[] = {S3_IDENTITY_WEB, S3_IDENTITY_CONTAINER, S3_IDENTITY_GKE};
    static struct s3_temporary_credentials found;
    char role[S3_ROLE_NAME_BYTES], refusal[S3_REFUSAL_BYTES];

    (void)length;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        bool is_parsed = s3_identity_parse(kinds[i], bytes, 1798761600, &found);
        fuzz_require(is_parsed == ((kinds[i] == S3_IDENTITY_GKE ? found.token : found.secret)[0] != '\0'),
                     "all credentials, or none");
        fuzz_require(is_printable(found.key, sizeof found.key, '!') &&
                         is_printable(found.secret, sizeof found.secret, '!') &&
                         is_printable(found.token, sizeof found.token, '!'),
                     "credentials are safe in a header");
        fuzz_require(found.lifetime_s >= 0 && found.lifetime_s <= 86400, "the lifetime is at most a day");
    }
    if (s3_identity_parse_role(bytes, role))
        fuzz_require(is_printable(role, sizeof role, '!') && role[0] != '\0' && strpbrk(role, "/?#%") == NULL,
                     "a role is one path segment");
    s3_identity_parse_refusal(400, bytes, "", refusal);
    fuzz_require(is_printable(refusal, sizeof refusal, ' '), "an explanation is one printable line");
    s3_identity_parse_refusal(400, bytes, bytes, refusal);
    fuzz_require(refusal[0] == '\0', "an explanation never repeats the token");
    fuzz_require(!s3_url_is_confidential(bytes) || strncasecmp(bytes, "http", 4) == 0,
                 "only HTTP and HTTPS are accepted");
}

static void feed_cgroup(const char *bytes, size_t length)
{
    char path[MEMORY_CGROUP_BYTES];
    bool is_v1;

    (void)length;
    if (memory_cgroup_parse(bytes, path, &is_v1))
        fuzz_require(fuzz_is_terminated(path, sizeof path) && path[0] == '/' && strchr(path, '\n') == NULL,
                     "a cgroup is one absolute path");
}

static enum data_health check_database(const char *bytes, size_t length, size_t piece_bytes)
{
    struct usher_error err = {0};
    struct bolt_stream *stream = bolt_stream_new(&err);
    enum data_health health;

    fuzz_require(stream != NULL, "there is memory");
    for (size_t at = 0; at < length; at += piece_bytes)
        bolt_stream_add(stream, bytes + at, length - at < piece_bytes ? length - at : piece_bytes);
    health = bolt_stream_end(stream, &err);
    bolt_stream_free(stream);
    fuzz_require((health == DATA_INTACT) == (err.text[0] == '\0'), "every verdict but sound has a message");
    return health;
}

static void feed_database(const char *bytes, size_t length)
{
    fuzz_require(check_database(bytes, length, 333) == check_database(bytes, length, length),
                 "the size of the pieces does not matter");
}

static bool add_unpacked(void *self, const void *piece, size_t bytes, struct usher_error *err)
{
    uLong *crc = self;

    (void)err;
    *crc = crc32_z(*crc, piece, bytes);
    return true;
}

/* The CRC-32 of the unpacked data, or -1 if the input was rejected. */
static int64_t unpack_in_pieces(const char *bytes, size_t length, size_t piece_bytes)
{
    const struct store_limits limits = {.deadline = deadline_never()};
    uLong crc = 0;
    struct unpack *unpack = unpack_new("input", &limits, (struct byte_sink){&crc, add_unpacked});
    bool is_good = true;

    fuzz_require(unpack != NULL, "there is memory");
    for (size_t at = 0; at < length && is_good; at += piece_bytes)
        is_good = unpack_add(unpack, bytes + at, length - at < piece_bytes ? length - at : piece_bytes, NULL);
    is_good = is_good && unpack_end(unpack, NULL);
    fuzz_require(is_good == (unpack_failure(unpack) == REASON_UNKNOWN), "every rejection has a reason");
    unpack_free(unpack);
    return is_good ? (int64_t)crc : -1;
}

static void feed_packed(const char *bytes, size_t length)
{
    struct bare_database file = {0};

    fuzz_require(unpack_in_pieces(bytes, length, 7) == unpack_in_pieces(bytes, length, length),
                 "the size of the pieces does not matter");
    bare_database_add(&file, bytes, length);
    fuzz_require(!bare_database_detected(&file) || length % 512 == 0, "a file with a checksum is not a bare database");
}

static void feed_url(const char *bytes, size_t length)
{
    struct url_parts url = url_split(bytes);
    const char *authority_end = url.authority.start + url.authority.length;
    char host[16];

    fuzz_require(url.scheme.start == bytes && bytes + url.scheme.length <= url.authority.start &&
                     url.authority.start <= url.host.start && url.host.length <= url.authority.length &&
                     url.host.start + url.host.length <= authority_end && authority_end == url.path &&
                     url.path <= bytes + length,
                 "the parts are in order, and inside the text");
    fuzz_require(url.port >= -1 && url.port <= UINT16_MAX && (url.has_port || url.port == -1), "the port is in range");
    fuzz_require(url_span_copy(url.host, host, sizeof host) == url_span_is(url.host, host), "truncation is reported");
    fuzz_require(!url_has_host_of(bytes, "http://a:1") || url_host_is_name(&url), "only a name matches a name");
}

const struct fuzz_target fuzz_host[] = {
    {"clients", feed_clients, {"unit/proc-net"}, NULL},
    {"status for people", feed_status, {"fuzz/corpus/status"}, NULL},
    {"WAL header", feed_wal, {"unit/wal-headers"}, NULL},
    {"database", feed_database, {"fuzz/corpus/bolt"}, NULL},
    {"packed snapshot", feed_packed, {"fuzz/corpus/packed"}, NULL},
    {"set record", feed_record, {"fuzz/corpus/record"}, NULL},
    {"facts", feed_facts, {"fuzz/corpus/facts"}, NULL},
    {"permits", feed_permits, {"fuzz/corpus/permits"}, NULL},
    {"typed values", feed_typed, {"fuzz/corpus/typed"}, NULL},
    {"places", feed_location, {"fuzz/corpus/places"}, NULL},
    {"URLs", feed_url, {"fuzz/corpus/urls"}, NULL},
    {"S3", feed_s3, {"fuzz/corpus/s3"}, NULL},
    {"credential services", feed_identity, {"fuzz/corpus/identity"}, NULL},
    {"cgroup", feed_cgroup, {"fuzz/corpus/cgroup"}, NULL},
    {0},
};

/* The snapshot stream from etcd's gateway: only a complete snapshot is accepted. The parser is tested first, then a
 * connection that fails, then HashKV. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "http_bench.h"
#include "usher/client/etcd/maintenance.h"

enum { DATABASE_BYTES = 10000, PIECE_BYTES = 3000, TEXT_BYTES = 64 * 1024 };

/* What the sink received. The buffer holds a complete snapshot. */
struct received {
    unsigned char bytes[3 * DATABASE_BYTES];
    size_t length;
    uint64_t left_at_first;
    size_t full_after; /* the simulated disk size; 0 = unlimited */
};

static unsigned char database[DATABASE_BYTES + SNAPSHOT_CHECKSUM_BYTES]; /* followed by its checksum, as in the file */
static char text[TEXT_BYTES];                                            /* as it is streamed */
static struct received received;

static bool take(void *self, const void *piece, size_t bytes, uint64_t left_bytes, struct usher_error *err)
{
    struct received *to = self;

    if (to->length == 0)
        to->left_at_first = left_bytes;
    if (to->full_after > 0 && to->length + bytes > to->full_after)
        return usher_error_set(err, "the disk is full");
    assert_true(to->length + bytes <= sizeof to->bytes);
    memcpy(to->bytes + to->length, piece, bytes);
    to->length += bytes;
    return true;
}

static const struct snapshot_sink sink = {&received, take};

static void add_line(const unsigned char *bytes, size_t length, size_t left)
{
    size_t at = strlen(text);

    if (left > 0)
        at +=
            (size_t)snprintf(text + at, sizeof text - at, "{\"result\":{\"remaining_bytes\":\"%zu\",\"blob\":\"", left);
    else
        at += (size_t)snprintf(text + at, sizeof text - at, "{\"result\":{\"blob\":\"");
    at += (size_t)EVP_EncodeBlock((unsigned char *)text + at, bytes, (int)length);
    snprintf(text + at, sizeof text - at, "\"}}\n");
}

static int make_text(void **state)
{
    (void)state;
    received = (struct received){0};
    text[0] = '\0';
    for (size_t i = 0; i < DATABASE_BYTES; i++)
        database[i] = (unsigned char)(i * i >> 3);
    assert_int_equal(EVP_Digest(database, DATABASE_BYTES, database + DATABASE_BYTES, NULL, EVP_sha256(), NULL), 1);
    for (size_t at = 0; at < DATABASE_BYTES; at += PIECE_BYTES) {
        size_t length = DATABASE_BYTES - at < PIECE_BYTES ? DATABASE_BYTES - at : PIECE_BYTES;
        add_line(database + at, length, DATABASE_BYTES - at - length);
    }
    add_line(database + DATABASE_BYTES, SNAPSHOT_CHECKSUM_BYTES, 0);
    return 0;
}

/* Feeds the stream in pieces of `step` bytes. */
static bool is_complete(const char *bytes, size_t length, size_t step, struct usher_error *err)
{
    struct snapshot_stream stream;
    bool is_good = snapshot_stream_init(&stream, &sink, err);

    received.length = 0;
    err->text[0] = '\0';
    for (size_t at = 0; at < length && is_good; at += step)
        is_good = snapshot_stream_add(&stream, bytes + at, length - at < step ? length - at : step, err);
    is_good = is_good && snapshot_stream_end(&stream, err);
    snapshot_stream_done(&stream);
    if (!is_good && err->text[0] == '\0')
        fail_msg("a stream of %zu bytes was rejected without an error message", length);
    return is_good;
}

static void the_file_is_what_etcdctl_writes(void **state)
{
    static const size_t steps[] = {1, 7, 4096, TEXT_BYTES};
    struct usher_error err = {0};

    (void)state;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        if (!is_complete(text, strlen(text), steps[i], &err))
            fail_msg("in steps of %zu: %s", steps[i], err.text);
        assert_int_equal(received.length, sizeof database);
        assert_memory_equal(received.bytes, database, sizeof database);
        assert_int_equal(received.left_at_first, DATABASE_BYTES - PIECE_BYTES);
    }
    assert_true(is_complete(text, strlen(text) - 1, 1000, &err)); /* the last newline may be missing */
}

/* Depending on the build, Go writes a space after a comma or not. The checksum may arrive in two pieces, or together
 * with the end of the database. */
static void chunk_boundaries_do_not_matter(void **state)
{
    struct usher_error err = {0};

    (void)state;
    text[0] = '\0';
    add_line(database, 5000, DATABASE_BYTES - 5000);
    add_line(database + 5000, 5010, 0);
    add_line(database + DATABASE_BYTES + 10, SNAPSHOT_CHECKSUM_BYTES - 10, 0);
    if (!is_complete(text, strlen(text), 999, &err))
        fail_msg("%s", err.text);
    assert_memory_equal(received.bytes, database, sizeof database);
    strcpy(text, "{\"result\": {\"header\":null, \"remaining_bytes\":\"3\", \"blob\" : \"QUJD\\u0052EVG\"}}\n");
    assert_false(is_complete(text, strlen(text), 999, &err));
    assert_int_equal(received.length, 6);
    assert_memory_equal(received.bytes, "ABCDEF", 6);
}

/* A stream that is truncated anywhere, or has any byte changed, is rejected. */
static void a_truncated_or_changed_stream_is_rejected(void **state)
{
    struct usher_error err = {0};
    size_t length = strlen(text);

    (void)state;
    for (size_t cut = 0; cut < length - 1; cut += cut % 97 + 1)
        if (is_complete(text, cut, 4096, &err))
            fail_msg("truncated after %zu of %zu bytes, but accepted", cut, length);
    for (size_t at = 0; at < length; at += at % 89 + 1) {
        char *blob = text + at, before = *blob;
        if (strchr("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ", before) == NULL || at % 4096 < 60)
            continue;
        *blob = before == 'A' ? 'B' : 'A';
        if (is_complete(text, length, 4096, &err) && memcmp(received.bytes, database, sizeof database) != 0)
            fail_msg("byte %zu was changed, but accepted", at);
        *blob = before;
    }
}

static const struct bad {
    const char *what, *text, *message;
    size_t length; /* 0 = strlen */
} bad[] = {
    {"nothing", "", "interrupted", 0},
    {"empty lines", "\n\n\n", "interrupted", 0},
    {"garbage", "SSH-2.0-OpenSSH_9.2\r\n", "etcd aborted", 0},
    {"zero bytes", "\0\0\0\n", "etcd aborted", 4},
    {"an error of 3.4", "{\"error\":{\"grpc_code\":14,\"http_code\":503,\"message\":\"etcdserver: server stopped\"}}\n",
     "server stopped", 0},
    {"an error of 3.6", "{\"error\":{\"code\":14,\"message\":\"etcdserver: server stopped\",\"details\":[]}}\n",
     "server stopped", 0},
    {"no base64", "{\"result\":{\"blob\":\"!!!!\"}}\n", "invalid base64", 0},
    {"half of it", "{\"result\":{\"blob\":\"QUJ\"}}\n", "invalid base64", 0},
    {"padding alone", "{\"result\":{\"blob\":\"====\"}}\n", "interrupted", 0},
    {"a number", "{\"result\":{\"blob\":17}}\n", "invalid base64", 0},
    {"no result", "{\"blob\":\"QUJD\"}\n", "etcd aborted", 0},
    {"a list", "[{\"result\":{\"blob\":\"QUJD\"}}]\n", "etcd aborted", 0},
    {"a checksum alone", "{\"result\":{\"blob\":\"47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=\"}}\n", "interrupted",
     0}, /* the checksum of no data */
};

static void malformed_streams_are_rejected(void **state)
{
    struct usher_error err = {0};
    char *long_line = malloc(2 * SNAPSHOT_LINE_BYTES);

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        if (is_complete(bad[i].text, bad[i].length > 0 ? bad[i].length : strlen(bad[i].text), 5, &err) ||
            strstr(err.text, bad[i].message) == NULL)
            fail_msg("%s: \"%s\"", bad[i].what, err.text);
    assert_non_null(long_line);
    memset(long_line, 'A', 2 * SNAPSHOT_LINE_BYTES);
    assert_false(is_complete(long_line, 2 * SNAPSHOT_LINE_BYTES, 16384, &err));
    assert_non_null(strstr(err.text, "a line exceeds"));
    free(long_line);
}

/* -- Over a connection -- */
struct bench {
    struct fake_server server;
    struct settings settings;
    struct etcd_client client;
    atomic_size_t sends; /* how many bytes of the text. The server's threads read these three fields */
    atomic_bool stays;   /* then keeps the connection open without sending */
    atomic_int refuses;  /* how many requests it refuses before it streams */
};

static void stream(struct fake_server *server, int connection)
{
    struct bench *bench = server->self;
    char request[FAKE_REQUEST_BYTES], head[128], part[1001];

    while (fake_read(server, connection, request)) {
        if (strncmp(request, "PRI ", 4) == 0) /* the client tries gRPC first */
            return;
        if (strstr(request, "/v3/auth/authenticate") != NULL) {
            fake_reply(connection, 200, "{\"header\":{\"cluster_id\":\"9\",\"member_id\":\"1\"},\"token\":\"t1\"}");
            continue;
        }
        if (strstr(request, "/v3/auth/user/get") != NULL || bench->refuses-- > 0) {
            fake_reply(connection, 401, "{\"code\":16,\"message\":\"etcdserver: invalid auth token\"}");
            continue;
        }
        fake_send(connection, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
        for (size_t at = 0; at < bench->sends; at += strlen(part)) {
            snprintf(part, sizeof part, "%.*s", (int)(bench->sends - at < 1000 ? bench->sends - at : 1000), text + at);
            snprintf(head, sizeof head, "%zx\r\n", strlen(part));
            if (!fake_send(connection, head) || !fake_send(connection, part) || !fake_send(connection, "\r\n"))
                return;
        }
        if (bench->stays)
            fake_stay_silent(server, connection);
        if (bench->sends < strlen(text))
            return; /* closed in the middle */
        fake_send(connection, "0\r\n\r\n");
    }
}

static int set_up(void **state)
{
    struct bench *bench = calloc(1, sizeof *bench);

    make_text(NULL);
    assert_non_null(bench);
    bench->sends = strlen(text);
    fake_server_start(&bench->server, stream, bench);
    assert_true(etcd_client_init(&bench->client, &bench->settings, -1, NULL));
    *state = bench;
    return 0;
}

static int tear_down(void **state)
{
    struct bench *bench = *state;

    etcd_client_done(&bench->client);
    fake_server_stop(&bench->server);
    free(bench);
    return 0;
}

static bool fetch_snapshot(struct bench *bench, const struct snapshot_limits *limits, struct usher_error *err)
{
    return etcd_client_snapshot(&bench->client, bench->server.url, &sink, limits, err);
}

/* Expects a failure within a second of the moment at which the server falls silent. */
static void assert_fails_in_silence(struct bench *bench, const struct snapshot_limits *limits, const char *cause)
{
    struct usher_error err = {0};

    fake_clock_allow_after(&bench->server.silences, bench->server.silences + 1, 1000);
    assert_false(fetch_snapshot(bench, limits, &err));
    fake_clock_allow(0);
    assert_non_null(strstr(err.text, cause));
}

static void a_complete_snapshot_is_received(void **state)
{
    const struct snapshot_limits limits = {.deadline = deadline_never(), .silence_ms = LONG_MS};
    struct usher_error err = {0};

    if (!fetch_snapshot(*state, &limits, &err))
        fail_msg("%s", err.text);
    assert_int_equal(received.length, sizeof database);
    assert_memory_equal(received.bytes, database, sizeof database);
}

static void an_expired_token_is_renewed(void **state)
{
    const struct snapshot_limits limits = {.deadline = deadline_in_ms(LONG_MS), .silence_ms = LONG_MS};
    struct bench *bench = *state;
    struct usher_error err = {0};

    bench->refuses = 1;
    assert_false(fetch_snapshot(bench, &limits, &err)); /* without a user there is no token */
    assert_non_null(strstr(err.text, "invalid auth token"));
    snprintf(bench->settings.tls.user, NAME_BYTES, "root");
    snprintf(bench->settings.tls.password, NAME_BYTES, "secret");
    assert_true(fetch_snapshot(bench, &limits, &err));
    bench->refuses = 1; /* the token has expired */
    bench->client.login.retry_at_ms = 0;
    if (!fetch_snapshot(bench, &limits, &err))
        fail_msg("%s", err.text);
    assert_int_equal(received.length, 2 * sizeof database);
    assert_non_null(strstr(bench->server.last_request, "\r\nAuthorization: t1\r\n"));
}

static bool is_over(void *self)
{
    (void)self;
    return received.length > 0;
}

static void each_interruption_is_reported(void **state)
{
    const struct snapshot_limits patient = {.deadline = deadline_never(), .silence_ms = LONG_MS},
                                 short_of_time = {.deadline = deadline_in_ms(SHORT_MS), .silence_ms = LONG_MS},
                                 silent = {.deadline = deadline_never(), .silence_ms = SHORT_MS},
                                 canceled = {.deadline = deadline_never(), .silence_ms = LONG_MS, .is_over = is_over};
    struct bench *bench = *state;
    struct usher_error err = {0};

    bench->sends = strlen(text) / 2;
    assert_false(fetch_snapshot(bench, &patient, &err));
    assert_non_null(strstr(err.text, "interrupted after"));
    bench->stays = true;
    assert_fails_in_silence(bench, &short_of_time, "timed out");
    assert_fails_in_silence(bench, &silent, "stalled");
    assert_fails_in_silence(bench, &canceled, "canceled");
    bench->sends = strlen(text);
    received.full_after = received.length = DATABASE_BYTES / 2;
    assert_false(fetch_snapshot(bench, &patient, &err)); /* at once, although the server would continue */
    assert_string_equal(err.text, "the disk is full");
}

/* -- HashKV -- */
static const struct responses {
    int status;
    const char *body;
    struct key_hash keys;
} responses[] = {
#define HEADER "{\"header\":{\"cluster_id\":\"9\",\"member_id\":\"1\"}"
    {200, HEADER ",\"hash\":3493659730,\"compact_revision\":\"7\"}", {KEYS_HASHED, 3493659730, 7, 0}},
    {200, HEADER ",\"hash\":17,\"compact_revision\":\"-1\"}", {KEYS_HASHED, 17, 0, 0}}, /* never compacted */
    {200, HEADER ",\"hash\":4294967296}", {0}},
    {200, HEADER ",\"hash\":\"17\"}", {0}},
    {200, "{\"hash\":17}", {0}},
    {404, "Not Found", {.answer = KEYS_NOT_OFFERED}}, /* etcd 3.4 behind a proxy */
    {404, "{\"code\":5,\"message\":\"Not Found\",\"details\":[]}", {0}},
    {400,
     "{\"code\":11,\"message\":\"etcdserver: mvcc: required revision has been compacted\"}",
     {.answer = KEYS_NO_REVISION}},
    {400,
     "{\"code\":11,\"message\":\"etcdserver: mvcc: required revision is a future revision\"}",
     {.answer = KEYS_NO_REVISION}},
    {503, "{\"code\":14,\"message\":\"etcdserver: rpc not supported for learner\"}", {0}},
};

static void send_response(struct fake_server *server, int connection)
{
    const struct responses *answer = server->self;
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request))
        fake_reply(connection, answer->status, answer->body);
}

static void hash_kv_responses_are_classified(void **state)
{
    struct bench *bench = *state;

    for (size_t i = 0; i < sizeof responses / sizeof responses[0]; i++) {
        struct fake_server server;
        struct key_hash keys = {KEYS_HASHED, 1, 1, 0};
        fake_server_start(&server, send_response, (void *)(uintptr_t)&responses[i]);
        etcd_client_hash_keys(&bench->client, server.url, 70, deadline_in_ms(LONG_MS), &keys);
        if (keys.answer != responses[i].keys.answer || keys.hash != responses[i].keys.hash ||
            keys.compacted != responses[i].keys.compacted)
            fail_msg("%s: %d, %u, %llu", responses[i].body, (int)keys.answer, keys.hash,
                     (unsigned long long)keys.compacted);
        /* If the gateway lacks the call, the client tries gRPC, which starts with this preface. If that fails too, the
         * call is not offered. */
        assert_non_null(
            strstr(server.last_request, keys.answer == KEYS_NOT_OFFERED ? "PRI * HTTP/2.0" : "{\"revision\":\"70\"}"));
        fake_server_stop(&server);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(the_file_is_what_etcdctl_writes, make_text),
        cmocka_unit_test_setup(chunk_boundaries_do_not_matter, make_text),
        cmocka_unit_test_setup(a_truncated_or_changed_stream_is_rejected, make_text),
        cmocka_unit_test_setup(malformed_streams_are_rejected, make_text),
        cmocka_unit_test_setup_teardown(a_complete_snapshot_is_received, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_expired_token_is_renewed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(each_interruption_is_reported, set_up, tear_down),
        cmocka_unit_test_setup_teardown(hash_kv_responses_are_classified, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

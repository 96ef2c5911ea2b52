/* A snapshot as etcd's gateway streams it: whole, or not taken for one. First the text alone, then over a wire that
 * breaks. */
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
#include "usher/etcd/maintenance.h"

enum { DATABASE_BYTES = 10000, PIECE_BYTES = 3000, TEXT_BYTES = 64 * 1024 };

/* What a taker got, with room for a whole one. */
struct taken {
    unsigned char bytes[3 * DATABASE_BYTES];
    size_t length;
    uint64_t left_at_first;
    size_t full_after; /* its disk; 0 = large enough */
};

static unsigned char database[DATABASE_BYTES + SNAPSHOT_CHECKSUM_BYTES]; /* and what stands behind it in the file */
static char text[TEXT_BYTES];                                            /* as it is streamed */
static struct taken taken;

static bool take(void *self, const void *piece, size_t bytes, uint64_t left_bytes, struct usher_error *err)
{
    struct taken *to = self;

    if (to->length == 0)
        to->left_at_first = left_bytes;
    if (to->full_after > 0 && to->length + bytes > to->full_after)
        return usher_error_set(err, "the disk is full");
    assert_true(to->length + bytes <= sizeof to->bytes);
    memcpy(to->bytes + to->length, piece, bytes);
    to->length += bytes;
    return true;
}

static const struct snapshot_sink taker = {&taken, take};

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
    taken = (struct taken){0};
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

/* Fed in steps of so many bytes. */
static bool is_whole(const char *bytes, size_t length, size_t step, struct usher_error *err)
{
    struct snapshot_stream stream;
    bool is_good = snapshot_stream_init(&stream, &taker, err);

    taken.length = 0;
    err->text[0] = '\0';
    for (size_t at = 0; at < length && is_good; at += step)
        is_good = snapshot_stream_add(&stream, bytes + at, length - at < step ? length - at : step, err);
    is_good = is_good && snapshot_stream_end(&stream, err);
    snapshot_stream_done(&stream);
    if (!is_good && err->text[0] == '\0')
        fail_msg("a bad stream of %zu bytes, and not a word why", length);
    return is_good;
}

static void the_file_is_what_etcdctl_writes(void **state)
{
    static const size_t steps[] = {1, 7, 4096, TEXT_BYTES};
    struct usher_error err = {0};

    (void)state;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        if (!is_whole(text, strlen(text), steps[i], &err))
            fail_msg("in steps of %zu: %s", steps[i], err.text);
        assert_int_equal(taken.length, sizeof database);
        assert_memory_equal(taken.bytes, database, sizeof database);
        assert_int_equal(taken.left_at_first, DATABASE_BYTES - PIECE_BYTES);
    }
    assert_true(is_whole(text, strlen(text) - 1, 1000, &err)); /* the last newline may be missing */
}

/* Go puts a blank behind a comma or not, by the build; and a checksum may come in two pieces, or with the last of the
 * database. */
static void nor_does_it_matter_how_it_is_cut_up(void **state)
{
    struct usher_error err = {0};

    (void)state;
    text[0] = '\0';
    add_line(database, 5000, DATABASE_BYTES - 5000);
    add_line(database + 5000, 5010, 0);
    add_line(database + DATABASE_BYTES + 10, SNAPSHOT_CHECKSUM_BYTES - 10, 0);
    if (!is_whole(text, strlen(text), 999, &err))
        fail_msg("%s", err.text);
    assert_memory_equal(taken.bytes, database, sizeof database);
    strcpy(text, "{\"result\": {\"header\":null, \"remaining_bytes\":\"3\", \"blob\" : \"QUJD\\u0052EVG\"}}\n");
    assert_false(is_whole(text, strlen(text), 999, &err));
    assert_int_equal(taken.length, 6);
    assert_memory_equal(taken.bytes, "ABCDEF", 6);
}

/* Wherever it is cut, and whichever byte is another: it is no snapshot. */
static void less_or_other_bytes_are_no_snapshot(void **state)
{
    struct usher_error err = {0};
    size_t length = strlen(text);

    (void)state;
    for (size_t cut = 0; cut < length - 1; cut += cut % 97 + 1)
        if (is_whole(text, cut, 4096, &err))
            fail_msg("cut after %zu of %zu bytes, and taken for whole", cut, length);
    for (size_t at = 0; at < length; at += at % 89 + 1) {
        char *blob = text + at, before = *blob;
        if (strchr("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ", before) == NULL || at % 4096 < 60)
            continue;
        *blob = before == 'A' ? 'B' : 'A';
        if (is_whole(text, length, 4096, &err) && memcmp(taken.bytes, database, sizeof database) != 0)
            fail_msg("another byte at %zu, and taken for whole", at);
        *blob = before;
    }
}

static const struct bad {
    const char *what, *text, *says;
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
     0}, /* of nothing */
};

static void what_else_may_come(void **state)
{
    struct usher_error err = {0};
    char *long_line = malloc(2 * SNAPSHOT_LINE_BYTES);

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        if (is_whole(bad[i].text, bad[i].length > 0 ? bad[i].length : strlen(bad[i].text), 5, &err) ||
            strstr(err.text, bad[i].says) == NULL)
            fail_msg("%s: \"%s\"", bad[i].what, err.text);
    assert_non_null(long_line);
    memset(long_line, 'A', 2 * SNAPSHOT_LINE_BYTES);
    assert_false(is_whole(long_line, 2 * SNAPSHOT_LINE_BYTES, 16384, &err));
    assert_non_null(strstr(err.text, "a line exceeds"));
    free(long_line);
}

/* --- over the wire
 * -----------------------------------------------------------------------------------------------------------------------
 */
struct bench {
    struct fake_server server;
    struct settings settings;
    struct etcd_client client;
    atomic_size_t sends; /* bytes of the text. These three are read by the server's threads */
    atomic_bool stays;   /* and then says nothing */
    atomic_int refuses;  /* requests before it streams */
};

static void stream(struct fake_server *server, int connection)
{
    struct bench *bench = server->self;
    char request[FAKE_REQUEST_BYTES], head[128], part[1001];

    while (fake_read(server, connection, request)) {
        if (strncmp(request, "PRI ", 4) == 0) /* asked by gRPC first */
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

static bool ask(struct bench *bench, const struct snapshot_limits *limits, struct usher_error *err)
{
    int64_t began_ms = monotonic_ms();
    bool is_done = etcd_client_snapshot(&bench->client, bench->server.url, &taker, limits, err);

    if (monotonic_ms() - began_ms > SOON_MS)
        fail_msg("it took the whole time: %s", err->text);
    return is_done;
}

static void it_comes_whole(void **state)
{
    const struct snapshot_limits limits = {.deadline = deadline_never(), .silence_ms = LONG_MS};
    struct usher_error err = {0};

    if (!ask(*state, &limits, &err))
        fail_msg("%s", err.text);
    assert_int_equal(taken.length, sizeof database);
    assert_memory_equal(taken.bytes, database, sizeof database);
}

static void a_new_token_is_shown(void **state)
{
    const struct snapshot_limits limits = {.deadline = deadline_in_ms(LONG_MS), .silence_ms = LONG_MS};
    struct bench *bench = *state;
    struct usher_error err = {0};

    bench->refuses = 1;
    assert_false(ask(bench, &limits, &err)); /* without a user there is none */
    assert_non_null(strstr(err.text, "invalid auth token"));
    snprintf(bench->settings.tls.user, NAME_BYTES, "root");
    snprintf(bench->settings.tls.password, NAME_BYTES, "secret");
    assert_true(ask(bench, &limits, &err));
    bench->refuses = 1; /* it has expired since */
    bench->client.login.retry_at_ms = 0;
    if (!ask(bench, &limits, &err))
        fail_msg("%s", err.text);
    assert_int_equal(taken.length, 2 * sizeof database);
    assert_non_null(strstr(bench->server.last_request, "\r\nAuthorization: t1\r\n"));
}

static bool is_over(void *self)
{
    (void)self;
    return taken.length > 0;
}

static void it_breaks_off(void **state)
{
    const struct snapshot_limits patient = {.deadline = deadline_never(), .silence_ms = LONG_MS},
                                 short_of_time = {.deadline = deadline_in_ms(SHORT_MS), .silence_ms = LONG_MS},
                                 silent = {.deadline = deadline_never(), .silence_ms = SHORT_MS},
                                 told = {.deadline = deadline_never(), .silence_ms = LONG_MS, .is_over = is_over};
    struct bench *bench = *state;
    struct usher_error err = {0};

    bench->sends = strlen(text) / 2;
    assert_false(ask(bench, &patient, &err));
    assert_non_null(strstr(err.text, "interrupted after"));
    bench->stays = true;
    assert_false(ask(bench, &silent, &err));
    assert_non_null(strstr(err.text, "stalled"));
    assert_false(ask(bench, &told, &err));
    assert_non_null(strstr(err.text, "canceled"));
    assert_false(ask(bench, &short_of_time, &err));
    assert_non_null(strstr(err.text, "timed out"));
    bench->sends = strlen(text);
    taken.full_after = taken.length = DATABASE_BYTES / 2;
    assert_false(ask(bench, &patient, &err)); /* at once, though the server would go on */
    assert_string_equal(err.text, "the disk is full");
}

/* --- the hash of all keys
 * ---------------------------------------------------------------------------------------------------------------- */
static const struct said {
    int status;
    const char *body;
    struct key_hash keys;
} said[] = {
#define HEADER "{\"header\":{\"cluster_id\":\"9\",\"member_id\":\"1\"}"
    {200, HEADER ",\"hash\":3493659730,\"compact_revision\":\"7\"}", {KEYS_HASHED, 3493659730, 7}},
    {200, HEADER ",\"hash\":17,\"compact_revision\":\"-1\"}", {KEYS_HASHED, 17, 0}}, /* never compacted */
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

static void say(struct fake_server *server, int connection)
{
    const struct said *answer = server->self;
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request))
        fake_reply(connection, answer->status, answer->body);
}

static void what_a_member_says_of_its_keys(void **state)
{
    struct bench *bench = *state;

    for (size_t i = 0; i < sizeof said / sizeof said[0]; i++) {
        struct fake_server server;
        struct key_hash keys = {KEYS_HASHED, 1, 1};
        fake_server_start(&server, say, (void *)(uintptr_t)&said[i]);
        etcd_client_hash_keys(&bench->client, server.url, 70, deadline_in_ms(LONG_MS), &keys);
        if (keys.answer != said[i].keys.answer || keys.hash != said[i].keys.hash ||
            keys.compacted != said[i].keys.compacted)
            fail_msg("%s: %d, %u, %llu", said[i].body, (int)keys.answer, keys.hash, (unsigned long long)keys.compacted);
        /* A gateway without the call is passed by: gRPC begins with these words. Who takes that neither has said
         * enough. */
        assert_non_null(
            strstr(server.last_request, keys.answer == KEYS_NOT_OFFERED ? "PRI * HTTP/2.0" : "{\"revision\":\"70\"}"));
        fake_server_stop(&server);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(the_file_is_what_etcdctl_writes, make_text),
        cmocka_unit_test_setup(nor_does_it_matter_how_it_is_cut_up, make_text),
        cmocka_unit_test_setup(less_or_other_bytes_are_no_snapshot, make_text),
        cmocka_unit_test_setup(what_else_may_come, make_text),
        cmocka_unit_test_setup_teardown(it_comes_whole, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_new_token_is_shown, set_up, tear_down),
        cmocka_unit_test_setup_teardown(it_breaks_off, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_a_member_says_of_its_keys, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

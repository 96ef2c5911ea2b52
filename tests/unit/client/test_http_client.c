/* The HTTP client against misbehaving servers: whether a request was not sent or may have been sent, and that every
 * deadline is met. */
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <cmocka.h>

#include "fake_tls.h"
#include "http_bench.h"
#include "scratch.h"

static void connections_are_kept(void **state)
{
    struct fake_server server;
    struct http_client *client = new_client(-1);

    (void)state;
    fake_server_start(&server, answer_each, NULL);
    for (int i = 0; i < 5; i++) {
        struct answer answer = ask_one(client, server.url, i % 2 == 0 ? "{}" : NULL, LONG_MS);
        assert_int_equal(answer.outcome, HTTP_ANSWERED);
        assert_int_equal(answer.status, 200);
        assert_true(answer.tcp_accepted);
        assert_string_equal(answer.body, "yes");
    }
    assert_int_equal(atomic_load(&server.connections), 1);
    http_client_free(client);
    fake_server_stop(&server);
}

static void reply_compressed(struct fake_server *server, int connection)
{
    static const char body[] =
        "\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\x03\xab\xac\x1c\x05\xa3\x60\x14\x8c\x82\x51\x30\x0a\x46\xc1"
        "\x50\x07\x00\xb5\xed\xb3\x7b\xd0\x07\x00\x00"; /* 2000 times "y" */
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request))
        if (!fake_send(connection, "HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Length: 35\r\n\r\n") ||
            write(connection, body, sizeof body - 1) != sizeof body - 1)
            return;
}

/* The size limit applies to the decompressed body. */
static void a_body_may_come_compressed(void **state)
{
    struct fake_server server;
    struct http_client *client = new_client(-1);

    (void)state;
    fake_server_start(&server, reply_compressed, NULL);
    for (size_t cap = 1999; cap <= 2000; cap++) {
        struct answer answer = {0};
        struct http_batch *batch = begin_batch(client, take_answer, NULL, LONG_MS);
        http_batch_add(batch, &(struct http_request){
                                  .url = server.url, .max_body_bytes = cap, .accepts_gzip = true, .tag = &answer});
        assert_true(http_batch_run(batch, false));
        assert_int_equal(answer.outcome, cap == 2000 ? HTTP_ANSWERED : HTTP_UNKNOWN);
        assert_int_equal(strspn(answer.body, "y"), cap == 2000 ? 255 : 0);
    }
    http_client_free(client);
    fake_server_stop(&server);
    assert_non_null(strstr(server.last_request, "\r\nAccept-Encoding: gzip\r\n"));
}

static void a_post_has_its_headers_and_body(void **state)
{
    struct fake_server server;
    struct http_client *client = new_client(-1);
    struct answer answer = {0};
    struct http_batch *batch = begin_batch(client, take_answer, NULL, LONG_MS);
    const char *header;

    (void)state;
    fake_server_start(&server, answer_each, NULL);
    http_batch_add(
        batch,
        &(struct http_request){
            .url = server.url, .body = "{\"a\":1}", .authorization = "token.7", .max_body_bytes = 64, .tag = &answer});
    assert_true(http_batch_run(batch, false));
    assert_int_equal(answer.outcome, HTTP_ANSWERED);
    http_client_free(client);
    fake_server_stop(&server);
    assert_memory_equal(server.last_request, "POST / HTTP/1.1\r\n", 17);
    assert_non_null(strstr(server.last_request, "\r\nAuthorization: token.7\r\n"));
    assert_non_null(strstr(server.last_request, "\r\nContent-Type: application/json\r\n"));
    assert_null(strstr(server.last_request, "Expect"));
    assert_non_null(strstr(server.last_request, "\r\n\r\n{\"a\":1}"));
    header = strstr(server.last_request, "\r\nGrpc-Timeout: ");
    assert_non_null(header);
    assert_in_range(strtoul(header + 16, NULL, 10), 1, LONG_MS - 1); /* etcd times out before the client does */
    assert_int_equal(header[16 + strspn(header + 16, "0123456789")], 'm');
}

/* Replies whether the client's end of the connection, which is in this process, has TCP keepalive enabled. */
static void reply_keepalive_state(struct fake_server *server, int connection)
{
    enum { DESCRIPTORS_MAX = 1024 };
    char request[FAKE_REQUEST_BYTES];
    struct sockaddr_in peer, own;
    socklen_t length = sizeof peer;

    if (!fake_read(server, connection, request) || getpeername(connection, (struct sockaddr *)&peer, &length) != 0)
        return;
    for (int fd = 0; fd < DESCRIPTORS_MAX; fd++) {
        int is_on = 0;
        socklen_t own_length = sizeof own, option_length = sizeof is_on;
        if (getsockname(fd, (struct sockaddr *)&own, &own_length) == 0 && own_length == length &&
            memcmp(&own, &peer, length) == 0 && getsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &is_on, &option_length) == 0)
            fake_reply(connection, 200, is_on ? "keepalive" : "none");
    }
}

static void a_long_call_is_kept_alive(void **state)
{
    struct fake_server server;
    struct http_client *client = new_client(-1);

    (void)state;
    fake_server_start(&server, reply_keepalive_state, NULL);
    assert_string_equal(ask_one(client, server.url, "{}", 20 * LONG_MS).body, "keepalive");
    FAKE_AWAIT(server.closed == 1);
    assert_string_equal(ask_one(client, server.url, "{}", LONG_MS / 3).body, "none");
    http_client_free(client);
    fake_server_stop(&server);
}

static void a_refused_connection_means_not_sent(void **state)
{
    struct http_client *client = new_client(-1);
    struct answer answer;
    char url[64];

    (void)state;
    snprintf(url, sizeof url, "http://127.0.0.1:%d", fake_refusing_port());
    answer = ask_one(client, url, "{}", LONG_MS);
    assert_int_equal(answer.outcome, HTTP_NOT_SENT);
    assert_false(answer.tcp_accepted);
    http_client_free(client);
}

static void a_connect_timeout_means_not_sent(void **state)
{
    struct http_client *client = new_client(-1);
    struct answer answer;
    char url[64];
    int fillers[BLACK_HOLE_FILLERS], listener = fake_black_hole(url, fillers);

    (void)state;
    fake_clock_allow(SHORT_MS);
    answer = ask_one(client, url, "{}", SHORT_MS);
    assert_int_equal(answer.outcome, HTTP_NOT_SENT);
    assert_false(answer.tcp_accepted);
    http_client_free(client);
    for (int i = 0; i < BLACK_HOLE_FILLERS; i++)
        close(fillers[i]);
    close(listener);
}

static void an_invalid_url_means_not_sent(void **state)
{
    static const char *const urls[] = {"file:///etc/passwd", "ftp://127.0.0.1/", "unix:///x", "",
                                       "http://127.0.0.1:99999"};
    struct http_client *client = new_client(-1);

    (void)state;
    for (size_t i = 0; i < sizeof urls / sizeof urls[0]; i++) {
        struct answer answer = ask_one(client, urls[i], NULL, LONG_MS);
        if (answer.outcome != HTTP_NOT_SENT || answer.tcp_accepted)
            fail_msg("'%s': outcome %d", urls[i], (int)answer.outcome);
    }
    http_client_free(client);
}

/* -- Servers that misbehave in one way on every request -- */
static void drip(struct fake_server *server, int connection)
{
    say_after_request(server, connection);
    while (fake_delay(server, SHORT_MS / 3) && fake_send(connection, "x"))
        continue;
}

static void pour(struct fake_server *server, int connection)
{
    say_after_request(server, connection);
    while (!atomic_load(&server->is_stopping) && fake_send(connection, "400\r\n"))
        for (int i = 0; i < 1024; i++)
            if (!fake_send(connection, i < 1023 ? "x" : "x\r\n"))
                return;
}

static const struct bad {
    const char *what;
    fake_handler handler;
    const char *response;
    int limit_ms;
} bad[] = {
    {"closes without a response", say_after_request, "", LONG_MS},
    {"resets without a response", say_and_reset, "", LONG_MS},
    {"resets in the body", say_and_reset, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{}", LONG_MS},
    {"ends early", say_after_request, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{}", LONG_MS},
    {"ends in a chunk", say_after_request, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n9\r\n{}", LONG_MS},
    {"ends before the last chunk", say_after_request,
     "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n", LONG_MS},
    {"is no HTTP server", say_after_request, "SSH-2.0-OpenSSH_9.2\r\n", LONG_MS},
    {"announces too large a body", say_and_stay,
     "HTTP/1.1 200 OK\r\nContent-Length: 104857600\r\n\r\n"
     "0123456789012345678901234567890123456789012345678901234567890123456789",
     LONG_MS},
    {"sends an endless body", pour, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", LONG_MS},
    {"does not respond", say_and_stay, "", SHORT_MS},
    {"stops in the body", say_and_stay, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{}", SHORT_MS},
    {"sends only 100 Continue", say_and_stay, "HTTP/1.1 100 Continue\r\n\r\n", SHORT_MS},
    {"drips its head", drip, "HTTP/1.1 200 OK\r\nX: ", SHORT_MS},
    {"drips its body", drip, "HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n", SHORT_MS},
};

static void check_outcome_is_unknown(const struct bad *one)
{
    struct fake_server server;
    struct http_client *client = new_client(-1);
    struct answer answer;
    int64_t began_ms = monotonic_ms(), took_ms, expected_ms = one->limit_ms == SHORT_MS ? SHORT_MS : 0;

    fake_server_start(&server, one->handler, (void *)(uintptr_t)one->response);
    fake_clock_allow_after(&server.silences, 1, expected_ms);
    answer = ask_one(client, server.url, "{}", one->limit_ms);
    took_ms = monotonic_ms() - began_ms;
    fake_clock_allow(0);
    http_client_free(client);
    fake_server_stop(&server);
    if (server.requests != 1 || answer.outcome != HTTP_UNKNOWN || !answer.tcp_accepted || took_ms != expected_ms)
        fail_msg("a server that %s: %d requests, outcome %d after %lld ms, %s", one->what, server.requests,
                 (int)answer.outcome, (long long)took_ms, answer.problem);
}

/* A request that was sent and got no complete response may have been executed. The call returns at the deadline, or at
 * once if the server closes the connection. */
static void an_incomplete_response_means_outcome_unknown(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        check_outcome_is_unknown(&bad[i]);
}

/* Answers the first request. Resets the connection on the second, whichever connection it arrives on. */
static void answer_then_die(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request)) {
        if (atomic_load(&server->requests) == 1) {
            fake_reply(connection, 200, "first");
            continue;
        }
        if (server->self != NULL)
            fake_server_stop_listening(server);
        fake_reset(connection);
        return;
    }
}

/* If the connection breaks during a write, the write counts as sent and is not silently repeated, on a reused
 * connection or a new one. */
static void a_write_is_not_repeated_when_its_connection_breaks(void **state)
{
    (void)state;
    for (int round = 0; round < 4; round++) {
        bool listens_on = round % 2 == 1, reuses_connection = round / 2 == 1;
        struct fake_server server;
        struct http_client *client = new_client(-1);
        struct answer answer = {0};
        struct http_batch *batch;
        fake_server_start(&server, answer_then_die, listens_on ? NULL : &server);
        assert_int_equal(ask_one(client, server.url, "{}", LONG_MS).outcome, HTTP_ANSWERED);
        batch = begin_batch(client, take_answer, NULL, LONG_MS);
        http_batch_add(batch, &(struct http_request){.url = server.url,
                                                     .body = "{}",
                                                     .is_write = true,
                                                     .reuses_connection = reuses_connection,
                                                     .max_body_bytes = 64,
                                                     .tag = &answer});
        assert_true(http_batch_run(batch, true));
        if (answer.outcome != HTTP_UNKNOWN || atomic_load(&server.requests) != 2)
            fail_msg("outcome %d ('%s%s') after %d requests", (int)answer.outcome, answer.problem, answer.body,
                     atomic_load(&server.requests));
        http_client_free(client);
        fake_server_stop(&server);
    }
}

/* To a remote region, a new connection costs one round trip, or two with TLS. */
static void a_write_reuses_a_connection_only_on_request(void **state)
{
    (void)state;
    for (int reuses_connection = 0; reuses_connection < 2; reuses_connection++) {
        struct fake_server server;
        struct http_client *client = new_client(-1);
        struct answer answer = {0};
        struct http_batch *batch;
        fake_server_start(&server, answer_each, NULL);
        assert_int_equal(ask_one(client, server.url, "{}", LONG_MS).outcome, HTTP_ANSWERED);
        batch = begin_batch(client, take_answer, NULL, LONG_MS);
        http_batch_add(batch, &(struct http_request){.url = server.url,
                                                     .body = "{\"a\":1}",
                                                     .is_write = true,
                                                     .reuses_connection = reuses_connection == 1,
                                                     .max_body_bytes = 64,
                                                     .tag = &answer});
        assert_true(http_batch_run(batch, true));
        assert_string_equal(answer.body, "yes");
        assert_int_equal(atomic_load(&server.connections), reuses_connection == 1 ? 1 : 2);
        http_client_free(client);
        fake_server_stop(&server);
        assert_non_null(strstr(server.last_request, "\r\nContent-Length: 7\r\n"));
        assert_non_null(strstr(server.last_request, "\r\n\r\n{\"a\":1}"));
    }
}

static void answer_once(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    if (fake_read(server, connection, request))
        fake_reply(connection, 200, "yes");
}

/* A kept connection that the server has closed does not make the next request fail. */
static void a_closed_connection_is_replaced(void **state)
{
    struct fake_server server;
    struct http_client *client = new_client(-1);

    (void)state;
    fake_server_start(&server, answer_once, NULL);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(ask_one(client, server.url, "{}", LONG_MS).outcome, HTTP_ANSWERED);
        FAKE_AWAIT(server.closed == i + 1);
    }
    assert_int_equal(atomic_load(&server.requests), 3);
    http_client_free(client);
    fake_server_stop(&server);
}

static void redirects_are_not_followed(void **state)
{
    struct fake_server server, other;
    struct http_client *client = new_client(-1);
    struct answer answer;
    char response[256];

    (void)state;
    fake_server_start(&other, answer_each, NULL);
    snprintf(response, sizeof response, "HTTP/1.1 307 Elsewhere\r\nLocation: %s/\r\nContent-Length: 2\r\n\r\ngo",
             other.url);
    fake_server_start(&server, say_and_stay, response);
    answer = ask_one(client, server.url, "{}", LONG_MS);
    assert_int_equal(answer.outcome, HTTP_ANSWERED);
    assert_int_equal(answer.status, 307);
    assert_int_equal(atomic_load(&other.connections), 0);
    http_client_free(client);
    fake_server_stop(&server);
    fake_server_stop(&other);
}

/* The limit is exact: 64 bytes are accepted and 65 are not. */
static void the_body_size_limit_is_exact(void **state)
{
    char response[256];

    (void)state;
    for (int bytes = 63; bytes <= 65; bytes++) {
        struct fake_server server;
        struct http_client *client = new_client(-1);
        struct answer answer;
        snprintf(response, sizeof response, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%0*d", bytes, bytes, 7);
        fake_server_start(&server, say_and_stay, response);
        answer = ask_one(client, server.url, "{}", LONG_MS);
        assert_int_equal(answer.outcome, bytes <= 64 ? HTTP_ANSWERED : HTTP_UNKNOWN);
        http_client_free(client);
        fake_server_stop(&server);
    }
}

/* Retry-After, in the forms that servers send. */
static void retry_after_is_parsed(void **state)
{
    static const struct {
        const char *response;
        int64_t least_ms, most_ms;
    } rows[] = {
        {"HTTP/1.1 429 Too Many Requests\r\nRetry-After: 2\r\nContent-Length: 0\r\n\r\n", 2000, 2000},
        {"HTTP/1.1 503 x\r\nretry-after:7\r\nContent-Length: 0\r\n\r\n", 7000, 7000},
        {"HTTP/1.1 429 x\r\nContent-Length: 0\r\n\r\n", 0, 0},
        {"HTTP/1.1 429 x\r\nRetry-After: -5\r\nContent-Length: 0\r\n\r\n", 0, 0},
        {"HTTP/1.1 429 x\r\nRetry-After: soon\r\nContent-Length: 0\r\n\r\n", 0, 0},
        {"HTTP/1.1 503 x\r\nRetry-After: 99999999999999999999\r\nContent-Length: 0\r\n\r\n", 0, 3600 * 1000},
        {"HTTP/1.1 503 x\r\nRetry-After: Fri, 31 Dec 2100 23:59:59 GMT\r\nContent-Length: 0\r\n\r\n", 3600 * 1000,
         3600 * 1000},
        {"HTTP/1.1 503 x\r\nRetry-After: Wed, 21 Oct 2015 07:28:00 GMT\r\nContent-Length: 0\r\n\r\n", 0, 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct fake_server server;
        struct http_client *client = new_client(-1);
        struct answer answer;
        fake_server_start(&server, say_and_stay, (void *)(uintptr_t)rows[i].response);
        answer = ask_one(client, server.url, NULL, LONG_MS);
        if (answer.outcome != HTTP_ANSWERED || answer.retry_after_ms < rows[i].least_ms ||
            answer.retry_after_ms > rows[i].most_ms)
            fail_msg("%s: %lld ms", rows[i].response, (long long)answer.retry_after_ms);
        http_client_free(client);
        fake_server_stop(&server);
    }
}

static void tls_to_a_plain_server_means_not_sent(void **state)
{
    struct fake_server server;
    struct http_client *client = new_client(-1);
    struct answer answer;
    char url[80];

    (void)state;
    fake_server_start(&server, say_after_request, "HTTP/1.1 400 Bad Request\r\n\r\n");
    snprintf(url, sizeof url, "https%.60s", server.url + 4);
    fake_clock_allow(SHORT_MS);
    answer = ask_one(client, url, "{}", SHORT_MS);
    assert_int_equal(answer.outcome, HTTP_NOT_SENT); /* no byte of the request was sent */
    assert_true(answer.tcp_accepted);                /* but a server is listening */
    http_client_free(client);
    fake_server_stop(&server);
}

/* Changing the files of one set closes all connections, once. Alternating between two sets closes none. */
static void each_set_of_certificates_keeps_its_connections(void **state)
{
    static const struct fake_tls_reply yes = {.status = 200, .body = "yes"};
    static const struct timeval long_ago[2] = {{1, 0}, {1, 0}};
    static const int expected[] = {1, 1, 1, 2, 2};
    struct fake_tls servers[2];
    const char *ca_files[2];
    char urls[2][80];
    struct http_client *client = new_client(-1);

    for (int i = 0; i < 2; i++) {
        ca_files[i] = scratch_path("%s/%d.crt", (const char *)*state, i);
        fake_tls_start(&servers[i], ca_files[i], "127.0.0.1", &yes, 1);
        snprintf(urls[i], sizeof urls[i], "https://127.0.0.1:%u", fake_tls_port(&servers[i]));
    }
    for (int pass = 0; pass < 5; pass++) {
        struct answer answers[2] = {{0}, {0}};
        struct http_batch *batch = begin_batch(client, take_answer, NULL, LONG_MS);
        for (int i = 0; i < 2; i++) {
            int which = (pass + i) % 2;
            struct http_tls tls = {.ca_file = ca_files[which]};
            http_batch_add(batch, &(struct http_request){
                                      .url = urls[which], .tls = &tls, .max_body_bytes = 64, .tag = &answers[which]});
        }
        assert_true(http_batch_run(batch, true));
        for (int i = 0; i < 2; i++) {
            assert_int_equal(answers[i].outcome, HTTP_ANSWERED);
            assert_int_equal(atomic_load(&servers[i].server.connections), expected[pass]);
        }
        if (pass == 2)
            assert_int_equal(utimes(ca_files[0], long_ago), 0); /* the next batch starts with the other set */
    }
    http_client_free(client);
    for (int i = 0; i < 2; i++)
        fake_tls_stop(&servers[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(connections_are_kept),
        cmocka_unit_test(a_post_has_its_headers_and_body),
        cmocka_unit_test(a_body_may_come_compressed),
        cmocka_unit_test(a_long_call_is_kept_alive),
        cmocka_unit_test(a_refused_connection_means_not_sent),
        cmocka_unit_test(a_connect_timeout_means_not_sent),
        cmocka_unit_test(an_invalid_url_means_not_sent),
        cmocka_unit_test(an_incomplete_response_means_outcome_unknown),
        cmocka_unit_test(a_write_is_not_repeated_when_its_connection_breaks),
        cmocka_unit_test(a_write_reuses_a_connection_only_on_request),
        cmocka_unit_test(a_closed_connection_is_replaced),
        cmocka_unit_test(redirects_are_not_followed),
        cmocka_unit_test(the_body_size_limit_is_exact),
        cmocka_unit_test(retry_after_is_parsed),
        cmocka_unit_test(tls_to_a_plain_server_means_not_sent),
        cmocka_unit_test_setup_teardown(each_set_of_certificates_keeps_its_connections, scratch_make, scratch_remove),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

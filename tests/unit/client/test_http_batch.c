/* Concurrent HTTP requests: interruption, deadlines, partial bodies, and connections that are never accepted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/etcd/etcd_grpc.h"
#include "client/http/host_set.h"
#include "http_bench.h"

struct waking {
    int fd;
    struct answer *first;
};

static void wake_at_first(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct waking *waking = self;

    take_answer(NULL, batch, tag, reply);
    if (tag == waking->first && reply->outcome == HTTP_ANSWERED)
        assert_int_equal(write(waking->fd, "x", 1), 1);
}

static void time_out_when_answered(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    take_answer(self, batch, tag, reply);
    if (reply->outcome == HTTP_ANSWERED)
        fake_clock_allow(SHORT_MS);
}

static void a_wake_up_interrupts_the_batch(void **state)
{
    struct fake_server good, silent;
    struct answer answered, unanswered;
    int ends[2];
    struct http_client *client;
    struct http_batch *batch;
    struct waking waking;
    int64_t began_ms = monotonic_ms();

    (void)state;
    assert_int_equal(pipe(ends), 0);
    client = new_client(ends[0]);
    waking = (struct waking){ends[1], &answered};
    fake_server_start(&good, answer_each, NULL);
    fake_server_start(&silent, say_and_stay, "");
    batch = begin_batch(client, wake_at_first, &waking, LONG_MS);
    add_request(batch, silent.url, "{}", &unanswered);
    add_request(batch, good.url, "{}", &answered);
    assert_false(http_batch_run(batch, true));
    assert_int_equal(answered.outcome, HTTP_ANSWERED);
    assert_int_equal(unanswered.count, 1);
    assert_int_not_equal(unanswered.outcome, HTTP_ANSWERED);
    /* The wake-up is still pending, but a batch that is not interruptible runs to its deadline. */
    batch = begin_batch(client, time_out_when_answered, NULL, SHORT_MS);
    add_request(batch, good.url, "{}", &answered);
    add_request(batch, silent.url, "{}", &unanswered);
    assert_true(http_batch_run(batch, false));
    assert_int_equal(monotonic_ms() - began_ms, SHORT_MS);
    assert_int_equal(answered.outcome, HTTP_ANSWERED);
    assert_int_equal(unanswered.outcome, HTTP_UNKNOWN);
    http_client_free(client);
    fake_server_stop(&good);
    fake_server_stop(&silent);
    close(ends[0]);
    close(ends[1]);
}

/* Replies once the counter in the server's `self` is positive. */
static void reply_late(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    if (fake_read(server, connection, request) && fake_wait_for(server, server->self, 1))
        fake_reply(connection, 200, "{}");
}

static void end_when_answered(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    time_out_when_answered(self, batch, tag, reply);
    if (reply->outcome == HTTP_ANSWERED)
        http_batch_end_by(batch, deadline_in_ms(SHORT_MS));
}

/* Requests run in parallel. A response does not queue behind 20 unanswered requests, and its callback can stop the wait
 * for them. */
static void unresponsive_servers_do_not_delay_a_response(void **state)
{
    enum { SILENT = 20 };
    struct fake_server good, silent;
    struct answer answers[SILENT + 1];
    struct http_client *client = new_client(-1);
    struct http_batch *batch = begin_batch(client, end_when_answered, NULL, LONG_MS);
    int64_t began_ms = monotonic_ms();

    (void)state;
    fake_server_start(&good, answer_each, NULL);
    fake_server_start(&silent, say_and_stay, "");
    for (int i = 0; i < SILENT; i++)
        add_request(batch, silent.url, NULL, &answers[i]);
    add_request(batch, good.url, NULL, &answers[SILENT]);
    assert_true(http_batch_run(batch, true));
    assert_int_equal(monotonic_ms() - began_ms, SHORT_MS);
    assert_int_equal(answers[SILENT].outcome, HTTP_ANSWERED);
    for (int i = 0; i < SILENT; i++) {
        assert_int_equal(answers[i].count, 1);
        assert_int_not_equal(answers[i].outcome, HTTP_ANSWERED);
    }
    http_client_free(client);
    fake_server_stop(&good);
    fake_server_stop(&silent);
}

static bool has_a_dot(const char *body, size_t bytes) { return memchr(body, '.', bytes) != NULL; }

/* The client does not wait for the unneeded rest of a body. Until it has enough, the size limit applies and a truncated
 * body is a failure. */
static void a_sufficient_partial_body_is_a_response(void **state)
{
    static const struct {
        const char *response;
        enum http_outcome outcome;
        const char *body;
        int64_t takes_ms;
    } rows[] = {
        {"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\nword.", HTTP_ANSWERED, "word.", 0},
        {"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nword", HTTP_ANSWERED, "word", 0},
        {"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\nword", HTTP_UNKNOWN, "", SHORT_MS},
        {"HTTP/1.1 200 OK\r\nContent-Length: "
         "1000\r\n\r\n0123456789012345678901234567890123456789012345678901234567890123456789.",
         HTTP_UNKNOWN, "", 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct fake_server server;
        struct http_client *client = new_client(-1);
        struct http_batch *batch = begin_batch(client, take_answer, NULL, SHORT_MS);
        struct answer answer = {0};
        int64_t began_ms = monotonic_ms();
        fake_server_start(&server, say_and_stay, (void *)(uintptr_t)rows[i].response);
        fake_clock_allow_after(&server.silences, 1, rows[i].takes_ms);
        http_batch_add(batch, &(struct http_request){
                                  .url = server.url, .max_body_bytes = 64, .is_enough = has_a_dot, .tag = &answer});
        assert_true(http_batch_run(batch, true));
        assert_int_equal(monotonic_ms() - began_ms, rows[i].takes_ms);
        assert_int_equal(answer.outcome, rows[i].outcome);
        assert_string_equal(answer.body, rows[i].body);
        http_client_free(client);
        fake_server_stop(&server);
    }
}

struct connect_states {
    struct answer good, silent, hole;
    bool silent_is_connecting, hole_is_connecting, good_is_connecting;
};

static void record_connect_states(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct connect_states *connect_states = self;

    take_answer(NULL, batch, tag, reply);
    if (tag != &connect_states->good)
        return;
    connect_states->silent_is_connecting = http_batch_is_connecting(batch, &connect_states->silent);
    connect_states->hole_is_connecting = http_batch_is_connecting(batch, &connect_states->hole);
    connect_states->good_is_connecting = http_batch_is_connecting(batch, &connect_states->good);
    http_batch_end_by(batch, deadline_in_ms(0));
}

/* A server that accepted the connection and does not respond is distinguished from one that never accepted it. */
static void only_a_black_hole_is_still_connecting(void **state)
{
    struct fake_server good, silent;
    struct connect_states connect_states = {0};
    struct http_client *client = new_client(-1);
    struct http_batch *batch = begin_batch(client, record_connect_states, &connect_states, LONG_MS);
    int fillers[BLACK_HOLE_FILLERS], hole;
    char hole_url[64];

    (void)state;
    hole = fake_black_hole(hole_url, fillers);
    fake_server_start(&silent, say_and_stay, "");
    fake_server_start(&good, reply_late, &silent.requests);
    add_request(batch, hole_url, NULL, &connect_states.hole);
    add_request(batch, silent.url, NULL, &connect_states.silent);
    add_request(batch, good.url, NULL, &connect_states.good);
    assert_true(http_batch_run(batch, true));
    assert_int_equal(connect_states.good.outcome, HTTP_ANSWERED);
    assert_true(connect_states.hole_is_connecting);
    assert_false(connect_states.silent_is_connecting || connect_states.good_is_connecting);
    http_client_free(client);
    fake_server_stop(&good);
    fake_server_stop(&silent);
    close(hole);
    for (size_t i = 0; i < BLACK_HOLE_FILLERS; i++)
        close(fillers[i]);
}

/* The caller does not block on a slow response, which arrives while other requests run. */
static void a_slow_request_continues_in_the_background(void **state)
{
    struct fake_server slow, good, silent;
    struct answer late = {0}, never = {0};
    struct http_client *client = new_client(-1);
    struct http_batch *batch = begin_batch(client, take_answer, NULL, LONG_MS),
                      *hopeless = begin_batch(client, take_answer, NULL, LONG_MS);
    static atomic_int may_reply;

    (void)state;
    fake_server_start(&slow, reply_late, &may_reply);
    fake_server_start(&good, answer_each, NULL);
    fake_server_start(&silent, say_and_stay, "");
    add_request(batch, slow.url, "{}", &late);
    add_request(hopeless, silent.url, "{}", &never);
    assert_false(http_batch_step(batch, deadline_in_ms(0)));
    fake_clock_allow(5);
    assert_false(http_batch_step(hopeless, deadline_in_ms(5)));
    FAKE_AWAIT(ask_one(client, good.url, "{}", LONG_MS).outcome == HTTP_ANSWERED && slow.requests == 1 &&
               silent.requests == 1);
    assert_int_equal(late.count, 0);
    may_reply = 1;
    FAKE_AWAIT(slow.replies == 1);
    FAKE_AWAIT(ask_one(client, good.url, "{}", LONG_MS).outcome == HTTP_ANSWERED && late.count > 0);
    assert_int_equal(late.outcome, HTTP_ANSWERED);
    assert_int_equal(never.count, 0);
    assert_true(http_batch_step(batch, deadline_in_ms(0)));
    http_batch_end_by(hopeless, deadline_in_ms(-1));
    assert_true(http_batch_step(hopeless, deadline_in_ms(0)));
    assert_int_equal(never.outcome, HTTP_UNKNOWN);
    assert_int_equal(late.count, 1);
    http_client_free(client);
    fake_server_stop(&slow);
    fake_server_stop(&good);
    fake_server_stop(&silent);
}

static void a_full_batch_rejects_further_requests(void **state)
{
    static struct answer answers[HTTP_BATCH_MAX + 1];
    struct http_client *client = new_client(-1);
    struct http_batch *batch = begin_batch(client, take_answer, NULL, LONG_MS);
    char url[64];

    (void)state;
    snprintf(url, sizeof url, "http://127.0.0.1:%d", fake_refusing_port());
    for (int i = 0; i <= HTTP_BATCH_MAX; i++)
        add_request(batch, url, NULL, &answers[i]);
    assert_int_equal(answers[HTTP_BATCH_MAX].count, 1); /* fails at once */
    assert_true(http_batch_run(batch, true));
    for (int i = 0; i <= HTTP_BATCH_MAX; i++) {
        assert_int_equal(answers[i].count, 1);
        assert_int_equal(answers[i].outcome, HTTP_NOT_SENT);
    }
    http_client_free(client);
}

/* A port that serves only gRPC answers HTTP/1.1 with an HTTP/2 SETTINGS frame. */
static void answer_with_http2(struct fake_server *server, int connection)
{
    static const char settings[] = {0, 0, 0, 4, 0, 0, 0, 0, 0};
    char request[FAKE_REQUEST_BYTES];

    if (fake_read(server, connection, request) && write(connection, settings, sizeof settings) > 0)
        fake_stay_silent(server, connection);
}

/* A write uses gRPC only if its server is remembered. A pod has a new address after each restart. */
static void a_new_grpc_server_is_remembered_after_many_others(void **state)
{
    struct http_client *client = new_client(-1);

    (void)state;
    for (int i = 0; i < 2 * HOSTS_MAX; i++) {
        struct http_batch *batch = begin_batch(client, take_answer, NULL, LONG_MS);
        struct fake_server server;
        struct answer answer = {0};

        fake_server_start(&server, answer_with_http2, NULL);
        if (!http_client_speaks_grpc(client, server.url)) /* the kernel may assign a port twice */
            http_batch_add(batch, &(struct http_request){.url = server.url,
                                                         .body = "{}",
                                                         .is_write = true,
                                                         .grpc = etcd_grpc("/v3/cluster/member/remove"),
                                                         .max_body_bytes = sizeof answer.body,
                                                         .tag = &answer});
        assert_true(http_batch_run(batch, false));
        fake_server_stop(&server);
        if (!http_client_speaks_grpc(client, server.url))
            fail_msg("server %d is not remembered: %s", i + 1, answer.problem);
    }
    http_client_free(client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wake_up_interrupts_the_batch),
        cmocka_unit_test(unresponsive_servers_do_not_delay_a_response),
        cmocka_unit_test(a_full_batch_rejects_further_requests),
        cmocka_unit_test(a_slow_request_continues_in_the_background),
        cmocka_unit_test(a_sufficient_partial_body_is_a_response),
        cmocka_unit_test(only_a_black_hole_is_still_connecting),
        cmocka_unit_test(a_new_grpc_server_is_remembered_after_many_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

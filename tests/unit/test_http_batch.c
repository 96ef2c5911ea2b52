/* Many requests at once: who is waited for, until when, what is enough, and who has not even taken the connection. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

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

static void a_poke_ends_the_batch(void **state)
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
    assert_true(monotonic_ms() - began_ms < SOON_MS);
    assert_int_equal(answered.outcome, HTTP_ANSWERED);
    assert_int_equal(unanswered.count, 1);
    assert_int_not_equal(unanswered.outcome, HTTP_ANSWERED);
    /* The poke is still there: what cannot be interrupted runs to its deadline all the same. */
    began_ms = monotonic_ms();
    batch = begin_batch(client, take_answer, NULL, SHORT_MS);
    add_request(batch, good.url, "{}", &answered);
    add_request(batch, silent.url, "{}", &unanswered);
    assert_true(http_batch_run(batch, false));
    assert_true(monotonic_ms() - began_ms >= SHORT_MS - 5);
    assert_int_equal(answered.outcome, HTTP_ANSWERED);
    assert_int_equal(unanswered.outcome, HTTP_UNKNOWN);
    http_client_free(client);
    fake_server_stop(&good);
    fake_server_stop(&silent);
    close(ends[0]);
    close(ends[1]);
}

/* Late enough for others to have taken their connections. */
static void say_late(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    if (fake_read(server, connection, request) && fake_sleep(server, 100))
        fake_reply(connection, 200, "{}");
}

static void end_when_answered(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    (void)self;
    take_answer(NULL, batch, tag, reply);
    if (reply->outcome == HTTP_ANSWERED)
        http_batch_end_by(batch, deadline_in_ms(50));
}

/* In parallel: one that answers is not behind twenty that do not, and may end the waiting for them. */
static void silence_of_many(void **state)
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
    assert_true(monotonic_ms() - began_ms < SOON_MS);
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

/* The rest of a body that nobody needs is not waited for; until then the cap holds, and an end that comes too early is
 * no answer. */
static void enough_is_an_answer(void **state)
{
    static const struct {
        const char *says;
        enum http_outcome outcome;
        const char *body;
    } rows[] = {
        {"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\nword.", HTTP_ANSWERED, "word."},
        {"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nword", HTTP_ANSWERED, "word"},
        {"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\nword", HTTP_UNKNOWN, ""},
        {"HTTP/1.1 200 OK\r\nContent-Length: "
         "1000\r\n\r\n0123456789012345678901234567890123456789012345678901234567890123456789.",
         HTTP_UNKNOWN, ""},
    };

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct fake_server server;
        struct http_client *client = new_client(-1);
        struct http_batch *batch = begin_batch(client, take_answer, NULL, SHORT_MS);
        struct answer answer = {0};
        fake_server_start(&server, say_and_stay, (void *)(uintptr_t)rows[i].says);
        http_batch_add(batch, &(struct http_request){
                                  .url = server.url, .max_body_bytes = 64, .is_enough = has_a_dot, .tag = &answer});
        assert_true(http_batch_run(batch, true));
        assert_int_equal(answer.outcome, rows[i].outcome);
        assert_string_equal(answer.body, rows[i].body);
        http_client_free(client);
        fake_server_stop(&server);
    }
}

struct knocking {
    struct answer good, silent, hole;
    bool silent_knocks, hole_knocks, good_knocks;
};

static void look_who_knocks(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct knocking *knocking = self;

    take_answer(NULL, batch, tag, reply);
    if (tag != &knocking->good)
        return;
    knocking->silent_knocks = http_batch_is_connecting(batch, &knocking->silent);
    knocking->hole_knocks = http_batch_is_connecting(batch, &knocking->hole);
    knocking->good_knocks = http_batch_is_connecting(batch, &knocking->good);
    http_batch_end_by(batch, deadline_in_ms(1));
}

/* Who has taken the connection and keeps silent is told from who has not. */
static void only_a_black_hole_is_knocked_at(void **state)
{
    struct fake_server good, silent;
    struct knocking knocking = {0};
    struct http_client *client = new_client(-1);
    struct http_batch *batch = begin_batch(client, look_who_knocks, &knocking, LONG_MS);
    int fillers[BLACK_HOLE_FILLERS], hole;
    char hole_url[64];

    (void)state;
    hole = fake_black_hole(hole_url, fillers);
    fake_server_start(&good, say_late, NULL);
    fake_server_start(&silent, say_and_stay, "");
    add_request(batch, hole_url, NULL, &knocking.hole);
    add_request(batch, silent.url, NULL, &knocking.silent);
    add_request(batch, good.url, NULL, &knocking.good);
    assert_true(http_batch_run(batch, true));
    assert_int_equal(knocking.good.outcome, HTTP_ANSWERED);
    assert_true(knocking.hole_knocks);
    assert_false(knocking.silent_knocks || knocking.good_knocks);
    http_client_free(client);
    fake_server_stop(&good);
    fake_server_stop(&silent);
    close(hole);
    for (size_t i = 0; i < BLACK_HOLE_FILLERS; i++)
        close(fillers[i]);
}

/* Nobody waits for a slow answer: it comes while others are asked. */
static void a_slow_one_goes_on_beside_others(void **state)
{
    struct fake_server slow, good, silent;
    struct answer late = {0}, quick, never = {0};
    struct http_client *client = new_client(-1);
    struct http_batch *batch = begin_batch(client, take_answer, NULL, LONG_MS),
                      *hopeless = begin_batch(client, take_answer, NULL, LONG_MS);
    int64_t began_ms = monotonic_ms();

    (void)state;
    fake_server_start(&slow, say_late, NULL);
    fake_server_start(&good, answer_each, NULL);
    fake_server_start(&silent, say_and_stay, "");
    add_request(batch, slow.url, "{}", &late);
    add_request(hopeless, silent.url, "{}", &never);
    assert_false(http_batch_step(batch, deadline_in_ms(0)));
    assert_false(http_batch_step(hopeless, deadline_in_ms(5)));
    while (late.count == 0 && monotonic_ms() - began_ms < SOON_MS) {
        quick = ask_one(client, good.url, "{}", LONG_MS);
        assert_int_equal(quick.outcome, HTTP_ANSWERED);
    }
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

static void a_full_batch(void **state)
{
    static struct answer answers[HTTP_BATCH_MAX + 1];
    struct http_client *client = new_client(-1);
    struct http_batch *batch = begin_batch(client, take_answer, NULL, LONG_MS);
    char url[64];

    (void)state;
    snprintf(url, sizeof url, "http://127.0.0.1:%d", fake_refusing_port());
    for (int i = 0; i <= HTTP_BATCH_MAX; i++)
        add_request(batch, url, NULL, &answers[i]);
    assert_int_equal(answers[HTTP_BATCH_MAX].count, 1); /* at once */
    assert_true(http_batch_run(batch, true));
    for (int i = 0; i <= HTTP_BATCH_MAX; i++) {
        assert_int_equal(answers[i].count, 1);
        assert_int_equal(answers[i].outcome, HTTP_NOT_SENT);
    }
    http_client_free(client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_poke_ends_the_batch), cmocka_unit_test(silence_of_many),
        cmocka_unit_test(a_full_batch),          cmocka_unit_test(a_slow_one_goes_on_beside_others),
        cmocka_unit_test(enough_is_an_answer),   cmocka_unit_test(only_a_black_hole_is_knocked_at),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

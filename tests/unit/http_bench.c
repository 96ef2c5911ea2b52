/* Helpers and server handlers for the tests of the HTTP client. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "http_bench.h"

void take_answer(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct answer *answer = tag;

    (void)self;
    (void)batch;
    answer->count++;
    answer->outcome = reply->outcome;
    answer->tcp_accepted = reply->tcp_accepted;
    answer->status = reply->status;
    answer->retry_after_ms = reply->retry_after_ms;
    snprintf(answer->body, sizeof answer->body, "%.*s", (int)(reply->body_bytes < 255 ? reply->body_bytes : 255),
             reply->body != NULL ? reply->body : "");
    snprintf(answer->problem, sizeof answer->problem, "%s", reply->problem);
    if (reply->outcome != HTTP_ANSWERED)
        assert_true(reply->problem[0] != '\0' && reply->body == NULL);
}

struct http_client *new_client(int wake_fd)
{
    struct http_client *client = NULL;

    assert_true(http_client_new(wake_fd, &client, NULL));
    return client;
}

struct http_batch *begin_batch(struct http_client *client, http_on_reply on_reply, void *self, int limit_ms)
{
    struct http_batch *batch = NULL;

    assert_true(http_batch_begin(client, deadline_in_ms(limit_ms), on_reply, self, &batch, NULL));
    return batch;
}

void add_request(struct http_batch *batch, const char *url, const char *body, struct answer *answer)
{
    *answer = (struct answer){0};
    http_batch_add(batch, &(struct http_request){.url = url, .body = body, .max_body_bytes = 64, .tag = answer});
}

struct answer ask_one(struct http_client *client, const char *url, const char *body, int limit_ms)
{
    struct answer answer;
    struct http_batch *batch = begin_batch(client, take_answer, NULL, limit_ms);

    add_request(batch, url, body, &answer);
    assert_true(http_batch_run(batch, true));
    assert_int_equal(answer.count, 1);
    return answer;
}

void answer_each(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    while (fake_read(server, connection, request))
        fake_reply(connection, 200, "yes");
}

void say_after_request(struct fake_server *server, int connection)
{
    char request[FAKE_REQUEST_BYTES];

    if (fake_read(server, connection, request))
        fake_send(connection, server->self);
}

void say_and_reset(struct fake_server *server, int connection)
{
    say_after_request(server, connection);
    fake_reset(connection);
}

void say_and_stay(struct fake_server *server, int connection)
{
    say_after_request(server, connection);
    fake_stay_silent(server, connection);
}

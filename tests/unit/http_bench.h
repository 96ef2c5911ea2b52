/* Helpers for the tests of the HTTP client: single requests, batches, their results, and server handlers. */
#pragma once

#include "fake_server.h"
#include "usher/client/http/http_client.h"

/* SHORT_MS is a timeout that a test allows to expire (fake_clock.h). LONG_MS is one that it does not. */
enum { SHORT_MS = 300, LONG_MS = 60000 };

struct answer {
    int count;
    enum http_outcome outcome;
    bool tcp_accepted;
    long status;
    int64_t retry_after_ms;
    char body[256], problem[256];
};

struct http_client *new_client(int wake_fd);
struct http_batch *begin_batch(struct http_client *client, http_on_reply on_reply, void *self, int limit_ms);
void add_request(struct http_batch *batch, const char *url, const char *body, struct answer *answer);
void take_answer(void *self, struct http_batch *batch, void *tag,
                 const struct http_reply *reply); /* an http_on_reply */

/* Runs a batch of one request. */
struct answer ask_one(struct http_client *client, const char *url, const char *body, int limit_ms);

/* Handlers for a fake_server. answer_each() responds to every request with 200. The others send the text in the
 * server's `self`, and then close the connection, reset it, or leave it open. */
void answer_each(struct fake_server *server, int connection);
void say_after_request(struct fake_server *server, int connection);
void say_and_reset(struct fake_server *server, int connection);
void say_and_stay(struct fake_server *server, int connection);

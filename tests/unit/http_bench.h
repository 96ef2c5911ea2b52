/* The HTTP client in a test's hands: one request or a batch of them, what became of each, and the servers that such
 * tests ask. */
#pragma once

#include "fake_server.h"
#include "usher/http/http_client.h"

/* A deadline that a test waits for, one that must never be reached, and what "long before" it means on a loaded
 * machine. */
enum { SHORT_MS = 300, LONG_MS = 60000, SOON_MS = 20000 };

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

/* A batch of one. With LONG_MS it fails when the deadline had to end it. */
struct answer ask_one(struct http_client *client, const char *url, const char *body, int limit_ms);

/* Handlers of a fake_server: a good one, and those that answer with the words in its `self`, then close, reset or keep
 * silent. */
void answer_each(struct fake_server *server, int connection);
void say_after_request(struct fake_server *server, int connection);
void say_and_reset(struct fake_server *server, int connection);
void say_and_stay(struct fake_server *server, int connection);

/* Runs the agent's server thread on a free port, with its own status board, leave request and control socket, and
 * provides clients that connect from 127.0.0.0/8. The test acts as the sidecar's loop. */
#pragma once

#include <pthread.h>
#include <stdbool.h>

#include "fake_clock.h"
#include "usher/server/serve.h"

enum { GENEROUS_MS = 60 * 1000 };

struct serve_bench {
    char *plan_dir;
    struct status_board *board;
    struct leave_request *leave;
    struct serve *serve;
    uint16_t port;
};

struct http_reply {
    long status; /* 0 = no response */
    char type[128], allow[128];
    size_t body_bytes;
    char body[64 * 1024];
};

int serve_bench_start(void **state); /* *state is a struct serve_bench; the leave timeout is GENEROUS_MS */
int serve_bench_stop(void **state);
void serve_bench_restart(struct serve_bench *bench, int64_t leave_limit_ms);

/* Publishes the status of a healthy member, with current timestamps. */
void serve_bench_publish_well(struct serve_bench *bench);

/* Sends a request from 127.0.0.`from`. `method` is an HTTP method, such as "GET". */
void http_ask(const struct serve_bench *bench, const char *method, const char *path, unsigned from,
              struct http_reply *out);
#define http_get(bench, path, out) http_ask(bench, "GET", path, 1, out)

/* Publishes a healthy status and sends a GET. */
void http_get_well(struct serve_bench *bench, const char *path, struct http_reply *out);

/* Opens a plain TCP connection, for invalid requests. */
int raw_connect(const struct serve_bench *bench, unsigned from);
void raw_send(int fd, const char *text); /* ignores errors, such as a closed connection */
/* Reads until the peer closes the connection (returns true) or `until` is received. */
bool raw_read(int fd, char *out, size_t out_bytes, const char *until);

/* Waits for a leave request, and returns the strongest kind that was requested. */
enum leave_asked serve_bench_await_asked(struct serve_bench *bench);

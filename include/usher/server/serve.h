/* The server thread, which runs the HTTP server (http_server.h) and the control socket (control.h) in one poll() loop.
 * It shares only the published status and the leave request with the main loop. */
#pragma once

#include "usher/server/control.h"
#include "usher/server/http_server.h"
#include "usher/util/listen_address.h"

struct serve_parts {      /* borrowed; `board` and `leave` must outlive the thread */
    const char *listen;   /* --listen; "" = no HTTP */
    const char *plan_dir; /* "" = no control socket */
    const char *version;
    struct status_board *board;
    struct leave_request *leave;
    int64_t leave_limit_ms; /* longest wait for a leave result: --leave-timeout plus a few seconds */
};

struct serve;

/* Opens both sockets, and starts the thread with all signals blocked. With glibc it also limits malloc to one arena, so
 * that the thread needs no heap of its own. Call it before any other thread exists. */
USHER_MUST_CHECK bool serve_start(const struct serve_parts *parts, struct serve **out_serve, struct usher_error *err);
uint16_t serve_port(const struct serve *serve); /* the HTTP port; 0 = none */
/* Answers waiting callers, stops the thread, and closes everything. Accepts NULL. */
void serve_stop(struct serve *serve);

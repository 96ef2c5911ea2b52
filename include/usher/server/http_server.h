/* Serves probes, status and metrics over HTTP (libmicrohttpd). The server has no thread of its own: the caller polls
 * its descriptor and runs it (serve.h). It accepts only GET and HEAD, and discards request bodies.
 *
 * Limits:
 * - HTTP_CONNECTIONS_MAX connections of 8 KiB each, and HTTP_PER_ADDRESS_MAX per address. From HTTP_CROWDED_AT
 * connections on, each new one evicts the one that has waited longest, so that thousands of slow clients cannot block a
 * probe (`make bench`, row n).
 * - HTTP_REQUEST_MS from the connect or the last response to the next complete response, regardless of input: one byte
 * a second would renew an idle timeout forever.
 *
 * A waiting /prestop request is exempt from both, and has its own limit of HTTP_PRESTOPS_MAX. */
#pragma once

#include "usher/server/leave_request.h"
#include "usher/status/published_status.h"
#include "usher/status/status_formats.h"

enum {
    HTTP_CONNECTIONS_MAX = 192,
    HTTP_PER_ADDRESS_MAX = 16,
    HTTP_CROWDED_AT = 160,
    HTTP_REQUEST_MS = 10 * 1000,
    HTTP_PRESTOPS_MAX = 12,
};

struct http_server;
struct serve_parts;

/* Creates the server. Takes ownership of `listen_socket`, even on failure. */
USHER_MUST_CHECK bool http_server_new(const struct serve_parts *parts, int listen_socket,
                                      struct http_server **out_server, struct usher_error *err);
/* Tells waiting /prestop callers that the sidecar is exiting, and frees the server. The membership does not change. */
void http_server_free(struct http_server *server); /* accepts NULL */

int http_server_fd(const struct http_server *server);      /* when readable, call http_server_run() */
int http_server_wait_ms(struct http_server *server);       /* timeout until the next run; -1 = none */
void http_server_run(struct http_server *server);          /* handles input and timeouts */
void http_server_notify_leave(struct http_server *server); /* resumes /prestop requests that have a result */

/* Internals of the HTTP server: http_server.c manages connections and timeouts, and http_answers.c handles the paths.
 * Everything runs on the server thread. */
#pragma once

#include <microhttpd.h>

#include "usher/server/serve.h"
#include "usher/status/probe_verdict.h"
#include "usher/util/deadline.h"
#include "usher/util/net_clients.h"

struct connection_entry { /* one connection */
    struct MHD_Connection *connection;
    int fd; /* -1 = free */
    int64_t since_ms;
    bool is_shut_down;
    /* -- /prestop -- */
    bool is_suspended, has_ticket;
    uint64_t ticket;
};

/* A cached response, valid until the status or the probe result changes. */
struct cached_response {
    struct MHD_Response *response;
    uint64_t version;
    uint32_t failed;
};

struct http_server {
    struct serve_parts parts;
    struct MHD_Daemon *daemon;
    int epoll_fd;
    struct MHD_Response *ok;
    struct cached_response cached[PROBES][2]; /* [verbose] */
    struct published_status status;           /* read for each document, never for a probe */
    struct net_clients_cache connected;
    struct http_counters counters;
    unsigned waiting;
    struct deadline sweep_at;
    bool is_terminating;
    struct connection_entry entries[HTTP_CONNECTIONS_MAX];
};

/* Returns the connection's entry, or NULL if none was free. */
struct connection_entry *http_entry_of(struct MHD_Connection *connection);

enum MHD_Result http_answer(struct http_server *server, struct MHD_Connection *connection, const char *url,
                            bool is_head);
/* Responds with 405. `allowed` is the value of the Allow header. */
enum MHD_Result http_answer_bad_method(struct http_server *server, struct MHD_Connection *connection,
                                       const char *allowed);
/* Creates the reusable response for a successful probe. The caller owns it. Returns NULL if out of memory. */
struct MHD_Response *http_ok_response(void);

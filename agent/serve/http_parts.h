/* The HTTP server in two parts: http_server.c has its connections and their time, http_answers.c what each address
 * answers. Everything happens on the one thread that runs the server. */
#ifndef AGENT_SERVE_HTTP_PARTS_H
#define AGENT_SERVE_HTTP_PARTS_H

#include <microhttpd.h>

#include "usher/serve/http_server.h"
#include "usher/serve/probe_verdict.h"
#include "usher/util/net_clients.h"

struct place { /* one connection */
    struct MHD_Connection *connection;
    int fd; /* -1 = free */
    int64_t since_ms;
    bool is_cut;
    /* -- /prestop -- */
    bool waits, has_answer;
    uint64_t ticket;
};

/* An answer that stays right while neither snapshot nor verdict change. */
struct kept_answer {
    struct MHD_Response *response;
    uint64_t version;
    uint32_t failed;
};

struct http_server {
    struct http_server_parts parts;
    struct MHD_Daemon *daemon;
    int epoll_fd;
    struct MHD_Response *ok;
    struct kept_answer kept[PROBES][2]; /* [verbose] */
    uint64_t seen_version;
    struct snapshot seen;
    struct net_clients_kept connected;
    struct http_counters counters;
    unsigned waiting;
    int64_t swept_at_ms;
    bool is_ending;
    struct place places[HTTP_CONNECTIONS_MAX];
};

/* NULL = the library had no place for it. */
struct place *http_place_of(struct MHD_Connection *connection);

enum MHD_Result http_answer(struct http_server *server, struct MHD_Connection *connection, const char *url,
                            bool is_head);
/* `allowed`: the methods, as the header Allow names them. */
enum MHD_Result http_answer_bad_method(struct http_server *server, struct MHD_Connection *connection,
                                       const char *allowed);
/* What a probe gets while all is well, made once; the caller's. NULL: no memory. */
struct MHD_Response *http_ok_response(void);

#endif

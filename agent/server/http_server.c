/* The HTTP server: its paths, connections and timeouts. Everything runs on the server thread. */
#include "usher/server/http_server.h"

#include <errno.h>
#include <microhttpd.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "usher/server/serve.h"
#include "usher/status/probe_verdict.h"
#include "usher/status/status_formats.h"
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
    unsigned status;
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

/* --- responses --- */
enum { ANSWER_MAX_BYTES = 256 * 1024, SHORT_ANSWER_BYTES = 2 * LEAVE_TEXT_BYTES };

enum content { CONTENT_TEXT, CONTENT_JSON, CONTENT_METRICS, CONTENT_HTML, CONTENTS };
static const char *const content_types[CONTENTS] = {
    "text/plain; charset=utf-8",
    "application/json",
    "text/plain; version=0.0.4; charset=utf-8",
    "text/html; charset=utf-8",
};

static struct MHD_Response *response_of(const char *body, size_t length_bytes, enum content content)
{
    /* The library copies (MUST_COPY) and does not write through the pointer; its old interface only lacks the const. */
    struct MHD_Response *response =
        MHD_create_response_from_buffer(length_bytes, (void *)(uintptr_t)body, MHD_RESPMEM_MUST_COPY);
    if (!response)
        return NULL;
    if (MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, content_types[content]) != MHD_YES ||
        MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store") != MHD_YES) {
        MHD_destroy_response(response);
        return NULL;
    }
    return response;
}

/* Queues and releases the response. If it is NULL (out of memory), the connection is closed, which fails a probe. */
static enum MHD_Result send_once(struct MHD_Connection *connection, unsigned status, struct MHD_Response *response)
{
    if (!response)
        return MHD_NO;
    enum MHD_Result result = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return result;
}

/* Sends the text if it is complete, and closes the connection otherwise. Releases the text. */
static enum MHD_Result send_text(struct MHD_Connection *connection, bool is_complete, struct bounded_text *text,
                                 enum content content)
{
    struct MHD_Response *response = is_complete ? response_of(bounded_text_c(text), text->length_bytes, content) : NULL;

    bounded_text_done(text);
    return send_once(connection, MHD_HTTP_OK, response);
}

/* Sends a body of at most SHORT_ANSWER_BYTES. */
USHER_PRINTF(4, 5)
static enum MHD_Result send_printf(struct MHD_Connection *connection, unsigned status, enum content content,
                                   const char *format, ...)
{
    char body[SHORT_ANSWER_BYTES];
    va_list values;

    va_start(values, format);
    (void)vsnprintf(body, sizeof body, format, values);
    va_end(values);
    return send_once(connection, status, response_of(body, strlen(body), content));
}

/* -- responses -- */

static bool has_argument(struct MHD_Connection *connection, const char *name)
{
    return MHD_lookup_connection_value_n(connection, MHD_GET_ARGUMENT_KIND, name, strlen(name), NULL, NULL) == MHD_YES;
}

static enum MHD_Result answer_probe(struct http_server *server, struct MHD_Connection *connection, enum probe probe)
{
    struct health_facts health;
    uint64_t version = status_board_read_health(server->parts.board, &health);
    /* Read the clock after the status, so that none of its timestamps is in the future. */
    int64_t now_ms = monotonic_ms();
    unsigned status = probe_judge(&health, probe, now_ms) == 0 ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE;
    bool verbose = has_argument(connection, "verbose");
    if (status == MHD_HTTP_OK && !verbose)
        return MHD_queue_response(connection, status, server->ok);
    uint32_t failed = probe_failed_checks(&health, probe, now_ms);
    struct cached_response *cached = &server->cached[probe][verbose];
    if (!cached->response || cached->version != version || cached->failed != failed || cached->status != status) {
        struct bounded_text text = {.max_bytes = ANSWER_MAX_BYTES};
        probe_text(&health, probe, now_ms, verbose, &text);
        struct MHD_Response *fresh = response_of(bounded_text_c(&text), text.length_bytes, CONTENT_TEXT);
        bounded_text_done(&text);
        if (!fresh)
            return MHD_NO;
        if (cached->response)
            MHD_destroy_response(cached->response);
        *cached = (struct cached_response){.response = fresh, .version = version, .failed = failed, .status = status};
    }
    return MHD_queue_response(connection, status, cached->response);
}

/* Exposes only the number of connections, not their addresses: this endpoint is unauthenticated. */
static void read_status_with_clients(struct http_server *server)
{
    (void)status_board_read(server->parts.board, &server->status);
    net_clients_refresh(&server->connected, "/proc/net", &server->status.ports, monotonic_ms());
    server->status.clients = server->connected.clients;
    server->status.clients.count = 0;
}

static enum MHD_Result answer_status(struct http_server *server, struct MHD_Connection *connection)
{
    struct bounded_text text = {.max_bytes = ANSWER_MAX_BYTES};
    /* ?own comes from another sidecar's round, which needs only this pod's data. */
    if (!has_argument(connection, "own"))
        status_board_request_round(server->parts.board);
    if (has_argument(connection, "reread"))
        status_board_prompt(server->parts.board);
    /* The kernel walks all its sockets for the count, which takes as long as several idle iterations. */
    if (has_argument(connection, "uncounted"))
        (void)status_board_read(server->parts.board, &server->status);
    else
        read_status_with_clients(server);
    bool is_complete = status_json_write(&server->status, server->parts.version, monotonic_ms(), true, &text, NULL);
    return send_text(connection, is_complete, &text, CONTENT_JSON);
}

static enum MHD_Result answer_metrics(struct http_server *server, struct MHD_Connection *connection)
{
    struct bounded_text text = {.max_bytes = ANSWER_MAX_BYTES};
    read_status_with_clients(server);
    json_t *status =
        status_json_new_for_metrics(&server->status, &server->counters, server->parts.version, monotonic_ms());
    bool is_complete = status && metrics_text_write(status, &text);
    json_decref(status);
    return send_text(connection, is_complete, &text, CONTENT_METRICS);
}

#define PATHS_TEXT                                                                                                     \
    "/livez       liveness: the agent's main loop is running\n"                                                        \
    "/readyz      readiness: the member is a voter and serves linearizable reads (?verbose lists the checks)\n"        \
    "/startupz    startup: the agent has written the start plan\n"                                                     \
    "/healthz     the same as /readyz\n"                                                                               \
    "/etcd/livez  liveness of etcd: its client port accepts connections, or its start is on hold\n"                    \
    "/            status page, in a browser\n"                                                                         \
    "/status      status of the member and the cluster, as JSON\n"                                                     \
    "/metrics     Prometheus metrics\n"                                                                                \
    "/version     version of etcd-usher, as JSON\n"                                                                    \
    "/prestop     preStop hook: decides whether the member leaves the cluster, and blocks until that is done\n"

static bool wants_html(struct MHD_Connection *connection)
{
    const char *accepted = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_ACCEPT);
    return accepted != NULL && strstr(accepted, "text/html") != NULL;
}

static enum MHD_Result answer_page(struct http_server *server, struct MHD_Connection *connection)
{
    struct bounded_text text = {.max_bytes = ANSWER_MAX_BYTES};
    status_board_request_round(server->parts.board);
    read_status_with_clients(server);
    json_t *status = status_json_new(&server->status, server->parts.version, monotonic_ms());
    bool is_complete = status && page_html_write(status, &text);
    json_decref(status);
    return send_text(connection, is_complete, &text, CONTENT_HTML);
}

/* Responds with 405. `allowed` is the value of the Allow header. */
static enum MHD_Result http_answer_bad_method(struct http_server *server, struct MHD_Connection *connection,
                                              const char *allowed)
{
    static const char message[] = "method not allowed: use GET or HEAD (only GET for /prestop)\n";
    server->counters.bad_methods++;
    struct MHD_Response *response = response_of(message, sizeof message - 1, CONTENT_TEXT);
    if (response)
        (void)MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, allowed);
    return send_once(connection, MHD_HTTP_METHOD_NOT_ALLOWED, response);
}

/* -- /prestop -- */

static unsigned status_of(enum usher_exit exit)
{
    if (exit == USHER_EXIT_DONE)
        return MHD_HTTP_OK;
    return exit == USHER_EXIT_REFUSED ? MHD_HTTP_CONFLICT : MHD_HTTP_SERVICE_UNAVAILABLE;
}

static enum MHD_Result send_no_verdict(struct MHD_Connection *connection, const char *why)
{
    return send_printf(connection, MHD_HTTP_SERVICE_UNAVAILABLE, CONTENT_TEXT,
                       "the leave request has no result: %s\ncheck /status to see whether the member was removed\n",
                       why);
}

/* Called again by the library after the connection was resumed. */
static enum MHD_Result answer_prestop(struct http_server *server, struct MHD_Connection *connection,
                                      struct connection_entry *entry)
{
    if (!entry)
        return send_no_verdict(connection, "the agent has too many open connections");
    if (!entry->has_ticket) {
        if (server->waiting >= HTTP_PRESTOPS_MAX)
            return send_no_verdict(connection,
                                   "too many requests to /prestop are already waiting; those are still being handled");
        entry->ticket = leave_request_ask(server->parts.leave, LEAVE_ASKED_HTTP);
        entry->since_ms = monotonic_ms();
        entry->has_ticket = true; /* needed because the ticket can be 0 if a result already existed */
    }
    struct leave_verdict verdict;
    if (leave_request_verdict(server->parts.leave, entry->ticket, &verdict))
        return send_printf(connection, status_of(verdict.exit), CONTENT_TEXT, "%s\nreason: %s (%d)\n", verdict.text,
                           reason_name(verdict.reason), (int)verdict.reason);
    if (server->is_terminating)
        return send_no_verdict(connection, "the sidecar is exiting");
    if (monotonic_ms() - entry->since_ms >= server->parts.leave_limit_ms)
        return send_no_verdict(connection, "it timed out");
    entry->is_suspended = true;
    server->waiting++;
    MHD_suspend_connection(connection);
    return MHD_YES;
}

/* Returns the connection's entry, or NULL if none was free. */
static struct connection_entry *http_entry_of(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    return info ? info->socket_context : NULL;
}

/* Creates the reusable response for a successful probe. The caller owns it. Returns NULL if out of memory. */
static struct MHD_Response *http_ok_response(void) { return response_of("ok\n", 3, CONTENT_TEXT); }

static enum MHD_Result http_answer(struct http_server *server, struct MHD_Connection *connection, const char *url,
                                   bool is_head)
{
    static const struct {
        const char *path;
        enum probe probe;
    } probes[] = {
        {"/readyz", PROBE_READY},     {"/livez", PROBE_LIVE},           {"/healthz", PROBE_READY},
        {"/startupz", PROBE_STARTUP}, {"/etcd/livez", PROBE_ETCD_LIVE},
    };
    for (size_t i = 0; i < sizeof probes / sizeof probes[0]; i++)
        if (strcmp(url, probes[i].path) == 0)
            return answer_probe(server, connection, probes[i].probe);
    if (strcmp(url, "/status") == 0)
        return answer_status(server, connection);
    if (strcmp(url, "/metrics") == 0)
        return answer_metrics(server, connection);
    if (strcmp(url, "/version") == 0)
        return send_printf(connection, MHD_HTTP_OK, CONTENT_JSON, "{\"etcd-usher\":\"%s\"}\n", server->parts.version);
    if (strcmp(url, "/prestop") == 0)
        return is_head ? http_answer_bad_method(server, connection, "GET")
                       : answer_prestop(server, connection, http_entry_of(connection));
    if (strcmp(url, "/") != 0) {
        server->counters.not_found++;
        return send_printf(connection, MHD_HTTP_NOT_FOUND, CONTENT_TEXT,
                           "path not found; available paths:\n\n" PATHS_TEXT);
    }
    if (wants_html(connection))
        return answer_page(server, connection);
    return send_printf(connection, MHD_HTTP_OK, CONTENT_TEXT,
                       "etcd-usher: manages the membership of this etcd member\n\n" PATHS_TEXT);
}

/* --- connections and timeouts --- */
enum { CONNECTION_MEMORY_BYTES = 8 * 1024, SWEEP_PAUSE_MS = 250, LIBRARY_IDLE_SECONDS = 15 };

static void resume(struct http_server *server, struct connection_entry *entry)
{
    entry->is_suspended = false;
    server->waiting--;
    MHD_resume_connection(entry->connection);
}

void http_server_notify_leave(struct http_server *server)
{
    struct leave_verdict verdict;
    for (size_t i = 0; server->waiting > 0 && i < HTTP_CONNECTIONS_MAX; i++) {
        struct connection_entry *entry = &server->entries[i];
        if (entry->is_suspended &&
            (server->is_terminating || leave_request_verdict(server->parts.leave, entry->ticket, &verdict)))
            resume(server, entry);
    }
}

/* -- libmicrohttpd callbacks -- */

static enum MHD_Result on_request(void *self, struct MHD_Connection *connection, const char *url, const char *method,
                                  const char *http_version, const char *upload, size_t *upload_bytes,
                                  void **request_state)
{
    static char is_begun;
    struct http_server *server = self;
    (void)http_version, (void)upload;
    bool is_head = strcmp(method, MHD_HTTP_METHOD_HEAD) == 0;
    if (!is_head && strcmp(method, MHD_HTTP_METHOD_GET) != 0)
        return http_answer_bad_method(server, connection, "GET, HEAD");
    /* Responding in the first call would close the connection. Keep-alive gives a prober six times the throughput. */
    if (!*request_state) {
        *request_state = &is_begun;
        return MHD_YES;
    }
    if (*upload_bytes != 0) {
        *upload_bytes = 0; /* discard the body of a GET; the request timeout still applies */
        return MHD_YES;
    }
    return http_answer(server, connection, url, is_head);
}

static void on_completed(void *self, struct MHD_Connection *connection, void **request_state,
                         enum MHD_RequestTerminationCode how)
{
    struct http_server *server = self;
    (void)request_state;
    if (how == MHD_REQUEST_TERMINATED_COMPLETED_OK)
        server->counters.requests++;
    struct connection_entry *entry = http_entry_of(connection);
    if (!entry)
        return;
    if (entry->is_suspended) { /* the client disconnected while waiting */
        entry->is_suspended = false;
        server->waiting--;
    }
    entry->ticket = 0;
    entry->has_ticket = false;
    entry->since_ms = monotonic_ms();
}

static void shut_down(struct http_server *server, struct connection_entry *entry)
{
    /* The library owns the socket, so shut it down instead of closing it. The library then sees EOF. */
    entry->is_shut_down = true;
    server->counters.cut_off++;
    (void)shutdown(entry->fd, SHUT_RDWR);
}

/* Evicts the connection that has gone longest without a response, so that a new one never has to wait. */
static void evict_oldest(struct http_server *server)
{
    struct connection_entry *oldest = NULL;
    for (size_t i = 0; i < HTTP_CONNECTIONS_MAX; i++) {
        struct connection_entry *entry = &server->entries[i];
        if (entry->fd >= 0 && !entry->is_shut_down && !entry->is_suspended &&
            (!oldest || entry->since_ms < oldest->since_ms))
            oldest = entry;
    }
    if (oldest)
        shut_down(server, oldest);
}

static void on_connection(void *self, struct MHD_Connection *connection, void **socket_context,
                          enum MHD_ConnectionNotificationCode what)
{
    struct http_server *server = self;
    if (what == MHD_CONNECTION_NOTIFY_CLOSED) {
        struct connection_entry *entry = *socket_context;
        if (entry && entry->fd >= 0) {
            *entry = (struct connection_entry){.fd = -1};
            server->counters.connections--;
        }
        return;
    }
    if (server->counters.connections >= HTTP_CROWDED_AT)
        evict_oldest(server);
    const union MHD_ConnectionInfo *info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    for (size_t i = 0; info && i < HTTP_CONNECTIONS_MAX; i++) {
        if (server->entries[i].fd >= 0)
            continue;
        server->entries[i] =
            (struct connection_entry){.connection = connection, .fd = info->connect_fd, .since_ms = monotonic_ms()};
        *socket_context = &server->entries[i];
        server->counters.connections++;
        return;
    }
}

/* -- timeouts -- */

/* Ends the connections whose limit has passed. Returns when the next one's can pass, also if it is not open yet. */
static int64_t sweep(struct http_server *server, int64_t now_ms)
{
    int64_t leave_limit_ms = server->parts.leave_limit_ms;
    int64_t next_ms = now_ms + (leave_limit_ms < HTTP_REQUEST_MS ? leave_limit_ms : HTTP_REQUEST_MS);

    for (size_t i = 0; i < HTTP_CONNECTIONS_MAX; i++) {
        struct connection_entry *entry = &server->entries[i];
        int64_t due_ms = entry->since_ms + (entry->is_suspended ? leave_limit_ms : HTTP_REQUEST_MS);
        if (entry->fd < 0 || entry->is_shut_down)
            continue;
        if (now_ms < due_ms)
            next_ms = due_ms < next_ms ? due_ms : next_ms;
        else if (entry->is_suspended)
            resume(server, entry);
        else
            shut_down(server, entry);
    }
    return next_ms > now_ms + SWEEP_PAUSE_MS ? next_ms : now_ms + SWEEP_PAUSE_MS;
}

int http_server_fd(const struct http_server *server) { return server->epoll_fd; }

int http_server_wait_ms(struct http_server *server)
{
    MHD_UNSIGNED_LONG_LONG library_ms;
    int64_t wait_ms = server->counters.connections > 0 ? deadline_left_ms(server->sweep_at) : -1;
    if (MHD_get_timeout(server->daemon, &library_ms) == MHD_YES &&
        (wait_ms < 0 || library_ms < (MHD_UNSIGNED_LONG_LONG)wait_ms))
        wait_ms = library_ms > HTTP_REQUEST_MS ? HTTP_REQUEST_MS : (int64_t)library_ms;
    return (int)wait_ms;
}

/* After accept() has failed for lack of a descriptor, the library listens again only once a connection has closed, but
 * other agents keep theirs open. Without any connection, it retries at once. Only errno shows that failure. */
static void run_library(struct http_server *server)
{
    enum { NO_DESCRIPTOR_PAUSE_MS = 50 };

    errno = 0;
    (void)MHD_run(server->daemon);
    if (errno != EMFILE && errno != ENFILE)
        return;
    if (server->counters.connections > 0)
        evict_oldest(server);
    else
        (void)poll(NULL, 0, NO_DESCRIPTOR_PAUSE_MS);
}

void http_server_run(struct http_server *server)
{
    uint64_t before = server->counters.connections;
    run_library(server);
    /* Out of connections or descriptors, the library listens again only in its next run, which no event triggers. */
    if (server->counters.connections < before)
        run_library(server);
    if (server->counters.connections > 0 && deadline_is_over(server->sweep_at))
        server->sweep_at.at_ms = sweep(server, monotonic_ms());
}

/* -- creation and destruction -- */

static void server_release(struct http_server *server)
{
    if (server->ok)
        MHD_destroy_response(server->ok);
    for (size_t probe = 0; probe < PROBES; probe++)
        for (size_t verbose = 0; verbose < 2; verbose++)
            if (server->cached[probe][verbose].response)
                MHD_destroy_response(server->cached[probe][verbose].response);
    free(server);
}

bool http_server_new(const struct serve_parts *parts, int listen_socket, struct http_server **out_server,
                     struct usher_error *err)
{
    struct http_server *server = calloc(1, sizeof *server);
    if (!server) {
        close(listen_socket);
        return usher_error_errno(err, ENOMEM, "cannot allocate the HTTP server");
    }
    server->parts = *parts;
    for (size_t i = 0; i < HTTP_CONNECTIONS_MAX; i++)
        server->entries[i].fd = -1;
    server->ok = http_ok_response();
    unsigned flags =
        MHD_USE_EPOLL | MHD_USE_TURBO | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_SUPPRESS_DATE_NO_CLOCK | MHD_USE_ITC;
    if (server->ok)
        server->daemon = MHD_start_daemon(
            flags, 0, NULL, NULL, on_request, server, MHD_OPTION_LISTEN_SOCKET, listen_socket,
            MHD_OPTION_CONNECTION_LIMIT, (unsigned)HTTP_CONNECTIONS_MAX, MHD_OPTION_PER_IP_CONNECTION_LIMIT,
            (unsigned)HTTP_PER_ADDRESS_MAX, MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)LIBRARY_IDLE_SECONDS,
            MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)CONNECTION_MEMORY_BYTES, MHD_OPTION_NOTIFY_COMPLETED,
            on_completed, (void *)server, MHD_OPTION_NOTIFY_CONNECTION, on_connection, (void *)server, MHD_OPTION_END);
    if (!server->daemon) {
        close(listen_socket);
        server_release(server);
        return usher_error_set(err, "cannot start the HTTP server");
    }
    server->epoll_fd = MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    *out_server = server;
    return true;
}

void http_server_free(struct http_server *server)
{
    if (!server)
        return;
    server->is_terminating = true;
    http_server_notify_leave(server);
    /* Twice: resumed connections are picked up by the first run and answered by the second at the latest. */
    for (int i = 0; i < 2; i++)
        (void)MHD_run(server->daemon);
    MHD_stop_daemon(server->daemon);
    server_release(server);
}

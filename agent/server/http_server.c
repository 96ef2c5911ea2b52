#include "usher/server/http_server.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http_parts.h"
#include "usher/util/deadline.h"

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

void http_server_run(struct http_server *server)
{
    uint64_t before = server->counters.connections;
    (void)MHD_run(server->daemon);
    /* Out of connections or descriptors, the library listens again only in its next run, which no event triggers. */
    if (server->counters.connections == 0 && before > 0)
        (void)MHD_run(server->daemon);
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

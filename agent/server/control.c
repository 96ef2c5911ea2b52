#include "usher/server/control.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "usher/server/serve.h"
#include "usher/status/status_formats.h"
#include "usher/util/net_clients.h"

enum { ACCEPT_PAUSE_MS = 100 };

enum client_state {
    CLIENT_FREE = 0,
    CLIENT_READING, /* the request line is incomplete */
    CLIENT_WAITING, /* for the result of a leave request */
    CLIENT_CLOSING, /* `done` is queued; close once it is sent */
};

struct client {
    enum client_state state;
    int fd;
    struct deadline deadline;
    size_t line_bytes;
    char line[CONTROL_REQUEST_BYTES];
    uint64_t ticket, progress_sent; /* the latter: the number of the last progress line */
    struct bounded_text out;
    size_t sent_bytes;
};

struct control {
    struct serve_parts parts;
    struct sockaddr_un address;
    int listen_fd;
    bool has_accept_failed;       /* as without a free file descriptor. The listener then stays readable */
    struct deadline accept_again; /* after such a failure */
    struct client clients[CONTROL_CLIENTS_MAX];
    struct published_status status; /* for `status` */
};

/* Fails if the path exceeds the limit for a UNIX socket (107 bytes). */
static bool control_address_of(const char *plan_dir, struct sockaddr_un *out_address, struct usher_error *err)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int length = snprintf(address.sun_path, sizeof address.sun_path, "%s/%s", plan_dir, CONTROL_SOCKET_NAME);
    if (length < 0 || (size_t)length >= sizeof address.sun_path)
        return usher_error_set(
            err, "--plan-dir: the path '%s/%s' is too long for a socket (at most %zu bytes); choose a shorter one",
            plan_dir, CONTROL_SOCKET_NAME, sizeof address.sun_path - 1);
    *out_address = address;
    return true;
}

/* --- server ------------------------------------------------------------------------------------------------------- */
static void client_end(struct client *client)
{
    close(client->fd);
    bounded_text_done(&client->out);
    client->state = CLIENT_FREE;
}

static void finish(struct client *client, enum usher_exit exit, const char *reason, const char *text)
{
    (void)bounded_text_printf(&client->out, CONTROL_DONE "%d %s %s\n", (int)exit, reason, text);
    client->state = CLIENT_CLOSING;
    client->deadline = deadline_in_ms(CONTROL_REQUEST_MS);
}

/* Returns false if the client has disconnected, or if out of memory. */
static bool flush(struct client *client)
{
    while (client->sent_bytes < client->out.length_bytes) {
        ssize_t sent = send(client->fd, client->out.data + client->sent_bytes,
                            client->out.length_bytes - client->sent_bytes, MSG_NOSIGNAL);
        if (sent < 0)
            return errno == EAGAIN || errno == EINTR;
        client->sent_bytes += (size_t)sent;
    }
    bounded_text_reset(&client->out);
    client->sent_bytes = 0;
    return !client->out.overflowed;
}

static void answer_status(struct control *control, struct client *client)
{
    struct bounded_text json = {.max_bytes = CONTROL_ANSWER_BYTES - 256};
    struct usher_error err = {.exit = USHER_EXIT_FAILED};
    status_board_request_round(control->parts.board);
    (void)status_board_read(control->parts.board, &control->status);
    net_clients_read("/proc/net", &control->status.ports, &control->status.clients);
    if (status_json_write(&control->status, control->parts.version, monotonic_ms(), false, &json, &err))
        finish(client, USHER_EXIT_DONE, "status", bounded_text_c(&json));
    else
        finish(client, USHER_EXIT_FAILED, "status", err.text);
    bounded_text_done(&json);
}

static void answer_line(struct control *control, struct client *client)
{
    if (strcmp(client->line, CONTROL_STATUS) == 0) {
        answer_status(control, client);
        return;
    }
    if (strcmp(client->line, CONTROL_STARTED) == 0) { /* only the main loop publishes, and it starts last */
        (void)status_board_read(control->parts.board, &control->status);
        bool has_started = control->status.published_at_ms > 0;
        finish(client, has_started ? USHER_EXIT_DONE : USHER_EXIT_FAILED, "started", has_started ? "yes" : "no");
        return;
    }
    bool is_admin = strcmp(client->line, CONTROL_LEAVE_ADMIN) == 0;
    if (!is_admin && strcmp(client->line, CONTROL_LEAVE_HOOK) != 0) {
        finish(client, USHER_EXIT_USAGE, "unknown",
               "unknown control request; supported: leave asked, leave evaluate exec-hook, status");
        return;
    }
    client->state = CLIENT_WAITING;
    client->deadline = deadline_in_ms(control->parts.leave_limit_ms);
    client->ticket = leave_request_ask(control->parts.leave, is_admin ? LEAVE_ASKED_ADMIN : LEAVE_ASKED_HOOK);
}

/* Returns false if the client has disconnected, or its line is too long. */
static bool take_line(struct control *control, struct client *client)
{
    ssize_t got = recv(client->fd, client->line + client->line_bytes, sizeof client->line - client->line_bytes, 0);
    if (got < 0)
        return errno == EAGAIN || errno == EINTR;
    if (got == 0)
        return false;
    client->line_bytes += (size_t)got;
    char *end = memchr(client->line, '\n', client->line_bytes);
    if (!end)
        return client->line_bytes < sizeof client->line;
    *end = '\0';
    answer_line(control, client);
    return true;
}

static void update_waiting(struct control *control, struct client *client)
{
    struct leave_verdict verdict;
    if (leave_request_verdict(control->parts.leave, client->ticket, &verdict)) {
        finish(client, verdict.exit, reason_name(verdict.reason), verdict.text);
        return;
    }
    char text[LEAVE_TEXT_BYTES];
    uint64_t number = leave_request_progress(control->parts.leave, text, sizeof text);
    if (number != 0 && number != client->progress_sent) {
        client->progress_sent = number;
        (void)bounded_text_printf(&client->out, CONTROL_PROGRESS "%s\n", text);
    }
    if (deadline_is_over(client->deadline))
        finish(client, USHER_EXIT_TIMEOUT, "unknown",
               "the leave request timed out; check the member list to see whether the member was removed");
}

/* Discards further input from a waiting client, so that EOF can be detected. */
static bool is_gone(const struct client *client)
{
    char bytes[CONTROL_REQUEST_BYTES];
    ssize_t got = recv(client->fd, bytes, sizeof bytes, 0);
    return got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR);
}

static void client_run(struct control *control, struct client *client)
{
    bool is_ok = true;
    if (client->state == CLIENT_READING)
        is_ok = take_line(control, client) && (client->state != CLIENT_READING || !deadline_is_over(client->deadline));
    if (is_ok && client->state == CLIENT_WAITING) {
        is_ok = !is_gone(client);
        if (is_ok)
            update_waiting(control, client);
    }
    is_ok = is_ok && flush(client);
    bool is_finished =
        client->state == CLIENT_CLOSING && (client->out.length_bytes == 0 || deadline_is_over(client->deadline));
    if (!is_ok || is_finished)
        client_end(client);
}

static void accept_all(struct control *control)
{
    for (int fd; (fd = accept4(control->listen_fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC)) >= 0;) {
        struct client *entry = NULL;
        for (size_t i = 0; i < CONTROL_CLIENTS_MAX && !entry; i++)
            if (control->clients[i].state == CLIENT_FREE)
                entry = &control->clients[i];
        if (!entry) {
            close(fd);
            continue;
        }
        *entry = (struct client){.state = CLIENT_READING, .fd = fd, .deadline = deadline_in_ms(CONTROL_REQUEST_MS)};
        bounded_text_init(&entry->out, CONTROL_ANSWER_BYTES);
    }
    control->has_accept_failed = errno != EAGAIN;
    control->accept_again = deadline_in_ms(ACCEPT_PAUSE_MS);
}

void control_run(struct control *control)
{
    accept_all(control);
    for (size_t i = 0; i < CONTROL_CLIENTS_MAX; i++)
        if (control->clients[i].state != CLIENT_FREE)
            client_run(control, &control->clients[i]);
}

size_t control_polls(const struct control *control, struct pollfd out_polls[CONTROL_POLLS_MAX])
{
    size_t count = 0;
    out_polls[count++] = (struct pollfd){.fd = control->has_accept_failed ? -1 : control->listen_fd, .events = POLLIN};
    for (size_t i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        const struct client *client = &control->clients[i];
        if (client->state == CLIENT_FREE)
            continue;
        short events = client->out.length_bytes > 0 ? POLLOUT : 0;
        if (client->state == CLIENT_READING || client->state == CLIENT_WAITING)
            events |= POLLIN;
        out_polls[count++] = (struct pollfd){.fd = client->fd, .events = events};
    }
    return count;
}

int control_wait_ms(const struct control *control)
{
    int64_t wait_ms = control->has_accept_failed ? deadline_left_ms(control->accept_again) : -1;
    for (size_t i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        if (control->clients[i].state == CLIENT_FREE)
            continue;
        int64_t left_ms = deadline_left_ms(control->clients[i].deadline);
        if (wait_ms < 0 || left_ms < wait_ms)
            wait_ms = left_ms;
    }
    return (int)wait_ms;
}

/* Detects a running agent. Its socket must not be replaced: leave requests sent there are meant for its member. */
static bool has_listener(const struct sockaddr_un *address)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bool is_taken = fd >= 0 && (connect(fd, (const struct sockaddr *)address, sizeof *address) == 0 || errno == EAGAIN);

    if (fd >= 0)
        close(fd);
    return is_taken;
}

/* Returns the socket, or -1. */
static int open_listener(const struct sockaddr_un *address, struct usher_error *err)
{
    const char *path = address->sun_path;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd >= 0 && (unlink(path) == 0 || errno == ENOENT) &&
        bind(fd, (const struct sockaddr *)address, sizeof *address) == 0 && chmod(path, 0660) == 0 &&
        listen(fd, CONTROL_CLIENTS_MAX) == 0)
        return fd;
    usher_error_errno(err, errno, "cannot open the control socket %s (--plan-dir)", path);
    if (fd >= 0)
        close(fd);
    return -1;
}

bool control_new(const struct serve_parts *parts, struct control **out_control, struct usher_error *err)
{
    struct sockaddr_un address;
    if (!control_address_of(parts->plan_dir, &address, err))
        return false;
    if (has_listener(&address))
        return usher_error_set(
            err, "another etcd-usher is using this --plan-dir and listens on %s: give each member its own directory",
            address.sun_path);
    struct control *control = calloc(1, sizeof *control);
    if (!control)
        return usher_error_errno(err, ENOMEM, "cannot allocate the control socket");
    control->parts = *parts;
    control->address = address;
    control->listen_fd = open_listener(&address, err);
    if (control->listen_fd < 0) {
        free(control);
        return false;
    }
    *out_control = control;
    return true;
}

void control_free(struct control *control)
{
    if (!control)
        return;
    control_run(control); /* send the results that are available */
    for (size_t i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        struct client *client = &control->clients[i];
        if (client->state == CLIENT_FREE)
            continue;
        if (client->state == CLIENT_WAITING)
            finish(client, USHER_EXIT_FAILED, "unknown",
                   "the sidecar is exiting before the leave request finished; check the member list to see whether the "
                   "member was removed");
        (void)flush(client);
        client_end(client);
    }
    close(control->listen_fd);
    (void)unlink(control->address.sun_path);
    free(control);
}

/* --- client ------------------------------------------------------------------------------------------------------- */
struct connection {
    int fd;
    struct deadline deadline;
    struct bounded_text line;
};

static void connection_done(struct connection *connection)
{
    if (connection->fd >= 0)
        close(connection->fd);
    bounded_text_done(&connection->line);
}

static bool wait_for(struct connection *connection, short events, struct usher_error *err)
{
    struct pollfd one = {.fd = connection->fd, .events = events};
    for (;;) {
        if (deadline_is_over(connection->deadline)) {
            usher_error_set(
                err, "timed out waiting for the sidecar; it may still carry out the request, so check the member list");
            return usher_error_exit(err, USHER_EXIT_TIMEOUT);
        }
        int ready = poll(&one, 1, (int)deadline_left_ms(connection->deadline));
        if (ready > 0)
            return true;
        if (ready < 0 && errno != EINTR)
            return usher_error_errno(err, errno, "cannot wait for the sidecar");
    }
}

static bool explain_connect_error(const char *path, int reason, struct usher_error *err)
{
    if (reason == EACCES || reason == EPERM) {
        usher_error_set(err, "permission denied on the sidecar's control socket %s", path);
        return usher_error_next(err, "run the command as root, or as the user that runs the sidecar");
    }
    usher_error_set(err, "cannot connect to the sidecar at %s", path);
    usher_error_seen(err, "%s", strerror(reason));
    return usher_error_next(err, "start the sidecar on this host, or pass the --plan-dir that it uses");
}

static bool send_request(struct connection *connection, const struct sockaddr_un *address, const char *line,
                         struct usher_error *err)
{
    connection->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (connection->fd < 0)
        return usher_error_errno(err, errno, "cannot create a socket");
    if (connect(connection->fd, (const struct sockaddr *)address, sizeof *address) != 0)
        return explain_connect_error(address->sun_path, errno, err);
    char request[CONTROL_REQUEST_BYTES];
    int length = snprintf(request, sizeof request, "%s\n", line);
    if (length < 0 || (size_t)length >= sizeof request)
        return usher_error_set(err, "the request is too long");
    /* One short line always fits into the buffer of a new socket. */
    if (send(connection->fd, request, (size_t)length, MSG_NOSIGNAL) != length)
        return usher_error_errno(err, errno, "cannot send the request to the sidecar at %s", address->sun_path);
    return true;
}

/* Parses what follows "done ": "<exit> <reason> <text>". */
static bool read_done(char *rest, struct control_verdict *out_verdict, struct bounded_text *text_or_null,
                      struct usher_error *err)
{
    struct control_verdict verdict = {.exit = USHER_EXIT_FAILED};
    if (rest[0] < '0' || rest[0] > '4' || rest[1] != ' ')
        return usher_error_set(err, "the sidecar's response has no exit code: '%.100s'", rest);
    verdict.exit = (enum usher_exit)(rest[0] - '0');
    char *reason = rest + 2;
    size_t reason_length = strcspn(reason, " ");
    if (reason_length == 0 || reason_length >= sizeof verdict.reason)
        return usher_error_set(err, "the sidecar's response has no reason: '%.100s'", rest);
    memcpy(verdict.reason, reason, reason_length);
    const char *message = reason + reason_length + (reason[reason_length] == ' ');
    if (text_or_null && !bounded_text_add_c(text_or_null, message))
        return usher_error_set(err, "out of memory while reading the sidecar's response");
    *out_verdict = verdict;
    return true;
}

/* Reads one line, without its newline. Peeks first, so that nothing past the line is consumed. */
static bool read_line(struct connection *connection, struct usher_error *err)
{
    bounded_text_reset(&connection->line);
    for (;;) {
        char block[4096];
        ssize_t got = recv(connection->fd, block, sizeof block, MSG_PEEK);
        if (got == 0)
            return usher_error_set(err, "the sidecar closed the connection without a result; check the member list to "
                                        "see whether it carried out the request");
        if (got < 0 && errno != EAGAIN && errno != EINTR)
            return usher_error_errno(err, errno, "cannot read the sidecar's response");
        if (got < 0) {
            if (!wait_for(connection, POLLIN, err))
                return false;
            continue;
        }
        const char *end = memchr(block, '\n', (size_t)got);
        size_t taken = end ? (size_t)(end - block) : (size_t)got;
        if (!bounded_text_add(&connection->line, block, taken))
            return usher_error_set(err, "the sidecar's response is longer than %d bytes", CONTROL_ANSWER_BYTES);
        if (recv(connection->fd, block, taken + (end ? 1 : 0), 0) < 0)
            return usher_error_errno(err, errno, "cannot read the sidecar's response");
        if (end)
            return true;
    }
}

bool control_ask(const char *plan_dir, const char *line, struct deadline deadline,
                 control_on_progress on_progress_or_null, void *progress_self, struct control_verdict *out_verdict,
                 struct bounded_text *out_text_or_null, struct usher_error *err)
{
    struct sockaddr_un address;
    if (!control_address_of(plan_dir, &address, err))
        return false;
    struct connection connection USHER_CLEANUP(connection_done) = {.fd = -1, .deadline = deadline};
    bounded_text_init(&connection.line, CONTROL_ANSWER_BYTES);
    if (!send_request(&connection, &address, line, err))
        return false;
    while (read_line(&connection, err)) {
        char *text = connection.line.data;
        if (text && strncmp(text, CONTROL_DONE, strlen(CONTROL_DONE)) == 0)
            return read_done(text + strlen(CONTROL_DONE), out_verdict, out_text_or_null, err);
        if (text && strncmp(text, CONTROL_PROGRESS, strlen(CONTROL_PROGRESS)) == 0 && on_progress_or_null)
            on_progress_or_null(progress_self, text + strlen(CONTROL_PROGRESS));
    }
    return false;
}

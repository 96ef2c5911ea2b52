#include <string.h>

#include "http_parts.h"
#include "usher/serve/page_html.h"
#include "usher/serve/status_json.h"
#include "usher/util/deadline.h"
#include "usher/util/net_clients.h"

enum { ANSWER_MAX_BYTES = 256 * 1024 };

enum content { CONTENT_TEXT, CONTENT_JSON, CONTENT_METRICS, CONTENT_HTML, CONTENTS };
static const char *const content_types[CONTENTS] = {
    "text/plain; charset=utf-8",
    "application/json",
    "text/plain; version=0.0.4; charset=utf-8",
    "text/html; charset=utf-8",
};

static void refresh(struct http_server *server)
{
    uint64_t version = status_board_version(server->parts.board);
    if (version == server->seen_version)
        return;
    server->seen_version = status_board_read(server->parts.board, &server->seen);
}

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

static enum MHD_Result send_text(struct MHD_Connection *connection, unsigned status, const struct bounded_text *text,
                                 enum content content)
{
    return send_once(connection, status, response_of(bounded_text_c(text), text->length_bytes, content));
}

/* -- responses -- */

static bool has_argument(struct MHD_Connection *connection, const char *name)
{
    return MHD_lookup_connection_value_n(connection, MHD_GET_ARGUMENT_KIND, name, strlen(name), NULL, NULL) == MHD_YES;
}

static enum MHD_Result answer_probe(struct http_server *server, struct MHD_Connection *connection, enum probe probe)
{
    /* Read the clock after the status, so that none of its timestamps is in the future. */
    uint32_t failed = probe_judge(&server->seen, probe, monotonic_ms());
    unsigned status = failed == 0 ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE;
    bool verbose = has_argument(connection, "verbose");
    if (failed == 0 && !verbose)
        return MHD_queue_response(connection, status, server->ok);
    struct cached_response *cached = &server->cached[probe][verbose];
    if (!cached->response || cached->version != server->seen_version || cached->failed != failed) {
        struct bounded_text text;
        bounded_text_init(&text, ANSWER_MAX_BYTES);
        probe_text(&server->seen, probe, failed, verbose, &text);
        struct MHD_Response *fresh = response_of(bounded_text_c(&text), text.length_bytes, CONTENT_TEXT);
        bounded_text_done(&text);
        if (!fresh)
            return MHD_NO;
        if (cached->response)
            MHD_destroy_response(cached->response);
        *cached = (struct cached_response){.response = fresh, .version = server->seen_version, .failed = failed};
    }
    return MHD_queue_response(connection, status, cached->response);
}

/* Exposes only the number of connections, not their addresses: this endpoint is unauthenticated. */
static void read_clients(struct http_server *server)
{
    net_clients_refresh(&server->connected, "/proc/net", &server->seen.ports, monotonic_ms());
    server->seen.clients = server->connected.clients;
    server->seen.clients.count = 0;
}

static enum MHD_Result answer_status(struct http_server *server, struct MHD_Connection *connection)
{
    struct bounded_text text;
    struct usher_error err = {.exit = USHER_EXIT_FAILED};
    bounded_text_init(&text, ANSWER_MAX_BYTES);
    enum MHD_Result result = MHD_NO;
    /* ?own comes from another sidecar's round, which needs only this pod's data. */
    if (!has_argument(connection, "own"))
        status_board_request_round(server->parts.board);
    if (has_argument(connection, "reread"))
        status_board_prompt(server->parts.board);
    read_clients(server);
    if (status_json_write(&server->seen, server->parts.version, monotonic_ms(), true, &text, &err))
        result = send_text(connection, MHD_HTTP_OK, &text, CONTENT_JSON);
    bounded_text_done(&text);
    return result;
}

static enum MHD_Result answer_metrics(struct http_server *server, struct MHD_Connection *connection)
{
    struct bounded_text text;
    bounded_text_init(&text, ANSWER_MAX_BYTES);
    enum MHD_Result result = MHD_NO;
    read_clients(server);
    if (metrics_text_write(&server->seen, &server->counters, server->parts.version, monotonic_ms(), &text))
        result = send_text(connection, MHD_HTTP_OK, &text, CONTENT_METRICS);
    bounded_text_done(&text);
    return result;
}

static enum MHD_Result answer_version(struct http_server *server, struct MHD_Connection *connection)
{
    struct bounded_text text;
    bounded_text_init(&text, ANSWER_MAX_BYTES);
    (void)bounded_text_printf(&text, "{\"etcd-usher\":\"%s\"}\n", server->parts.version);
    enum MHD_Result result = send_text(connection, MHD_HTTP_OK, &text, CONTENT_JSON);
    bounded_text_done(&text);
    return result;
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
    struct bounded_text text;
    bounded_text_init(&text, ANSWER_MAX_BYTES);
    enum MHD_Result result = MHD_NO;
    status_board_request_round(server->parts.board);
    read_clients(server);
    json_t *status = status_json_new(&server->seen, server->parts.version, monotonic_ms());
    if (status && page_html_write(status, &text))
        result = send_text(connection, MHD_HTTP_OK, &text, CONTENT_HTML);
    json_decref(status);
    bounded_text_done(&text);
    return result;
}

static enum MHD_Result answer_index(struct http_server *server, struct MHD_Connection *connection, bool is_found)
{
    struct bounded_text text;
    bounded_text_init(&text, ANSWER_MAX_BYTES);
    if (!is_found)
        server->counters.not_found++;
    (void)bounded_text_printf(&text, "%s\n\n%s",
                              is_found ? "etcd-usher: manages the membership of this etcd member"
                                       : "path not found; available paths:",
                              PATHS_TEXT);
    enum MHD_Result result = send_text(connection, is_found ? MHD_HTTP_OK : MHD_HTTP_NOT_FOUND, &text, CONTENT_TEXT);
    bounded_text_done(&text);
    return result;
}

enum MHD_Result http_answer_bad_method(struct http_server *server, struct MHD_Connection *connection,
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
    switch (exit) {
    case USHER_EXIT_DONE:
        return MHD_HTTP_OK;
    case USHER_EXIT_REFUSED:
        return MHD_HTTP_CONFLICT;
    case USHER_EXIT_FAILED:
    case USHER_EXIT_USAGE:
    case USHER_EXIT_TIMEOUT:
        break;
    }
    return MHD_HTTP_SERVICE_UNAVAILABLE;
}

static enum MHD_Result send_no_verdict(struct MHD_Connection *connection, const char *why)
{
    struct bounded_text text;
    bounded_text_init(&text, ANSWER_MAX_BYTES);
    (void)bounded_text_printf(
        &text, "the leave request has no result: %s\ncheck /status to see whether the member was removed\n", why);
    enum MHD_Result result = send_text(connection, MHD_HTTP_SERVICE_UNAVAILABLE, &text, CONTENT_TEXT);
    bounded_text_done(&text);
    return result;
}

/* Called again by the library after the connection was resumed. */
static enum MHD_Result answer_prestop(struct http_server *server, struct MHD_Connection *connection,
                                      struct connection_entry *entry)
{
    if (!entry)
        return send_no_verdict(connection, "the agent has too many open connections");
    if (entry->ticket == 0 && !entry->has_answer) {
        if (server->waiting >= HTTP_PRESTOPS_MAX)
            return send_no_verdict(connection,
                                   "too many requests to /prestop are already waiting; those are still being handled");
        entry->ticket = leave_request_ask(server->parts.leave, LEAVE_ASKED_HTTP);
        entry->since_ms = monotonic_ms();
        entry->has_answer = true; /* needed because the ticket can be 0 if a result already existed */
    }
    struct leave_verdict verdict;
    if (leave_request_verdict(server->parts.leave, entry->ticket, &verdict)) {
        struct bounded_text text;
        bounded_text_init(&text, ANSWER_MAX_BYTES);
        (void)bounded_text_printf(&text, "%s\nreason: %s (%d)\n", verdict.text, reason_name(verdict.reason),
                                  (int)verdict.reason);
        enum MHD_Result result = send_text(connection, status_of(verdict.exit), &text, CONTENT_TEXT);
        bounded_text_done(&text);
        return result;
    }
    if (server->is_ending)
        return send_no_verdict(connection, "the sidecar is exiting");
    if (monotonic_ms() - entry->since_ms >= server->parts.prestop_limit_ms)
        return send_no_verdict(connection, "it timed out");
    entry->waits = true;
    server->waiting++;
    MHD_suspend_connection(connection);
    return MHD_YES;
}

struct connection_entry *http_entry_of(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    return info ? info->socket_context : NULL;
}

struct MHD_Response *http_ok_response(void) { return response_of("ok\n", 3, CONTENT_TEXT); }

enum MHD_Result http_answer(struct http_server *server, struct MHD_Connection *connection, const char *url,
                            bool is_head)
{
    static const struct {
        const char *path;
        enum probe probe;
    } probes[] = {
        {"/readyz", PROBE_READY},     {"/livez", PROBE_LIVE},           {"/healthz", PROBE_READY},
        {"/startupz", PROBE_STARTUP}, {"/etcd/livez", PROBE_ETCD_LIVE},
    };
    refresh(server);
    for (size_t i = 0; i < sizeof probes / sizeof probes[0]; i++)
        if (strcmp(url, probes[i].path) == 0)
            return answer_probe(server, connection, probes[i].probe);
    if (strcmp(url, "/status") == 0)
        return answer_status(server, connection);
    if (strcmp(url, "/metrics") == 0)
        return answer_metrics(server, connection);
    if (strcmp(url, "/version") == 0)
        return answer_version(server, connection);
    if (strcmp(url, "/prestop") == 0)
        return is_head ? http_answer_bad_method(server, connection, "GET")
                       : answer_prestop(server, connection, http_entry_of(connection));
    if (strcmp(url, "/") == 0 && wants_html(connection))
        return answer_page(server, connection);
    return answer_index(server, connection, strcmp(url, "/") == 0);
}

/* Builds and sends requests to etcd, each with its URL, TLS server name, TLS files and auth token. */
#include "usher/etcd/etcd_client.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "client_parts.h"
#include "usher/etcd/etcd_grpc.h"

static struct http_tls tls_of(const struct tls_settings *settings)
{
    return (struct http_tls){settings->cacert, settings->cert, settings->key, settings->server_name, true, false};
}

bool etcd_client_init(struct etcd_client *client, const struct settings *settings, int wake_fd, struct usher_error *err)
{
    memset(client, 0, offsetof(struct etcd_client, held));
    client->settings = settings;
    client->tls = tls_of(&settings->tls);
    client->remote_tls = tls_of(&settings->remote_tls);
    client->login.is_wanted = true;
    return http_client_new(wake_fd, &client->http, err);
}

void etcd_client_done(struct etcd_client *client)
{
    if (client->http == NULL)
        return;
    etcd_client_forget_login(client);
    http_client_free(client->http);
    client->http = NULL;
}

/* --- requests --- */
bool etcd_client_is_remote(const struct etcd_client *client, const char *address)
{
    for (size_t i = 0; i < client->settings->remote_endpoint_count; i++)
        if (url_equals(client->settings->remote_endpoints[i], address))
            return true;
    return false;
}

const struct http_tls *etcd_client_tls(const struct etcd_client *client, const char *address)
{
    for (size_t i = 0; i < client->dns_count; i++)
        if (url_equals(client->dns[i].url, address))
            return &client->dns[i].tls;
    return etcd_client_is_remote(client, address) ? &client->remote_tls : &client->tls;
}

void etcd_client_remember_name(struct etcd_client *client, const char *address, const char *name,
                               const struct http_tls *tls)
{
    size_t at = 0;

    while (at < client->dns_count && !url_equals(client->dns[at].url, address))
        at++;
    if (at == client->dns_count && at < ENDPOINTS_MAX)
        client->dns_count++;
    else if (at == ENDPOINTS_MAX)
        at = client->dns_next++ % ENDPOINTS_MAX;
    snprintf(client->dns[at].url, URL_BYTES, "%s", address);
    snprintf(client->dns[at].name, NAME_BYTES, "%s", name);
    client->dns[at].tls = *tls;
    if (tls->server_name == NULL || tls->server_name[0] == '\0')
        client->dns[at].tls.server_name = client->dns[at].name;
}

struct http_request etcd_client_request(struct etcd_client *client, const char *address, const char *path,
                                        const char *body, char *url)
{
    size_t length = strnlen(address, URL_BYTES);

    if (length > 0 && address[length - 1] == '/')
        length--;
    snprintf(url, HTTP_URL_BYTES, "%.*s%s", (int)length, address, path);
    return (struct http_request){
        .url = url,
        .body = body,
        .authorization = etcd_client_token(client, address),
        .tls = etcd_client_tls(client, address),
        .grpc = body == NULL ? NULL : etcd_grpc(path),
        .max_body_bytes = REPLY_BYTES,
    };
}

void etcd_batch_add(struct etcd_client *client, struct http_batch *batch, const char *address,
                    const struct etcd_request *request, void *tag)
{
    char url[HTTP_URL_BYTES];
    struct http_request http = etcd_client_request(client, address, request->path, request->body, url);

    if (request->is_anonymous)
        http.authorization = NULL;
    if (request->tls != NULL)
        http.tls = request->tls;
    if (request->max_body_bytes != 0)
        http.max_body_bytes = request->max_body_bytes;
    http.is_write = request->is_write;
    http.reuses_connection = request->reuses_connection;
    http.accepts_gzip = request->accepts_gzip;
    http.tag = tag;
    http_batch_add(batch, &http);
}

struct reply_handler {
    etcd_on_reply on_reply;
    void *self;
};

static void pass_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    const struct reply_handler *handler = self;

    (void)batch;
    handler->on_reply(handler->self, (size_t)(uintptr_t)tag, reply);
}

void etcd_send_all(struct etcd_client *client, const char *const *addresses, size_t count,
                   const struct etcd_request *request, struct deadline deadline, etcd_on_reply on_reply, void *self)
{
    struct reply_handler handler = {on_reply, self};
    struct http_batch *batch;

    if (!http_batch_begin(client->http, deadline, pass_reply, &handler, &batch, NULL))
        return;
    for (size_t i = 0; i < count; i++)
        etcd_batch_add(client, batch, addresses[i], request, (void *)(uintptr_t)i);
    (void)http_batch_run(batch, request->can_be_interrupted);
}

json_t *etcd_reply_json(const struct http_reply *reply, size_t json_flags)
{
    return http_reply_is_ok(reply) ? json_loadb(reply->body, reply->body_bytes, json_flags, NULL) : NULL;
}

/* --- calls to one member --- */
struct one_call {
    enum reply_kind kind;
    struct etcd_answer *out;
    struct member_list *list_or_null; /* receives the member list, if the response has one */
};

static bool read_success(struct one_call *call, const struct http_reply *reply, struct etcd_header *out_header,
                         struct usher_error *err)
{
    if (call->kind == REPLY_ADDED) {
        if (call->list_or_null != NULL &&
            !etcd_wire_read_list(reply->body, reply->body_bytes, out_header, call->list_or_null, NULL))
            call->list_or_null->count = 0;
        return etcd_wire_read_added(reply->body, reply->body_bytes, out_header, &call->out->added, err);
    }
    if (call->kind == REPLY_BARE)
        return etcd_wire_is_object(reply->body, reply->body_bytes) ||
               usher_error_set(err, "the response is not a JSON object from etcd");
    return etcd_wire_read_header(reply->body, reply->body_bytes, out_header, err);
}

static void on_call_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct one_call *call = self;
    struct etcd_answer *out = call->out;
    struct etcd_header header = {{0}, {0}};
    struct usher_error err = {0};

    (void)index;
    *out = (struct etcd_answer){0};
    if (reply->outcome != HTTP_ANSWERED) {
        out->outcome = reply->outcome == HTTP_NOT_SENT ? CALL_NOT_SENT : CALL_UNKNOWN;
        snprintf(out->message, sizeof out->message, "%s", reply->problem);
        return;
    }
    if (reply->status != 200) {
        out->refusal = etcd_reply_refusal(reply, out->message);
        out->outcome = etcd_refusal_is_ambiguous(out->refusal) ? CALL_UNKNOWN : CALL_REFUSED;
        return;
    }
    out->outcome = read_success(call, reply, &header, &err) ? CALL_OK : CALL_UNKNOWN;
    out->cluster = header.cluster;
    if (out->outcome != CALL_OK)
        snprintf(out->message, sizeof out->message, "%.200s", err.text);
}

/* etcd rejects a call without a token with "user name is empty", which hides why the login failed. */
static void append_login_error(const struct etcd_client *client, struct etcd_answer *out)
{
    char message[PROBLEM_BYTES];

    if (out->outcome != CALL_REFUSED || !etcd_refusal_is_about_token(out->refusal) || client->login.problem[0] == '\0')
        return;
    snprintf(message, sizeof message, "%.100s (no auth token: %.130s)", out->message, client->login.problem);
    memcpy(out->message, message, sizeof out->message);
}

void etcd_send_write(struct etcd_client *client, const char *address, struct etcd_request request, enum reply_kind kind,
                     struct deadline deadline, struct etcd_answer *out, struct member_list *out_list_or_null)
{
    struct one_call call = {kind, out, out_list_or_null};

    request.is_write = request.reuses_connection = true;
    *out = (struct etcd_answer){.outcome = CALL_NOT_SENT};
    (void)etcd_client_authenticate(client, &address, 1, deadline_left_ms(deadline) / 2);
    etcd_send_all(client, &address, 1, &request, deadline, on_call_reply, &call);
    if (out->outcome == CALL_REFUSED && etcd_refusal_is_about_token(out->refusal)) {
        etcd_client_token_refused(client, address);
        if (etcd_client_authenticate(client, &address, 1, deadline_left_ms(deadline) / 2))
            etcd_send_all(client, &address, 1, &request, deadline, on_call_reply, &call);
    }
    append_login_error(client, out);
}

void etcd_client_call(struct etcd_client *client, const char *address, const char *path, const char *body,
                      enum reply_kind kind, struct deadline deadline, struct etcd_answer *out)
{
    etcd_send_write(client, address, (struct etcd_request){.path = path, .body = body}, kind, deadline, out, NULL);
}

void etcd_client_add(struct etcd_client *client, const char *address, const char *body, struct deadline deadline,
                     struct etcd_answer *out, struct member_list *out_list_or_null)
{
    const struct etcd_request request = {.path = "/v3/cluster/member/add", .body = body};
    etcd_send_write(client, address, request, REPLY_ADDED, deadline, out, out_list_or_null);
}

struct list_query {
    struct etcd_header header;
    struct member_list *list;
    bool is_read;
};

static void on_own_list_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct list_query *query = self;

    (void)index;
    query->is_read = http_reply_is_ok(reply) &&
                     etcd_wire_read_list(reply->body, reply->body_bytes, &query->header, query->list, NULL);
}

bool etcd_client_own_list(struct etcd_client *client, const char *address, struct deadline deadline,
                          struct cluster_id *out_cluster, struct member_id *out_from, struct member_list *out_list)
{
    struct list_query query = {.list = out_list};
    const struct etcd_request request = {.path = "/v3/cluster/member/list", .body = "{\"linearizable\":false}"};

    etcd_send_all(client, &address, 1, &request, deadline, on_own_list_reply, &query);
    if (query.is_read) {
        *out_cluster = query.header.cluster;
        *out_from = query.header.member;
    }
    return query.is_read;
}

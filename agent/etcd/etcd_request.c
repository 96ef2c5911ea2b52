/* Builds the common part of every request to etcd: URL, TLS server name, TLS files and auth token. */
#include <stdio.h>
#include <string.h>

#include "client_parts.h"
#include "usher/etcd/etcd_client.h"
#include "usher/etcd/etcd_grpc.h"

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

/* Builds and sends requests to etcd, each with its URL, TLS configuration and auth token. */
#include "usher/client/etcd/etcd_client.h"

#include <openssl/crypto.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "etcd_grpc.h"
#include "usher/client/etcd/client_parts.h"

static struct http_tls tls_of(const struct tls_settings *settings)
{
    return (struct http_tls){.ca_file = settings->cacert,
                             .cert_file = settings->cert,
                             .key_file = settings->key,
                             .server_name = settings->server_name,
                             .keeps_previous = true};
}

bool etcd_client_init(struct etcd_client *client, const struct settings *settings, int wake_fd, struct usher_error *err)
{
    memset(client, 0, offsetof(struct etcd_client, held));
    client->settings = settings;
    client->tls = tls_of(&settings->tls);
    client->local_tls = client->tls;
    if (settings->tls.server_name[0] == '\0')
        client->local_tls.server_name = settings->local_server_name;
    client->remote_tls = tls_of(&settings->remote_tls);
    client->login.is_wanted = true;
    return http_client_new(wake_fd, &client->http, err);
}

void etcd_client_release_stream(void *self)
{
    struct held_stream *stream = &((struct etcd_client *)self)->stream;

    if (stream->batch != NULL) {
        http_batch_end_by(stream->batch, deadline_in_ms(0));
        (void)http_batch_step(stream->batch, deadline_in_ms(0));
    }
    *stream = (struct held_stream){0};
}

void etcd_client_done(struct etcd_client *client)
{
    if (client->http == NULL)
        return;
    etcd_client_forget_login(client);
    etcd_client_release_stream(client);
    http_client_free(client->http);
    client->http = NULL;
}

/* --- tokens --- */
/* Chooses the auth token for each member. A simple token ends with a Raft log index, which each member computes when it
 * applies the login: 3.4 uses the index of that entry (it advances its consistent index first), and 3.5.33 and later
 * use the previous one. In a mixed cluster each version therefore rejects the other's tokens ("invalid auth token"), so
 * each member gets the token that it accepted before.
 *
 * A member does not reject a simple token whose index it has not reached: it waits for that index. A token of another
 * cluster therefore makes requests time out, so it is kept only for the address that issued it. */

static struct held_token *find(const struct etcd_client *client, const char *address)
{
    for (size_t i = 0; i < client->held_count; i++)
        if (url_equals(client->held[i].address, address))
            return (struct held_token *)&client->held[i];
    return NULL;
}

const char *etcd_client_token(const struct etcd_client *client, const char *address)
{
    const struct held_token *held = find(client, address);
    return held != NULL && held->token[0] != '\0' ? held->token : client->login.token;
}

static struct held_token *find_or_add(struct etcd_client *client, const char *address)
{
    struct held_token *held = find(client, address);

    if (held != NULL)
        return held;
    held = &client->held[client->held_count < HELD_TOKENS_MAX ? client->held_count++
                                                              : client->held_next++ % HELD_TOKENS_MAX];
    snprintf(held->address, sizeof held->address, "%s", address);
    held->token[0] = '\0';
    return held;
}

void etcd_client_token_issued(struct etcd_client *client, const char *address, const char *token)
{
    memcpy(find_or_add(client, address)->token, token, TOKEN_BYTES);
}

void etcd_client_token_accepted(struct etcd_client *client, const char *address)
{
    if (client->login.token[0] != '\0' && etcd_client_token(client, address) == client->login.token)
        etcd_client_token_issued(client, address, client->login.token);
}

void etcd_client_voter_refused(struct etcd_client *client, const char *address)
{
    if (find(client, address) != NULL)
        return;
    (void)find_or_add(client, address);
    client->login.retry_at_ms = 0;
}

void etcd_client_token_refused(struct etcd_client *client, const char *address)
{
    struct held_token *held = find(client, address);

    if (held != NULL)
        held->token[0] = '\0';
    client->login.is_wanted = true;
    snprintf(client->login.rejected_by, sizeof client->login.rejected_by, "%s", address);
}

void etcd_client_forget_login(struct etcd_client *client)
{
    struct etcd_login *login = &client->login;

    if (login->batch != NULL) {
        login->next = login->address_count;
        http_batch_end_by(login->batch, deadline_in_ms(-1));
        (void)http_batch_step(login->batch, deadline_in_ms(0));
        login->batch = NULL;
    }
    OPENSSL_cleanse(login->token, sizeof login->token);
    OPENSSL_cleanse(client->held, client->held_count * sizeof client->held[0]);
    client->held_count = 0;
}

void etcd_client_set_cluster(struct etcd_client *client, struct cluster_id cluster)
{
    if (cluster_id_is_known(client->login.cluster) && !cluster_id_equals(client->login.cluster, cluster)) {
        etcd_client_forget_login(client);
        client->login.is_wanted = true;
        client->login.retry_at_ms = 0;
        client->voter_count = 0;
    }
    client->login.cluster = cluster;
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
    if (client->settings->local_server_name[0] != '\0' && url_equals(client->settings->local_endpoint, address))
        return &client->local_tls;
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
    http.needs_handshake = request->needs_handshake;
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

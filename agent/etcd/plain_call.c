#include "usher/etcd/etcd_client.h"

#include <openssl/crypto.h>

#include "client_parts.h"

enum { UNAUTHORIZED = 401, RESPONSE_BYTES = 8 * 1024 * 1024 };

static bool take_piece(void *tag, const char *piece, size_t bytes)
{
    struct plain_response *out = tag;
    return out->take_piece != NULL ? out->take_piece(out->self, piece, bytes)
                                   : bounded_text_add(&out->text, piece, bytes);
}

static void on_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct plain_response *out = tag;

    (void)self;
    (void)batch;
    out->status = reply->outcome == HTTP_ANSWERED ? reply->status : 0;
    if (out->status == 200 && out->text.length_bytes > 0) /* the body was streamed */
        return;
    bounded_text_reset(&out->text);
    if (out->status == 0)
        (void)bounded_text_add_c(&out->text, reply->problem);
    else if (!bounded_text_add(&out->text, reply->body, reply->body_bytes))
        out->status = 0;
}

/* `basic_or_null` is for the v2 API, which has its own users and no tokens. */
static void send_once(struct etcd_client *client, const char *address, const char *path, const char *body,
                      const char *basic_or_null, struct deadline deadline, struct plain_response *out)
{
    char url[HTTP_URL_BYTES];
    struct http_request request;
    struct http_batch *batch;

    out->status = 0;
    bounded_text_reset(&out->text);
    if (!http_batch_begin(client->http, deadline, on_reply, NULL, &batch, NULL))
        return;
    request = etcd_client_request(client, address, path, body, url);
    request.max_body_bytes = RESPONSE_BYTES;
    request.take_piece = body == NULL ? take_piece : NULL;
    request.tag = out;
    if (body == NULL)
        request.authorization = basic_or_null;
    http_batch_add(batch, &request); /* copies the request */
    (void)http_batch_run(batch, true);
}

/* Logs in again if etcd rejected the token, and so did not execute the call. Returns true for a new token. */
static bool renew_rejected_token(struct etcd_client *client, const char *address, const struct plain_response *answer)
{
    char message[PROBLEM_BYTES];
    enum etcd_refusal refusal;

    if (answer->status == 0 || answer->status == 200)
        return false;
    refusal = etcd_wire_read_refusal(bounded_text_c(&answer->text), answer->text.length_bytes, message, sizeof message);
    if (!etcd_refusal_is_about_token(refusal))
        return false;
    etcd_client_token_refused(client, address);
    return etcd_client_authenticate(client, &address, 1, COMMAND_LOGIN_MS);
}

/* The user may exist only in v3. The v2 API then rejects it even for keys that anonymous clients may read. */
static void send_v2(struct etcd_client *client, const char *address, const char *path, struct deadline deadline,
                    struct plain_response *out)
{
    char basic[BASIC_BYTES];
    bool has_user = etcd_client_basic(client, address, basic);

    send_once(client, address, path, NULL, has_user ? basic : NULL, deadline, out);
    OPENSSL_cleanse(basic, sizeof basic);
    if (has_user && out->status == UNAUTHORIZED)
        send_once(client, address, path, NULL, NULL, deadline, out);
}

void etcd_client_plain_call(struct etcd_client *client, const char *address, const char *path, const char *body,
                            struct deadline deadline, struct plain_response *out)
{
    bounded_text_init(&out->text, RESPONSE_BYTES);
    if (body == NULL) {
        send_v2(client, address, path, deadline, out);
        return;
    }
    (void)etcd_client_authenticate(client, &address, 1, COMMAND_LOGIN_MS);
    send_once(client, address, path, body, NULL, deadline, out);
    if (renew_rejected_token(client, address, out))
        send_once(client, address, path, body, NULL, deadline, out);
}

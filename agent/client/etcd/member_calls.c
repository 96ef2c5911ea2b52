/* Calls to one member: writes, its local member list, and raw requests. */
#include "usher/client/etcd/etcd_client.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>

#include "usher/client/etcd/client_parts.h"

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

bool etcd_client_own_list(void *client, const char *address, struct deadline deadline, struct cluster_id *out_cluster,
                          struct member_id *out_from, struct member_list *out_list)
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

/* --- raw requests --- */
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
    out->is_too_large = reply->is_too_large;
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
    out->is_too_large = false;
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

/* A login that takes longer goes on in the background. */
static bool log_in(struct etcd_client *client, const char *address, struct deadline deadline)
{
    return etcd_client_authenticate(client, &address, 1,
                                    deadline_left_ms(deadline_earlier(deadline, deadline_in_ms(COMMAND_LOGIN_MS))));
}

/* Logs in again if etcd rejected the token, and so did not execute the call. Returns true for a new token. */
static bool renew_rejected_token(struct etcd_client *client, const char *address, const struct plain_response *answer,
                                 struct deadline deadline)
{
    char message[PROBLEM_BYTES];
    enum etcd_refusal refusal;

    if (answer->status == 0 || answer->status == 200)
        return false;
    refusal = etcd_wire_read_refusal(bounded_text_c(&answer->text), answer->text.length_bytes, message, sizeof message);
    if (!etcd_refusal_is_about_token(refusal))
        return false;
    etcd_client_token_refused(client, address);
    return log_in(client, address, deadline);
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

void etcd_client_plain_call(void *client, const char *address, const char *path, const char *body,
                            struct deadline deadline, struct plain_response *out)
{
    bounded_text_init(&out->text, RESPONSE_BYTES);
    if (body == NULL) {
        send_v2(client, address, path, deadline, out);
        return;
    }
    (void)log_in(client, address, deadline);
    send_once(client, address, path, body, NULL, deadline, out);
    if (renew_rejected_token(client, address, out, deadline))
        send_once(client, address, path, body, NULL, deadline, out);
}

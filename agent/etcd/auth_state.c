#include "usher/etcd/auth_state.h"

#include "usher/etcd/etcd_wire.h"

/* base64("etcd-usher/barrier"); the key need not exist. */
#define READ_BODY "{\"key\":\"ZXRjZC11c2hlci9iYXJyaWVy\",\"count_only\":true}"

struct result {
    bool is_accepted;
    enum etcd_refusal refusal;
};

static void take_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct result *result = self;
    char message[PROBLEM_BYTES];

    (void)batch, (void)tag;
    if (reply->outcome != HTTP_ANSWERED)
        return;
    result->is_accepted = reply->status == 200;
    if (!result->is_accepted)
        result->refusal = etcd_wire_read_refusal(reply->body, reply->body_bytes, message, sizeof message);
}

static void call_anonymously(struct etcd_client *client, const char *address, const char *path, const char *body, struct deadline deadline,
                             struct result *out)
{
    char url[HTTP_URL_BYTES];
    struct http_request request = etcd_client_request(client, address, path, body, url);
    struct http_batch *batch;

    *out = (struct result){0};
    request.authorization = NULL;
    if (http_batch_begin(client->http, deadline, take_reply, out, &batch, NULL)) {
        http_batch_add(batch, &request);
        (void)http_batch_run(batch, false);
    }
}

/* The read comes first, because etcd logs a warning for every failed login. A read that succeeds proves nothing, since the common name of our client
 * certificate may have authenticated it. */
enum tri etcd_auth_is_enabled(struct etcd_client *client, const char *address, struct deadline deadline)
{
    struct result result, login;

    call_anonymously(client, address, "/v3/kv/range", READ_BODY, deadline, &result);
    if (!result.is_accepted)
        return result.refusal == REFUSAL_USER_EMPTY || result.refusal == REFUSAL_PERMISSION_DENIED ? TRI_YES : TRI_UNKNOWN;
    call_anonymously(client, address, "/v3/auth/authenticate", "{}", deadline, &login);
    return login.refusal == REFUSAL_AUTH_NOT_ENABLED ? TRI_NO : login.refusal == REFUSAL_AUTH_FAILED ? TRI_YES : TRI_UNKNOWN;
}

void etcd_auth_renew_token(struct etcd_client *client, const char *address, struct deadline deadline)
{
    if (etcd_client_has_user(client, address) && etcd_auth_is_enabled(client, address, deadline) == TRI_YES)
        etcd_client_token_refused(client, address);
}

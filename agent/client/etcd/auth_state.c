#include "usher/client/etcd/maintenance.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/client/etcd/client_parts.h"
#include "usher/volume/password.h"

struct result {
    bool is_accepted;
    enum etcd_refusal refusal;
    char message[PROBLEM_BYTES]; /* unless it was accepted */
};

static void on_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct result *result = self;

    (void)index;
    if (reply->outcome != HTTP_ANSWERED) {
        snprintf(result->message, sizeof result->message, "%.250s", reply->problem);
        return;
    }
    result->is_accepted = reply->status == 200;
    if (!result->is_accepted)
        result->refusal = etcd_reply_refusal(reply, result->message);
}

static void call_anonymously(struct etcd_client *client, const char *address, const char *path, const char *body,
                             struct deadline deadline, struct result *out)
{
    const struct etcd_request request = {.path = path, .body = body, .is_anonymous = true};

    *out = (struct result){.message = "the request was not sent"};
    etcd_send_all(client, &address, 1, &request, deadline, on_reply, out);
}

/* The read comes first, because etcd logs a warning for every failed login. A read that succeeds proves nothing, since
 * the common name of our client certificate may have authenticated it. */
enum tri etcd_auth_is_enabled(void *client, const char *address, struct deadline deadline)
{
    struct result result, login;

    call_anonymously(client, address, "/v3/kv/range", RANGE_BODY, deadline, &result);
    if (!result.is_accepted)
        return result.refusal == REFUSAL_USER_EMPTY || result.refusal == REFUSAL_PERMISSION_DENIED ? TRI_YES
                                                                                                   : TRI_UNKNOWN;
    call_anonymously(client, address, "/v3/auth/authenticate", "{}", deadline, &login);
    return login.refusal == REFUSAL_AUTH_NOT_ENABLED ? TRI_NO
           : login.refusal == REFUSAL_AUTH_FAILED    ? TRI_YES
                                                     : TRI_UNKNOWN;
}

void etcd_auth_renew_token(void *client, const char *address, struct deadline deadline)
{
    if (etcd_client_has_user(client, address) && etcd_auth_is_enabled(client, address, deadline) == TRI_YES)
        etcd_client_token_refused(client, address);
}

/* Takes ownership of `request`. */
static bool change(struct etcd_client *client, const char *address, const char *path, json_t *request,
                   struct deadline deadline, struct usher_error *err)
{
    char *body = request != NULL ? json_dumps(request, JSON_COMPACT) : NULL;
    struct result result;

    json_decref(request);
    if (body == NULL)
        return usher_error_set(err, "%s: the user name or password is not UTF-8", path);
    call_anonymously(client, address, path, body, deadline, &result);
    OPENSSL_cleanse(body, strlen(body));
    free(body);
    return result.is_accepted || usher_error_set(err, "%s: %s", path, result.message);
}

static json_t *credentials(const char *user, const char *password)
{
    return json_pack("{s:s, s:s}", "name", user, "password", password);
}

static json_t *root_role_for(const char *user) { return json_pack("{s:s, s:s}", "user", user, "role", "root"); }

/* etcd accepts but does not store a new password for a --no-password user. Only the database shows that. */
static bool set_password(struct etcd_client *client, const char *address, const char *password,
                         struct deadline deadline, struct usher_error *err)
{
    const struct settings *settings = client->settings;
    char path[PATH_BYTES + 32];

    snprintf(path, sizeof path, "%s/member/snap/db", settings->data_dir);
    return change(client, address, "/v3/auth/user/changepw", credentials(settings->tls.user, password), deadline,
                  err) &&
           (password_matches_snapshot(&settings->tls, path) == TRI_YES ||
            usher_error_set(
                err,
                "etcd has not stored the user's password; if it was created with --no-password, delete that user"));
}

/* Adding a user fails if it exists. The request after each add fails if it does not. */
bool etcd_auth_enable(void *self, const char *address, struct deadline deadline, struct usher_error *err)
{
    struct etcd_client *client = self;
    const char *user = client->settings->tls.user;
    char password[NAME_BYTES];
    bool is_done;

    if (!password_read(&client->settings->tls, 0, password, err))
        return false;
    is_done = (change(client, address, "/v3/auth/user/add", credentials(user, password), deadline, NULL) ||
               set_password(client, address, password, deadline, err)) &&
              change(client, address, "/v3/auth/user/grant", root_role_for(user), deadline, err);
    if (is_done && strcmp(user, "root") != 0) {
        (void)change(client, address, "/v3/auth/user/add", credentials("root", password), deadline, NULL);
        is_done = change(client, address, "/v3/auth/user/grant", root_role_for("root"), deadline, err);
    }
    OPENSSL_cleanse(password, sizeof password);
    if (!is_done || !change(client, address, "/v3/auth/enable", json_object(), deadline, err))
        return false;
    client->login.is_wanted = true;
    client->login.retry_at_ms = 0;
    return true;
}

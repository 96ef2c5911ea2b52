/* Changes the password of the agent's etcd user. */
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>

#include "usher/client/etcd/client_parts.h"
#include "usher/client/etcd/maintenance.h"

enum { CALL_MS = 60 * 1000 }; /* a call may include a login, which tries up to four passwords */

/* The client's own login cannot tell which password etcd has, because it tries both. */
static bool accepts(struct etcd_client *client, const char *address, const char *body, struct etcd_answer *out)
{
    const struct etcd_request request = {.path = "/v3/auth/authenticate", .body = body, .is_anonymous = true};

    etcd_send_write(client, address, request, REPLY_BARE, deadline_in_ms(CALL_MS), out, NULL);
    return out->outcome == CALL_OK;
}

static bool change(struct etcd_client *client, const char *address, const char *body, bool *out_was_changed,
                   struct usher_error *err)
{
    struct etcd_answer login, answer;

    if (accepts(client, address, body, &login)) {
        *out_was_changed = false;
        return true;
    }
    if (login.refusal != REFUSAL_AUTH_FAILED) {
        usher_error_set(err, "cannot check the password at %s: %s. Nothing was changed", address, login.message);
        usher_error_next(err, "run `etcd-usher status` to check that this member serves with authentication");
        return false;
    }
    etcd_client_call(client, address, "/v3/auth/user/changepw", body, REPLY_BARE, deadline_in_ms(CALL_MS), &answer);
    if (answer.outcome == CALL_REFUSED) {
        usher_error_set(err, "etcd refused to change the password: %s", answer.message);
        usher_error_next(err, "check that the password file with the suffix .previous has etcd's current password");
        return false;
    }
    if (!accepts(client, address, body, &login)) {
        usher_error_set(err, "etcd has not confirmed the new password: %s",
                        answer.outcome == CALL_OK ? login.message : answer.message);
        usher_error_next(err, "keep both passwords, and run this command again");
        return false;
    }
    *out_was_changed = true;
    return true;
}

bool etcd_auth_change_password(struct etcd_client *client, const char *address, bool *out_was_changed,
                               struct usher_error *err)
{
    char *body = etcd_credentials_body(&client->settings->tls, 0, err);
    bool is_done;

    if (body == NULL)
        return false;
    is_done = change(client, address, body, out_was_changed, err);
    OPENSSL_cleanse(body, strlen(body));
    free(body);
    return is_done;
}

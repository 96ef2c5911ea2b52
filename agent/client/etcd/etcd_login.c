/* Logs in. etcd's bcrypt check can take seconds (high cost, throttled pod). etcd rejects a token if it has expired, the
 * users have changed since (JWT), the member got its data from a snapshot (which has no tokens), or a member of another
 * version issued it. A new token fixes all four; in the last case it must come from the rejecting member. */
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/client/etcd/client_parts.h"
#include "usher/util/base64.h"
#include "usher/volume/password.h"

enum { LOGIN_MS = 30 * 1000, LOGIN_EVERY_MS = 5000, ROLES_EVERY_MS = 30 * 1000 };
enum { LOGIN_SHARE = 10, CONNECT_WAIT_MS = 1000 };

char *etcd_credentials_body(const struct tls_settings *settings, size_t form, struct usher_error *err)
{
    char password[NAME_BYTES];
    char *body = NULL;

    if (password_read(settings, form, password, err)) {
        json_t *root = json_pack("{s:s, s:s}", "name", settings->user, "password", password);
        body = root == NULL ? NULL : json_dumps(root, JSON_COMPACT);
        json_decref(root);
        if (body == NULL)
            usher_error_set(err, "the user name is not UTF-8");
    }
    OPENSSL_cleanse(password, sizeof password);
    return body;
}

/* A cluster has one set of users, but each site may be configured with a different user. */
static const struct tls_settings *credentials_for(const struct etcd_client *client, const char *address)
{
    const struct settings *settings = client->settings;
    return settings->remote_tls.user[0] != '\0' && etcd_client_is_remote(client, address) ? &settings->remote_tls
                                                                                          : &settings->tls;
}

bool etcd_client_basic(const struct etcd_client *client, const char *address, char out[BASIC_BYTES])
{
    const struct tls_settings *settings = credentials_for(client, address);
    char password[NAME_BYTES];
    struct bounded_text pair = {.max_bytes = 2 * (size_t)NAME_BYTES}, text = {.max_bytes = BASIC_BYTES - 1};
    bool is_known = settings->user[0] != '\0' && password_read(settings, client->login.password_form, password, NULL);

    if (!is_known)
        return false;
    is_known = bounded_text_printf(&pair, "%s:%s", settings->user, password) && bounded_text_add_c(&text, "Basic ") &&
               base64_add(&text, pair.data, pair.length_bytes);
    if (is_known)
        memcpy(out, text.data, text.length_bytes + 1);
    OPENSSL_cleanse(password, sizeof password);
    if (pair.data != NULL)
        OPENSSL_cleanse(pair.data, pair.length_bytes);
    if (text.data != NULL)
        OPENSSL_cleanse(text.data, text.length_bytes);
    bounded_text_done(&pair);
    bounded_text_done(&text);
    return is_known;
}

static void set_problem(struct etcd_login *login, enum reason access, const char *message)
{
    login->access = access;
    if (access == REASON_UNKNOWN)
        login->has_bad_credentials = false;
    snprintf(login->problem, sizeof login->problem, "%.250s", message);
}

/* Sends the login to the next address that has a user. Returns false if none is left. */
static bool try_next_address(struct etcd_client *client)
{
    struct etcd_login *login = &client->login;

    while (login->next < login->address_count) {
        char *address = login->addresses[login->next++];
        const struct tls_settings *credentials = credentials_for(client, address);
        struct usher_error err = {.text = "out of memory"};
        char *body =
            credentials->user[0] != '\0' ? etcd_credentials_body(credentials, login->password_form, &err) : NULL;
        const struct etcd_request request = {.path = "/v3/auth/authenticate", .body = body, .is_anonymous = true};
        if (body == NULL) {
            if (credentials->user[0] != '\0') {
                login->has_bad_credentials = true;
                set_problem(login, REASON_ACCESS_LOGIN, err.text);
            }
            continue;
        }
        login->sent_at_ms = monotonic_ms();
        etcd_batch_add(client, login->batch, address, &request, address);
        OPENSSL_cleanse(body, strlen(body));
        free(body);
        return true;
    }
    return false;
}

/* Only the root role may change membership. etcd lets a user read its own roles. */
static void request_roles(struct etcd_client *client, const char *address)
{
    json_t *root = json_pack("{s:s}", "name", credentials_for(client, address)->user);
    char *body = root == NULL ? NULL : json_dumps(root, JSON_COMPACT);
    const struct etcd_request request = {.path = "/v3/auth/user/get", .body = body};

    json_decref(root);
    if (body != NULL)
        etcd_batch_add(client, client->login.batch, address, &request, NULL);
    free(body);
}

static void on_roles_reply(struct etcd_login *login, const struct http_reply *reply)
{
    enum tri is_root = TRI_UNKNOWN;

    if (http_reply_is_ok(reply))
        is_root = etcd_wire_has_role(reply->body, reply->body_bytes, "root");
    if (is_root == TRI_NO)
        set_problem(login, REASON_ACCESS_NOT_ROOT, "the agent's etcd user does not have the root role");
    login->is_wanted = is_root == TRI_NO; /* the role may be granted later */
}

/* A login to another cluster says nothing about permissions in this one. */
static bool store_token(struct etcd_client *client, const char *address, const struct http_reply *reply,
                        struct usher_error *err)
{
    struct etcd_login *login = &client->login;
    struct etcd_header header = {{0}, {0}};
    char token[TOKEN_BYTES] = "";

    if (!etcd_wire_read_token(reply->body, reply->body_bytes, token, sizeof token, err))
        return false;
    login->has_new_token = true;
    login->is_wanted = false;
    etcd_client_token_issued(client, address, token);
    if (!etcd_wire_read_header(reply->body, reply->body_bytes, &header, NULL) ||
        !cluster_id_differs(login->cluster, header.cluster)) {
        memcpy(login->token, token, sizeof token);
        set_problem(login, REASON_UNKNOWN, "");
        request_roles(client, address);
    }
    OPENSSL_cleanse(token, sizeof token);
    return true;
}

/* Counts the time only if etcd checked the password, or is still checking it at the deadline. A dead machine, a
 * terminating member, and an etcd that has started without a quorum are slow too, but do no work. Nor do they ask for a
 * token. */
static int64_t work_ms_of(const struct etcd_login *login, const struct http_reply *reply)
{
    bool is_work = reply->outcome == HTTP_ANSWERED
                       ? reply->status < 500
                       : reply->outcome == HTTP_UNKNOWN && login->was_asked_for && reply->took_ms >= LOGIN_MS / 2;

    return is_work ? reply->took_ms : 0;
}

/* After etcd has rejected the password, repeats the login with each other form, and with the previous password. */
static bool try_other_form(struct etcd_client *client, const char *address)
{
    struct etcd_login *login = &client->login;
    struct password_forms forms;
    size_t count = password_logins_read(credentials_for(client, address), &forms, NULL) ? forms.count : 0;

    OPENSSL_cleanse(&forms, sizeof forms);
    if (++login->rejected_forms >= count)
        return false;
    login->password_form = (login->password_form + 1) % count;
    for (login->next = 0; login->addresses[login->next] != address;)
        login->next++;
    return try_next_address(client);
}

/* A failed connection explains the login's failure only if no member has answered, and none is left to ask. */
static bool explains_failure(const struct etcd_login *login, const char *address, const struct http_reply *reply)
{
    return reply->outcome != HTTP_NOT_SENT ||
           (!login->was_sent && address == login->addresses[login->address_count - 1]);
}

/* The first token wins. Learners reject all logins, and unresponsive members are skipped. */
static void on_login_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct etcd_client *client = self;
    struct etcd_login *login = &client->login;
    char message[PROBLEM_BYTES];
    const char *oddity;
    struct usher_error err = {0};

    if (tag == NULL) {
        on_roles_reply(login, reply);
        return;
    }
    login->work_ms += work_ms_of(login, reply);
    login->was_sent |= reply->outcome != HTTP_NOT_SENT;
    if (login->has_new_token)
        return;
    if (http_reply_is_ok(reply) && store_token(client, tag, reply, &err)) {
        http_batch_end_by(batch, deadline_in_ms(CONNECT_WAIT_MS)); /* wait only for the roles */
        return;
    }
    snprintf(message, sizeof message, "%.250s", reply->outcome == HTTP_ANSWERED ? err.text : reply->problem);
    if (reply->outcome == HTTP_ANSWERED && reply->status != 200) {
        switch ((int)etcd_reply_refusal(reply, message)) {
        case REFUSAL_AUTH_NOT_ENABLED:
            login->next = login->address_count;
            login->is_wanted = false;
            set_problem(login, REASON_UNKNOWN, "");
            return;
        case REFUSAL_AUTH_FAILED:
            if (try_other_form(client, tag))
                return;
            if ((oddity = password_oddity(credentials_for(client, tag))) != NULL)
                text_append(message, sizeof message, "; ", "the password %s", oddity);
            login->next = login->address_count; /* all members have the same users */
            login->has_bad_credentials = true;
            break;
        case REFUSAL_TIMED_OUT:
        case REFUSAL_NO_LEADER:
            /* waiting for a quorum is not load, so it must not extend the backoff */
            login->work_ms -= work_ms_of(login, reply);
            break;
        default: break;
        }
    }
    if (explains_failure(login, tag, reply))
        set_problem(login, REASON_ACCESS_LOGIN, message);
    (void)try_next_address(client);
}

static void add_address(struct etcd_login *login, const char *address)
{
    for (size_t i = 0; i < login->address_count; i++)
        if (url_equals(login->addresses[i], address))
            return;
    if (login->address_count < LOGIN_ADDRESSES_MAX)
        snprintf(login->addresses[login->address_count++], URL_BYTES, "%s", address);
}

/* Starts with the member that rejected a token, which may accept only its own. Next come the members that served the
 * last poll, because a learner cannot handle a login and the local etcd may be one. */
static bool begin_login(struct etcd_client *client, const char *const *addresses, size_t count)
{
    struct etcd_login *login = &client->login;

    login->address_count = login->next = login->rejected_forms = 0;
    login->has_new_token = login->was_sent = false;
    login->work_ms = 0;
    login->was_asked_for = login->rejected_by[0] != '\0';
    if (login->was_asked_for)
        add_address(login, login->rejected_by);
    login->rejected_by[0] = '\0';
    for (size_t i = 0; i < client->voter_count; i++)
        add_address(login, client->voters[i]);
    for (size_t i = 0; i < count; i++)
        add_address(login, addresses[i]);
    if (!http_batch_begin(client->http, deadline_in_ms(LOGIN_MS), on_login_reply, client, &login->batch, NULL))
        return false;
    return try_next_address(client);
}

/* Backs off so that logins occupy etcd for at most a tenth of the time. Returns true if there is a new token. */
static bool end_login(struct etcd_login *login)
{
    int64_t now_ms = monotonic_ms(), pause_ms = login->work_ms * LOGIN_SHARE;
    int64_t least_ms = login->access == REASON_ACCESS_NOT_ROOT ? ROLES_EVERY_MS : LOGIN_EVERY_MS;

    login->batch = NULL;
    login->retry_at_ms = now_ms + (pause_ms > least_ms ? pause_ms : least_ms);
    return login->has_new_token;
}

static bool has_user(const struct etcd_client *client)
{
    return client->settings->tls.user[0] != '\0' || client->settings->remote_tls.user[0] != '\0';
}

/* The pause limits the load on etcd. After a login that reached no server, it ends once a member asks for a token. */
static bool is_paused(const struct etcd_login *login)
{
    return monotonic_ms() < login->retry_at_ms && (login->was_sent || login->rejected_by[0] == '\0');
}

bool etcd_client_authenticate(struct etcd_client *client, const char *const *addresses, size_t count, int64_t wait_ms)
{
    struct etcd_login *login = &client->login;
    struct deadline until = deadline_in_ms(login->batch == NULL ? wait_ms : 0); /* wait only once for each login */

    if (login->batch == NULL) {
        if (!login->is_wanted || !has_user(client) || count == 0 || is_paused(login))
            return false;
        if (!begin_login(client, addresses, count))
            until = deadline_in_ms(0);
        if (login->batch == NULL)
            return false;
    }
    do {
        if (http_batch_step(login->batch, deadline_earlier(until, deadline_in_ms(CONNECT_WAIT_MS))))
            return end_login(login);
        /* An address that drops packets must not delay the attempt at the next one. */
        if (!login->has_new_token && monotonic_ms() - login->sent_at_ms >= CONNECT_WAIT_MS &&
            http_batch_is_connecting(login->batch, login->addresses[login->next - 1]))
            (void)try_next_address(client);
    } while (!deadline_is_over(until));
    return false;
}

bool etcd_client_has_user(const struct etcd_client *client, const char *address)
{
    return credentials_for(client, address)->user[0] != '\0';
}

void etcd_client_explain_login(const struct etcd_client *client, struct usher_error *err)
{
    const struct etcd_login *login = &client->login;

    if (login->batch != NULL && !login->has_new_token) {
        usher_error_seen(err, "etcd has not answered the login after %lld s",
                         (long long)(monotonic_ms() - login->sent_at_ms) / 1000);
        usher_error_next(err, "check that etcd has a quorum, and enough CPU time to verify a password");
    } else if (login->access == REASON_ACCESS_LOGIN) {
        usher_error_seen(err, "the login failed: %s", login->problem);
        usher_error_next(err, "%s", reason_remedy(REASON_ACCESS_LOGIN));
    }
}

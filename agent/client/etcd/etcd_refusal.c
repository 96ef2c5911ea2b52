/* Classifies etcd's errors. */
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "usher/client/etcd/client_parts.h"
#include "usher/util/json_fields.h"

/* etcd's error messages. A longer text must precede any text that it contains. */
static const struct {
    const char *part;
    enum etcd_refusal refusal;
} table[] = {
    {"rpc not supported for learner", REFUSAL_NOT_FOR_LEARNER},
    {"too many learner members", REFUSAL_TOO_MANY_LEARNERS},
    {"member ID already exist", REFUSAL_ID_EXISTS},
    {"Peer URLs already exists", REFUSAL_PEER_URL_EXISTS},
    {"can only promote a learner member which is in sync", REFUSAL_LEARNER_NOT_READY},
    {"can only promote a learner member", REFUSAL_NOT_A_LEARNER},
    {"not enough started members", REFUSAL_NOT_ENOUGH_STARTED},
    {"unhealthy cluster", REFUSAL_UNHEALTHY_CLUSTER},
    {"member not found", REFUSAL_MEMBER_NOT_FOUND},
    {"given member URLs are invalid", REFUSAL_BAD_URLS},
    {"leader changed", REFUSAL_LEADER_CHANGED},
    {"request timed out", REFUSAL_TIMED_OUT},
    {"context deadline exceeded", REFUSAL_TIMED_OUT},
    {"context canceled", REFUSAL_TIMED_OUT},
    {"stream terminated by RST_STREAM", REFUSAL_TIMED_OUT}, /* how 3.5 to 3.7 may report an expired Grpc-Timeout */
    {"no leader", REFUSAL_NO_LEADER},
    {"server stopped", REFUSAL_STOPPED},
    {"raft: stopped", REFUSAL_STOPPED},
    {"bad leader transferee", REFUSAL_BAD_TRANSFEREE},
    {"not leader", REFUSAL_NOT_LEADER},
    {"cluster ID mismatch", REFUSAL_CLUSTER_ID_MISMATCH},
    {"user name is empty", REFUSAL_USER_EMPTY},
    {"invalid auth token", REFUSAL_BAD_TOKEN},
    {"revision of auth store is old", REFUSAL_BAD_TOKEN}, /* a JWT issued before the last change of users */
    {"permission denied", REFUSAL_PERMISSION_DENIED},
    {"authentication failed", REFUSAL_AUTH_FAILED},
    {"authentication is not enabled", REFUSAL_AUTH_NOT_ENABLED},
    {"database space exceeded", REFUSAL_NO_SPACE},
    {"corrupt cluster", REFUSAL_CORRUPT},
    {"required revision", REFUSAL_NO_REVISION}, /* "has been compacted", "is a future revision" */
    {"CommonName of client sending a request against gateway", REFUSAL_CN_GATEWAY},
    {"connection error", REFUSAL_GATEWAY},
    {"connection closed", REFUSAL_GATEWAY},
    {"TransientFailure", REFUSAL_GATEWAY},
    {"waiting for server handshake", REFUSAL_GATEWAY},
    {"error reading server preface", REFUSAL_GATEWAY},
    {"broken pipe", REFUSAL_GATEWAY},
    {"transport", REFUSAL_GATEWAY},
};

/* Returns etcd's message, or NULL if the body is not its JSON. Streams of 3.4 and 3.5 wrap it in an object. */
static const char *message_of(const json_t *root)
{
    const json_t *error = json_object_get(root, "error");
    const char *message = json_get_text(root, "message");

    if (message == NULL)
        message = json_get_text(error, "message");
    return message != NULL ? message : json_string_value(error);
}

enum etcd_refusal etcd_refusal_of(const char *message)
{
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++)
        if (strstr(message, table[i].part) != NULL)
            return table[i].refusal;
    return REFUSAL_UNKNOWN;
}

enum etcd_refusal etcd_wire_read_refusal(const char *text, size_t bytes, char *out_message, size_t message_bytes)
{
    json_t *root = json_loadb(text, bytes, 0, NULL);
    const char *message = message_of(root);
    enum etcd_refusal refusal = REFUSAL_UNKNOWN;

    if (message != NULL)
        snprintf(out_message, message_bytes, "%.240s", message);
    else
        snprintf(out_message, message_bytes, "%.*s", (int)(bytes < 240 ? bytes : 240), text);
    for (char *at = out_message; *at != '\0'; at++)
        if ((unsigned char)*at < ' ')
            *at = ' ';
    for (size_t i = 0; i < sizeof table / sizeof table[0] && refusal == REFUSAL_UNKNOWN; i++)
        if ((message != NULL || table[i].refusal == REFUSAL_CN_GATEWAY) && strstr(out_message, table[i].part) != NULL)
            /* only JSON counts, since a proxy's page may contain these texts; REFUSAL_CN_GATEWAY alone is plain text */
            refusal = table[i].refusal;
    json_decref(root);
    return refusal;
}

enum etcd_refusal etcd_reply_refusal(const struct http_reply *reply, char out_message[PROBLEM_BYTES])
{
    return etcd_wire_read_refusal(reply->body, reply->body_bytes, out_message, PROBLEM_BYTES);
}

bool etcd_refusal_is_about_token(enum etcd_refusal refusal)
{
    return refusal == REFUSAL_BAD_TOKEN || refusal == REFUSAL_USER_EMPTY;
}

bool etcd_refusal_is_ambiguous(enum etcd_refusal refusal)
{
    switch ((int)refusal) {
    case REFUSAL_TIMED_OUT:
    case REFUSAL_LEADER_CHANGED:
    case REFUSAL_STOPPED:
    case REFUSAL_NO_LEADER:
    case REFUSAL_GATEWAY:
    case REFUSAL_UNKNOWN: return true; /* an unknown message does not prove that the write had no effect */
    default: return false;
    }
}

/* --- access reasons --- */
enum reason access_of_refusal(enum etcd_refusal refusal, bool has_user, bool has_token)
{
    switch ((int)refusal) {
    case REFUSAL_USER_EMPTY: return has_user ? REASON_ACCESS_LOGIN : REASON_ACCESS_NO_USER;
    case REFUSAL_BAD_TOKEN:
    case REFUSAL_AUTH_FAILED: return REASON_ACCESS_LOGIN;
    /* without a token, etcd checked the client certificate's common name, not the configured user */
    case REFUSAL_PERMISSION_DENIED: return has_user && !has_token ? REASON_ACCESS_LOGIN : REASON_ACCESS_NOT_ROOT;
    case REFUSAL_CN_GATEWAY: return REASON_ACCESS_COMMON_NAME;
    default: return REASON_UNKNOWN;
    }
}

bool access_shows_quorum(enum etcd_refusal refusal)
{
    return refusal == REFUSAL_USER_EMPTY || refusal == REFUSAL_BAD_TOKEN || refusal == REFUSAL_PERMISSION_DENIED;
}

/* Matches Go's default response for an unknown path. A proxy's error page is longer. */
static bool is_bare_404(const struct http_reply *reply)
{
    static const char text[] = "404 page not found";
    return reply->status == 404 && reply->body_bytes >= sizeof text - 1 && reply->body_bytes <= sizeof text + 1 &&
           memcmp(reply->body, text, sizeof text - 1) == 0;
}

enum reason access_of_reply(const struct http_reply *reply)
{
    if (reply->outcome == HTTP_ANSWERED)
        return is_bare_404(reply) ? REASON_ACCESS_NO_GATEWAY : REASON_UNKNOWN;
    if (reply->speaks_http2)
        return REASON_ACCESS_NO_GATEWAY;
    if (reply->has_invalid_dates)
        return REASON_ACCESS_OUT_OF_TIME;
    if (reply->rejection == HTTP_FILES_UNUSABLE)
        return REASON_ACCESS_TLS_FILES;
    if (reply->rejection == HTTP_SERVER_UNTRUSTED)
        return REASON_ACCESS_THEIR_CERTIFICATE;
    return reply->rejection == HTTP_CLIENT_REJECTED ? REASON_ACCESS_OUR_CERTIFICATE : REASON_UNKNOWN;
}

#include "usher/client/kube/kube_client.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "usher/util/json_fields.h"
#include "usher/util/log.h"
#include "usher/util/text_file.h"
#include "usher/util/utc_time.h"

enum { TOKEN_FILE_BYTES = 8 * 1024 - 64 };

bool kube_client_init(struct kube_client *client, const struct settings *settings, int wake_fd, struct usher_error *err)
{
    const char *host = getenv("KUBERNETES_SERVICE_HOST"), *port = getenv("KUBERNETES_SERVICE_PORT");
    bool is_v6;

    memset(client, 0, sizeof *client);
    if (host == NULL || host[0] == '\0')
        return usher_error_set(err, "KUBERNETES_SERVICE_HOST is not set: the agent is not running in a Kubernetes pod");
    if (settings->pod_namespace[0] == '\0')
        return usher_error_set(
            err, "the namespace is unknown: set POD_NAMESPACE (downward API), or mount the service account token");
    is_v6 = strchr(host, ':') != NULL && host[0] != '[';
    snprintf(client->base, sizeof client->base, "https://%s%.255s%s:%.8s", is_v6 ? "[" : "", host, is_v6 ? "]" : "",
             port != NULL && port[0] != '\0' ? port : "443");
    snprintf(client->ca_file, sizeof client->ca_file, "%.900s/ca.crt", settings->service_account_dir);
    snprintf(client->token_file, sizeof client->token_file, "%.900s/token", settings->service_account_dir);
    memcpy(client->namespace, settings->pod_namespace, sizeof client->namespace);
    return http_client_new(wake_fd, &client->http, err);
}

void kube_client_done(struct kube_client *client)
{
    http_client_free(client->http);
    client->http = NULL;
}

static bool is_object_name(const char *name)
{
    return name[0] != '\0' && name[0] != '.' && name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-.")] == '\0';
}

bool kube_path(char out[HTTP_URL_BYTES], const char *group, const char *namespace, const char *resource,
               const char *name, struct usher_error *err)
{
    int length;

    if (!is_object_name(namespace) || !is_object_name(name))
        return usher_error_set(err, "\"%.100s\" in namespace \"%.100s\" is not a valid name for Kubernetes %s", name,
                               namespace, resource);
    length = snprintf(out, HTTP_URL_BYTES, "%s/namespaces/%s/%s/%s", group, namespace, resource, name);
    return (length > 0 && length < HTTP_URL_BYTES) || usher_error_set(err, "%.100s...: the name is too long", name);
}

struct result {
    struct kube_reply *reply;
    char problem[256];
};

static void on_reply(void *self, struct http_batch *batch, void *tag, const struct http_reply *reply)
{
    struct result *result = self;

    (void)batch;
    (void)tag;
    if (reply->outcome != HTTP_ANSWERED) {
        snprintf(result->problem, sizeof result->problem, "%s", reply->problem);
        return;
    }
    result->reply->status = reply->status;
    result->reply->retry_after_ms = reply->retry_after_ms;
    result->reply->body = json_loadb(reply->body, reply->body_bytes, JSON_REJECT_DUPLICATES, NULL);
}

/* Writes "Bearer <token>". Returns false if the token cannot be read. */
static bool read_token(const struct kube_client *client, char *out, size_t out_bytes, struct usher_error *err)
{
    struct bounded_text text = {.max_bytes = TOKEN_FILE_BYTES};
    bool is_read;

    is_read =
        text_file_read(client->token_file, TOKEN_FILE_BYTES, &text, err) == TEXT_FILE_READ && text.length_bytes > 0;
    if (is_read) {
        const char *token = bounded_text_c(&text);
        snprintf(out, out_bytes, "Bearer %.*s", (int)strcspn(token, "\r\n"), token);
        OPENSSL_cleanse(text.data, text.length_bytes);
    }
    bounded_text_done(&text);
    return is_read || usher_error_set(err, "no service account token in %s (is automountServiceAccountToken off?)",
                                      client->token_file);
}

static bool call_once(struct kube_client *client, const char *method, const char *path, const char *body,
                      struct deadline deadline, struct kube_reply *reply, struct usher_error *err)
{
    char authorization[8 * 1024], url[HTTP_URL_BYTES];
    struct http_tls tls = {.ca_file = client->ca_file};
    struct result result = {.reply = reply};
    struct http_request request = {.url = url,
                                   .method = method,
                                   .body = body,
                                   .authorization = authorization,
                                   .tls = &tls,
                                   .is_write = body != NULL,
                                   .max_body_bytes = KUBE_REPLY_BYTES};
    struct http_batch *batch;
    int length = snprintf(url, sizeof url, "%s%s", client->base, path);

    *reply = (struct kube_reply){0};
    if (length < 0 || (size_t)length >= sizeof url)
        return usher_error_set(err, "%s: the API path is too long", path);
    if (!read_token(client, authorization, sizeof authorization, err))
        return false;
    if (!http_batch_begin(client->http, deadline, on_reply, &result, &batch, err)) {
        OPENSSL_cleanse(authorization, sizeof authorization);
        return false;
    }
    http_batch_add(batch, &request);
    http_batch_run(batch, client->is_interruptible);
    OPENSSL_cleanse(authorization, sizeof authorization);
    return reply->status != 0 ||
           usher_error_set(err, "the Kubernetes API at %s did not respond: %s", client->base, result.problem);
}

bool kube_status_is_not_found(const json_t *body, const char *path)
{
    const json_t *details = json_object_get(body, "details");
    const char *kind = json_get_text(body, "kind"), *reason = json_get_text(body, "reason");
    const char *resource = json_get_text(details, "kind"), *name = json_get_text(details, "name");
    char end[HTTP_URL_BYTES];
    int length;

    if (kind == NULL || reason == NULL || resource == NULL || name == NULL || strcmp(kind, "Status") != 0 ||
        strcmp(reason, "NotFound") != 0)
        return false;
    length = snprintf(end, sizeof end, "/%s/%s", resource, name);
    return length > 0 && (size_t)length < sizeof end && strlen(path) >= (size_t)length &&
           strcmp(path + strlen(path) - (size_t)length, end) == 0;
}

static bool has_cause(const json_t *status, const char *wanted)
{
    const json_t *cause;
    size_t i;

    json_array_foreach (json_object_get(json_object_get(status, "details"), "causes"), i, cause) {
        if (json_text_is(cause, "reason", wanted))
            return true;
    }
    return false;
}

/* Sets err from the message of the server's Status object. */
static bool set_api_error(const char *method, const char *path, const struct kube_reply *reply, struct usher_error *err)
{
    const char *message = json_get_text(reply->body, "message");

    if (reply->status == 403)
        return usher_error_set(
            err, "the Kubernetes API forbids %s %s: %.500s (is the Role bound to this pod's service account?)", method,
            path, message != NULL ? message : "403");
    return usher_error_set(err, "the Kubernetes API returned %ld for %s %s: %.500s", reply->status, method, path,
                           message != NULL ? message : "no message");
}

bool kube_call(struct kube_client *client, const char *method, const char *path, const char *body,
               struct deadline deadline, struct kube_reply *reply, struct usher_error *err)
{
    struct deadline by = deadline_earlier(deadline, deadline_in_ms(KUBE_CALL_MS));
    bool is_answered;

    if (client->http == NULL) {
        *reply = (struct kube_reply){0};
        return usher_error_set(err, "the Kubernetes API is not available");
    }
    is_answered = call_once(client, method, path, body, by, reply, err);
    if (is_answered && reply->status == 401) { /* the token may have been rotated after it was read */
        json_decref(reply->body);
        is_answered = call_once(client, method, path, body, by, reply, err);
    }
    if (is_answered && reply->status >= 200 && reply->status < 300 && json_is_object(reply->body))
        return true;
    if (is_answered) {
        reply->is_missing = reply->status == 404 && kube_status_is_not_found(reply->body, path);
        reply->namespace_is_terminating = reply->status == 403 && has_cause(reply->body, "NamespaceTerminating");
        set_api_error(method, path, reply, err);
    }
    json_decref(reply->body);
    reply->body = NULL;
    return false;
}

bool kube_get(struct kube_client *client, const char *group, const char *resource, const char *name,
              struct deadline deadline, struct kube_reply *reply, struct usher_error *err)
{
    char path[HTTP_URL_BYTES];

    *reply = (struct kube_reply){0};
    return kube_path(path, group, client->namespace, resource, name, err) &&
           kube_call(client, "GET", path, NULL, deadline, reply, err);
}

static json_t *event_object(const struct kube_events *events, const char *type, const char *reason,
                            const struct message *message)
{
    const struct settings *settings = events->settings;
    char name[NAME_BYTES + 64], now[UTC_TIME_BYTES], shown[EVENT_MESSAGE_BYTES];

    utc_time_text(time(NULL), UTC_RFC3339, now);
    snprintf(name, sizeof name, "%.180s.%llx.%u", settings->pod_name, (unsigned long long)events->instance,
             events->count);
    message_copy_line(message, shown, sizeof shown);
    return json_pack(
        "{s:s, s:s, s:{s:s, s:s}, s:{s:s, s:s, s:s, s:s, s:s}, s:s, s:s, s:o, s:s, s:s, s:i, s:{s:s, s:s}}",
        "apiVersion", "v1", "kind", "Event", "metadata", "name", name, "namespace", events->client->namespace,
        "involvedObject", "apiVersion", "v1", "kind", "Pod", "name", settings->pod_name, "namespace",
        events->client->namespace, "uid", settings->pod_uid, "type", type, "reason", reason, "message",
        foreign_text(shown), "firstTimestamp", now, "lastTimestamp", now, "count", 1, "source", "component",
        "etcd-usher", "host", "");
}

static bool may_send(struct kube_events *events, int64_t now_ms)
{
    if (now_ms < events->quiet_until_ms)
        return false;
    if (events->minute_began_ms == 0 || now_ms - events->minute_began_ms >= 60 * 1000) {
        events->minute_began_ms = now_ms;
        events->in_this_minute = 0;
    }
    return events->in_this_minute++ < EVENTS_A_MINUTE;
}

void kube_event(struct kube_events *events, const char *type, const char *reason, const struct message *message)
{
    int64_t now_ms = monotonic_ms();
    struct kube_reply reply = {0};
    struct usher_error err = {0};
    char path[HTTP_URL_BYTES], *body;
    json_t *event;

    if (!may_send(events, now_ms))
        return;
    events->count++;
    event = event_object(events, type, reason, message);
    body = event == NULL ? NULL : json_dumps(event, JSON_COMPACT);
    json_decref(event);
    snprintf(path, sizeof path, "/api/v1/namespaces/%s/events", events->client->namespace);
    if (body == NULL || !kube_call(events->client, "POST", path, body, deadline_in_ms(EVENT_CALL_MS), &reply, &err)) {
        events->quiet_until_ms = now_ms + 60 * 1000;
        log_debug("cannot create a Kubernetes event; pausing events for 60 s: %s", err.text);
    }
    events->namespace_is_terminating |= reply.namespace_is_terminating;
    json_decref(reply.body);
    free(body);
}

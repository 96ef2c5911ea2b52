/* A minimal Kubernetes API client that uses the in-cluster configuration: KUBERNETES_SERVICE_HOST and _PORT, and ca.crt
 * and token in the service account directory. The token is read for each request, because the kubelet rotates it behind
 * a symbolic link (KEP-1205); a 401 is retried once. It uses no watch or list, and never resourceVersion=0, so every
 * GET is current. */
#pragma once

#include <jansson.h>

#include "usher/client/http/http_client.h"
#include "usher/io/kube_api.h"
#include "usher/settings/settings.h"

enum { KUBE_CALL_MS = 3000, KUBE_REPLY_BYTES = 3 * 1024 * 1024 };

struct kube_client {
    struct http_client *http;
    char base[HTTP_URL_BYTES]; /* https://host:port */
    char ca_file[PATH_BYTES], token_file[PATH_BYTES];
    char namespace[NAME_BYTES];
    bool is_interruptible; /* set by the caller: a call ends early, as at its deadline, when wake_fd becomes readable */
};

struct kube_reply {
    long status; /* 0 = no response */
    /* A 404 whose Status names this object. A proxy, or a server that does not (yet) serve the resource, also returns
     * 404, but that says nothing about the object. */
    bool is_missing;
    bool namespace_is_terminating; /* 403 with the cause NamespaceTerminating; only when creating an object */
    int64_t retry_after_ms;        /* Retry-After of a busy or starting API server (429, 503); 0 = none */
    json_t *body;                  /* an object, owned by the caller; NULL = none, or not JSON */
};

/* For `wake_fd` (-1 = none) see is_interruptible, which is initially false. Returns false if the in-cluster
 * configuration is incomplete; err says what is missing. */
USHER_MUST_CHECK bool kube_client_init(struct kube_client *client, const struct settings *settings, int wake_fd,
                                       struct usher_error *err);
void kube_client_done(struct kube_client *client);

/* Builds an object's path. Fails for a name that would address another path: empty, truncated, or with a slash. */
USHER_MUST_CHECK bool kube_path(char out[HTTP_URL_BYTES], const char *group, const char *namespace,
                                const char *resource, const char *name, struct usher_error *err);

/* Sends one request. `path` begins with "/api" or "/apis"; a NULL body means GET. Returns true for a 2xx response, and
 * sets reply->body. On failure err has the server's message, and reply->status and is_missing distinguish 403, 404 and
 * 409. Takes at most KUBE_CALL_MS, and ends by the deadline. */
USHER_MUST_CHECK bool kube_call(struct kube_client *client, const char *method, const char *path, const char *body,
                                struct deadline deadline, struct kube_reply *reply, struct usher_error *err);

/* Reads one object in the client's namespace, as kube_call() does. */
USHER_MUST_CHECK bool kube_get(struct kube_client *client, const char *group, const char *resource, const char *name,
                               struct deadline deadline, struct kube_reply *reply, struct usher_error *err);

/* Exposed for tests. Returns true if this body of a 404 is a Status that names the object at `path`. */
bool kube_status_is_not_found(const json_t *body, const char *path);

enum { EVENTS_A_MINUTE = 20, EVENT_MESSAGE_BYTES = 1024 };

struct kube_events {
    struct kube_client *client;      /* borrowed */
    const struct settings *settings; /* borrowed: pod name and UID */
    int64_t minute_began_ms, quiet_until_ms;
    unsigned in_this_minute, count;
    uint64_t instance;             /* makes names unique */
    bool namespace_is_terminating; /* learned from a refused event: a pod may not read its namespace */
};

/* Creates an event on the agent's pod; `type` is Normal or Warning, `reason` CamelCase. Best effort: one POST within
 * EVENT_CALL_MS, at most EVENTS_A_MINUTE per minute, and none for a minute after a failure. */
void kube_event(struct kube_events *events, const char *type, const char *reason, const struct message *message);

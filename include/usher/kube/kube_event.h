/* Creates Kubernetes events on the agent's pod (kubectl describe pod). Best effort: one POST with a timeout of one
 * second, at most EVENTS_A_MINUTE per minute, and none for a minute after a failure. */
#pragma once

#include "usher/kube/kube_client.h"

enum { EVENT_CALL_MS = 1000, EVENTS_A_MINUTE = 20, EVENT_MESSAGE_BYTES = 1024 };

struct kube_events {
    struct kube_client *client;      /* borrowed */
    const struct settings *settings; /* borrowed: pod name and UID */
    int64_t minute_began_ms, quiet_until_ms;
    unsigned in_this_minute, count;
    uint64_t instance;             /* makes names unique */
    bool namespace_is_terminating; /* an event was refused for that reason; a pod has no permission to read its
                                      namespace */
};

/* `type` is Normal or Warning, `reason` CamelCase. */
void kube_event(struct kube_events *events, const char *type, const char *reason, const struct message *message);

/* The Kubernetes API. Without one (see `has_kubernetes` in struct world), reads fail and events are dropped. */
#pragma once

#include "usher/cluster/api_facts.h"
#include "usher/cluster/join_facts.h"
#include "usher/util/deadline.h"
#include "usher/util/error.h"

enum { EVENT_CALL_MS = 1000 };

struct kube_api {
    /* `name` NULL = our own pod. Each read takes at most 3 s. A failure gives API_UNKNOWN, and sets err if given. */
    void (*read_pod)(void *self, const char *name, struct deadline deadline, struct pod_facts *out,
                     struct usher_error *err);
    void (*read_set)(void *self, const char *name, struct deadline deadline, struct stateful_set_facts *out,
                     struct usher_error *err);
    /* Finds the other pods of the StatefulSet whose volume is older than ours. Returns false if the API does not
     * provide that now. Only the bootstrap member calls this. */
    bool (*find_older_volumes)(void *self, const struct stateful_set_facts *set, struct deadline deadline,
                               struct older_volumes *out);
    /* Records an event on our pod; best effort, EVENT_CALL_MS at most. */
    void (*record_event)(void *self, bool is_warning, const char *reason, const struct message *message);
    /* Sets whether a signal or a wakeup interrupts API calls, including those of the set record's store. An interrupted
     * call ends as if at its deadline, so the outcome of a write is unknown. Initially off. */
    void (*set_interruptible)(void *self, bool is_interruptible);
};

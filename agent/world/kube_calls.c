/* Implements struct kube_api, and the set record's store in a ConfigMap. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "calls.h"
#include "usher/util/log.h"

enum { RECORD_KEPT_MS = 5000 };

static void read_pod(void *self, const char *name, struct deadline deadline, struct pod_facts *out,
                     struct usher_error *err)
{
    struct real_world *real = self;
    kube_read_pod(&real->kube, real->settings, name, deadline, out, err);
}

static void read_set(void *self, const char *name, struct deadline deadline, struct stateful_set_facts *out,
                     struct usher_error *err)
{
    struct real_world *real = self;

    kube_read_stateful_set(&real->kube, name, deadline, out, err);
    /* Kubernetes 1.33 and later delete the StatefulSet only after its pods, but it can no longer create any. */
    out->is_deleted |= out->answer == API_FOUND && real->events.namespace_is_terminating;
}

static bool find_older_volumes(void *self, const struct stateful_set_facts *set, struct deadline deadline,
                               struct older_volumes *out)
{
    struct real_world *real = self;
    struct pod_facts pod;

    kube_read_pod(&real->kube, real->settings, NULL, deadline, &pod, NULL);
    return pod.answer == API_FOUND &&
           kube_older_volumes(&real->kube, pod.data_claim, real->settings->pod_name, set, deadline, out, NULL);
}

static void record_event(void *self, bool is_warning, const char *reason, const struct message *message)
{
    struct real_world *real = self;

    if (real->world.has_kubernetes)
        kube_event(&real->events, is_warning ? "Warning" : "Normal", reason, message);
}

static void set_interruptible(void *self, bool is_interruptible)
{
    struct real_world *real = self;
    real->kube.is_interruptible = is_interruptible;
}

const struct kube_api kube_calls = {
    .read_pod = read_pod,
    .read_set = read_set,
    .find_older_volumes = find_older_volumes,
    .record_event = record_event,
    .set_interruptible = set_interruptible,
};

/* In the next two functions, `self` is struct kube_record. */
static bool config_map_read(void *self, struct deadline deadline, struct set_record *out, struct usher_error *err)
{
    return kube_record_read(self, deadline, out, err);
}

static bool config_map_swap(void *self, const struct set_record *record, struct deadline deadline, bool *out_conflict,
                            struct usher_error *err)
{
    return kube_record_swap(self, record, deadline, out_conflict, err);
}

/* A pod without a token (the chart's `usher.api: false`) has no API, or its failing calls would look like an outage. */
static bool has_token(const struct settings *settings)
{
    char token[PATH_BYTES + 16];

    snprintf(token, sizeof token, "%s/token", settings->service_account_dir);
    return access(token, F_OK) == 0 || errno != ENOENT;
}

bool world_init_kube(struct real_world *real, const struct settings *settings, struct usher_error *err)
{
    bool needs_it = strncmp(settings->set_record, "configmap:", 10) == 0;
    struct usher_error problem = {0};

    if (!settings->in_kubernetes && !needs_it)
        return true;
    if (!needs_it && !has_token(settings)) {
        struct message warning;
        if (settings->listen[0] == '\0') /* a command such as test-restore, to which --leave does not apply */
            return true;
        message_set(&warning, "cannot use the Kubernetes API without a service account token, so --leave=proven never "
                              "removes a member");
        message_seen(&warning, "no token in %s", settings->service_account_dir);
        log_message(settings->leave == LEAVE_PROVEN ? LOG_LEVEL_WARN : LOG_LEVEL_INFO, NULL, &warning);
        return true;
    }
    if (!kube_client_init(&real->kube, settings, wake_fd(real->wake), &problem)) {
        if (needs_it)
            return usher_error_set(err, "--set-record=%s: %s", settings->set_record, problem.text);
        log_warn("cannot use the Kubernetes API: %s", problem.text);
        return true;
    }
    real->world.has_kubernetes = true;
    real->events =
        (struct kube_events){.client = &real->kube, .settings = settings, .instance = real->world.clock.random(real)};
    if (needs_it) {
        kube_record_init(&real->config_map, &real->kube, settings->set_record + 10);
        real->store = (struct record_store){
            .self = &real->config_map, .keep_ms = RECORD_KEPT_MS, .read = config_map_read, .swap = config_map_swap};
    }
    return true;
}

#include "member_pods.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "usher/client/kube/kube_objects.h"
#include "usher/client/kube/kube_record.h"
#include "usher/util/json_fields.h"

#define RECORD_PREFIX "configmap:"

static const json_t *find_named(const json_t *object, const char *list, const char *name)
{
    const json_t *entries = json_object_get(object, list);

    for (size_t i = 0; i < json_array_size(entries); i++)
        if (json_text_is(json_array_get(entries, i), "name", name))
            return json_array_get(entries, i);
    return NULL;
}

static bool is_absent_or_from(const json_t *pod_spec, const char *volume_name, const char *secret)
{
    const json_t *volume = find_named(pod_spec, "volumes", volume_name);

    return volume == NULL || json_text_is(json_object_get(volume, "secret"), "secretName", secret);
}

/* The names of the volumes are those of charts/etcd. */
static bool are_certificates_generated(const json_t *pod_spec, const struct secrets_settings *secrets)
{
    return is_absent_or_from(pod_spec, "client-tls", secrets->server_secret) &&
           is_absent_or_from(pod_spec, "usher-tls", secrets->server_secret) &&
           is_absent_or_from(pod_spec, "peer-tls", secrets->peer_secret);
}

/* Returns NULL if the agents keep no set record in a ConfigMap. */
static const char *record_name(const json_t *pod_spec)
{
    const json_t *agent = find_named(pod_spec, "initContainers", "usher");
    const char *store;

    if (agent == NULL)
        agent = find_named(pod_spec, "containers", "usher");
    store = json_text_of(find_named(agent, "env", "USHER_SET_RECORD"), "value");
    return strncmp(store, RECORD_PREFIX, strlen(RECORD_PREFIX)) == 0 ? store + strlen(RECORD_PREFIX) : NULL;
}

static bool read_record(struct kube_client *client, const char *name, struct member_pods *out, struct usher_error *err)
{
    struct set_record *record;
    struct kube_record store;
    bool is_read;

    if (name == NULL)
        return true;
    record = calloc(1, sizeof *record);
    if (record == NULL)
        return usher_error_set(err, "out of memory");
    kube_record_init(&store, client, name);
    is_read = kube_record_read(&store, deadline_never(), record, err);
    out->has_all_members = is_read && record->state == RECORD_CLUSTER && set_record_names_all(record);
    kube_record_done(&store);
    free(record);
    return is_read;
}

static bool read_pods(struct kube_client *client, const struct settings *settings, const struct stateful_set_facts *set,
                      struct member_pods *out, struct usher_error *err)
{
    if (set->answer != API_FOUND || set->replicas < 0 || set->replicas > MEMBERS_MAX)
        return usher_error_set(err, "the StatefulSet %s does not have between 0 and %d replicas",
                               settings->secrets.stateful_set, MEMBERS_MAX);
    out->are_ready = set->replicas > 0 && set->created == set->replicas;
    for (int64_t ordinal = set->start; ordinal < set->start + set->replicas; ordinal++) {
        struct member_pod *pod = &out->of[out->count];
        struct pod_facts facts = {0};

        if (snprintf(pod->name, sizeof pod->name, "%s-%" PRId64, set->name, ordinal) >= NAME_BYTES)
            return usher_error_set(err, "the name of the StatefulSet %s is too long", set->name);
        kube_read_pod(client, settings, pod->name, deadline_never(), &facts, err);
        if (facts.answer == API_UNKNOWN)
            return usher_error_wrap(err, "cannot read the pod %s", pod->name);
        out->are_ready &= facts.is_ready && !facts.is_deleted;
        if (facts.answer == API_FOUND) {
            memcpy(pod->uid, facts.uid, sizeof pod->uid);
            out->count++;
        }
    }
    return true;
}

bool member_pods_read(struct kube_client *client, const struct settings *settings, struct member_pods *out,
                      struct usher_error *err)
{
    struct stateful_set_facts set = {0};
    struct kube_reply reply = {0};
    const json_t *pod_spec;
    bool is_read;

    memset(out, 0, sizeof *out);
    if (!kube_get(client, "/apis/apps/v1", "statefulsets", settings->secrets.stateful_set, deadline_never(), &reply,
                  err))
        return usher_error_next(err, "if that is forbidden, upgrade the chart, which grants the permission");
    kube_stateful_set_from_json(reply.body, &set);
    pod_spec = json_object_get(json_object_get(json_object_get(reply.body, "spec"), "template"), "spec");
    out->are_certificates_generated = are_certificates_generated(pod_spec, &settings->secrets);
    is_read = read_pods(client, settings, &set, out, err) && read_record(client, record_name(pod_spec), out, err);
    json_decref(reply.body);
    return is_read;
}

/* Kubernetes API objects. The input maps `pods`, `statefulsets` and `configmaps` to the response for any object of that
 * resource. */
#include <jansson.h>

#include "fuzz/harness.h"
#include "fuzz/targets.h"
#include "secrets/member_pods.h"
#include "usher/client/kube/kube_objects.h"
#include "usher/client/kube/kube_record.h"

static json_t *responses;

static bool respond(const char *resource, struct kube_reply *reply, struct usher_error *err)
{
    json_t *object = json_object_get(responses, resource);

    if (!json_is_object(object)) {
        *reply = (struct kube_reply){.status = 404, .is_missing = true};
        return usher_error_set(err, "not found");
    }
    *reply = (struct kube_reply){.status = 200, .body = json_incref(object)};
    return true;
}

__typeof__(kube_get) __wrap_kube_get;
__typeof__(kube_call) __wrap_kube_call;

bool __wrap_kube_get(struct kube_client *client, const char *group, const char *resource, const char *name,
                     struct deadline deadline, struct kube_reply *reply, struct usher_error *err)
{
    (void)client, (void)group, (void)name, (void)deadline;
    return respond(resource, reply, err);
}

/* Only the set record is read with this function. */
bool __wrap_kube_call(struct kube_client *client, const char *method, const char *path, const char *body,
                      struct deadline deadline, struct kube_reply *reply, struct usher_error *err)
{
    (void)client, (void)method, (void)path, (void)body, (void)deadline;
    return respond("configmaps", reply, err);
}

static void check_pod(const json_t *object)
{
    struct pod_facts pod = {0};
    struct etcd_flags flags = {0};

    kube_pod_from_json(object, "/var/lib/etcd", "/var/lib/etcd-wal", &pod);
    fuzz_require(pod.answer == API_FOUND || pod.answer == API_UNKNOWN, "an object is never `not found`");
    fuzz_require(pod.answer != API_FOUND || (pod.uid[0] != '\0' && fuzz_is_terminated(pod.uid, sizeof pod.uid)),
                 "a pod has its UID");
    fuzz_require(pod.deletion_grace_ms >= -1 && pod.ordinal >= -1, "the numbers are in range");
    kube_etcd_flags_from_json(object, &flags);
    for (size_t i = 0; i < FLAGS; i++)
        fuzz_require(fuzz_is_terminated(flags.value[i], FLAG_VALUE_BYTES), "flags are terminated");
}

static void check_stateful_set(const json_t *object)
{
    struct stateful_set_facts set = {0};

    kube_stateful_set_from_json(object, &set);
    fuzz_require(set.answer == API_FOUND || set.answer == API_UNKNOWN, "an object is never `not found`");
    fuzz_require(set.answer != API_FOUND ||
                     (set.uid[0] != '\0' && set.replicas >= -1 && set.start >= 0 && set.created >= -1),
                 "a StatefulSet has a UID, and its numbers are in range");
}

static void check_config_map(const json_t *object)
{
    static struct set_record record;
    struct usher_error err = {0};

    if (!kube_record_from_json(object, &record, &err))
        fuzz_require(err.text[0] != '\0', "a failure has a message");
}

static void check_member_pods(void)
{
    static const struct settings settings = {.data_dir = "/var/lib/etcd"};
    struct kube_client client = {.namespace = "prod"};
    struct usher_error err = {0};
    struct member_pods pods;

    if (member_pods_read(&client, &settings, &pods, &err))
        fuzz_require(pods.count <= MEMBERS_MAX && (pods.count > 0 || !pods.are_ready), "only existing pods are ready");
    else
        fuzz_require(err.text[0] != '\0', "a failure has a message");
}

void fuzz_kube(const char *bytes, size_t length)
{
    responses = json_loadb(bytes, length, 0, NULL);
    if (responses == NULL)
        return;
    check_pod(json_object_get(responses, "pods"));
    check_stateful_set(json_object_get(responses, "statefulsets"));
    check_config_map(json_object_get(responses, "configmaps"));
    check_member_pods();
    json_decref(responses);
}

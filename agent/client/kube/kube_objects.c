#include "usher/client/kube/kube_objects.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "usher/cluster/stateful_set.h"
#include "usher/util/json_fields.h"
#include "usher/util/utc_time.h"

/* Returns false if the text does not fit, because a truncated UID is a different UID. */
static bool copy(char *out, size_t out_bytes, const char *text)
{
    size_t length = strlen(text);

    if (length >= out_bytes)
        return false;
    memcpy(out, text, length + 1);
    return true;
}

/* Parses RFC 3339 as the API writes it (2026-11-25T09:00:00Z). Returns -1 for anything else. */
static int64_t seconds_of(const char *text)
{
    int64_t time_s;

    return utc_time_read(text, &time_s) != NULL ? time_s : -1;
}

static int64_t digits_of(const char *text)
{
    size_t length = strlen(text);
    return length > 0 && length <= 9 && strspn(text, "0123456789") == length ? strtoll(text, NULL, 10) : -1;
}

/* The kubelet counts this period from when it begins to stop the pod. deletionTimestamp is on another clock. */
static int64_t deletion_grace_ms(const json_t *metadata)
{
    const json_t *grace = json_object_get(metadata, "deletionGracePeriodSeconds");
    int64_t grace_s = json_integer_value(grace);

    return json_is_integer(grace) && grace_s >= 0 && grace_s <= INT32_MAX ? grace_s * 1000 : -1;
}

static int64_t grace_ms(const json_t *seconds)
{
    int64_t grace_s = json_integer_value(seconds); /* 0 if it is not an integer */
    return grace_s > 0 && grace_s <= INT32_MAX ? grace_s * 1000 : 0;
}

/* Takes the ordinal from the pod's name, as the controller does. A conflicting label was not written by the controller;
 * then neither is trusted. */
static int64_t ordinal_of(const json_t *metadata, const char *set_name)
{
    const char *label = json_text_of(json_object_get(metadata, "labels"), "apps.kubernetes.io/pod-index");
    int64_t ordinal = stateful_set_ordinal(set_name, json_text_of(metadata, "name"));

    return label[0] != '\0' && digits_of(label) != ordinal ? -1 : ordinal;
}

static bool read_owner(const json_t *metadata, struct pod_facts *out)
{
    size_t i;
    json_t *owner;

    json_array_foreach (json_object_get(metadata, "ownerReferences"), i, owner) {
        if (!json_is_true(json_object_get(owner, "controller")) || !json_text_is(owner, "kind", "StatefulSet") ||
            strncmp(json_text_of(owner, "apiVersion"), "apps/", 5) != 0)
            continue;
        return copy(out->set_name, sizeof out->set_name, json_text_of(owner, "name")) &&
               copy(out->set_uid, sizeof out->set_uid, json_text_of(owner, "uid"));
    }
    return true;
}

/* Returns the length of `mount` if `path` is at or below it, and otherwise 0. */
static size_t match(const char *mount, const char *path)
{
    size_t length = strlen(mount);

    while (length > 1 && mount[length - 1] == '/')
        length--;
    if (length == 0 || strncmp(mount, path, length) != 0 || (length > 1 && path[length] != '/' && path[length] != '\0'))
        return 0;
    return length;
}

static const char *volume_at(const json_t *container, const char *path)
{
    const char *name = NULL;
    size_t best = 0, i;
    json_t *mount;

    json_array_foreach (json_object_get(container, "volumeMounts"), i, mount) {
        size_t length = match(json_text_of(mount, "mountPath"), path);
        if (length > best) {
            best = length;
            name = json_text_of(mount, "name");
        }
    }
    return name;
}

static const json_t *volume_named(const json_t *spec, const char *name)
{
    size_t i;
    json_t *volume;

    json_array_foreach (json_object_get(spec, "volumes"), i, volume) {
        if (strcmp(json_text_of(volume, "name"), name) == 0)
            return volume;
    }
    return NULL;
}

/* Returns NULL unless all containers that mount a volume at `path` mount the same one. */
static const json_t *volume_for(const json_t *spec, const char *path)
{
    static const char *const lists[] = {"containers", "initContainers"};
    const char *name = NULL;

    for (size_t k = 0; k < sizeof lists / sizeof lists[0]; k++) {
        size_t i;
        json_t *container;
        json_array_foreach (json_object_get(spec, lists[k]), i, container) {
            const char *here = volume_at(container, path);
            if (here != NULL && name != NULL && strcmp(here, name) != 0)
                return NULL;
            if (here != NULL)
                name = here;
        }
    }
    return name == NULL ? NULL : volume_named(spec, name);
}

static enum volume_lifetime lifetime_of(const json_t *volume_or_null)
{
    if (volume_or_null == NULL)
        return VOLUME_UNKNOWN;
    return json_is_object(json_object_get(volume_or_null, "emptyDir")) ||
                   json_is_object(json_object_get(volume_or_null, "ephemeral"))
               ? VOLUME_EPHEMERAL
               : VOLUME_PERSISTENT;
}

static bool is_ready(const json_t *status)
{
    const json_t *condition;
    size_t i;

    json_array_foreach (json_object_get(status, "conditions"), i, condition) {
        if (json_text_is(condition, "type", "Ready"))
            return json_text_is(condition, "status", "True");
    }
    return false;
}

/* Init containers come first: while one of them waits, the others only report PodInitializing. */
static const char *waiting_reason(const json_t *status)
{
    static const char *const lists[] = {"initContainerStatuses", "containerStatuses"};

    for (size_t k = 0; k < sizeof lists / sizeof lists[0]; k++) {
        size_t i;
        const json_t *container;
        json_array_foreach (json_object_get(status, lists[k]), i, container) {
            const char *reason =
                json_text_of(json_object_get(json_object_get(container, "state"), "waiting"), "reason");
            if (reason[0] != '\0')
                return reason;
        }
    }
    return "";
}

void kube_pod_from_json(const json_t *pod, const char *data_dir, const char *wal_dir, struct pod_facts *out)
{
    const json_t *metadata = json_object_get(pod, "metadata"), *spec = json_object_get(pod, "spec"),
                 *data = volume_for(spec, data_dir);
    struct pod_facts facts = {.answer = API_FOUND, .deletion_grace_ms = -1};

    *out = (struct pod_facts){.deletion_grace_ms = -1, .ordinal = -1};
    if (!json_text_is(pod, "kind", "Pod") || json_text_of(metadata, "uid")[0] == '\0' || !json_is_object(spec) ||
        !copy(facts.uid, sizeof facts.uid, json_text_of(metadata, "uid")) || !read_owner(metadata, &facts))
        return;
    facts.is_deleted = json_text_of(metadata, "deletionTimestamp")[0] != '\0';
    if (facts.is_deleted)
        facts.deletion_grace_ms = deletion_grace_ms(metadata);
    facts.grace_ms = grace_ms(json_object_get(spec, "terminationGracePeriodSeconds"));
    facts.is_ready = is_ready(json_object_get(pod, "status"));
    facts.is_unscheduled = strcmp(json_text_of(json_object_get(pod, "status"), "phase"), "Pending") == 0 &&
                           json_text_of(spec, "nodeName")[0] == '\0';
    (void)copy(facts.node, sizeof facts.node, json_text_of(spec, "nodeName"));
    (void)copy(facts.waiting_reason, sizeof facts.waiting_reason, waiting_reason(json_object_get(pod, "status")));
    facts.ordinal = ordinal_of(metadata, facts.set_name);
    facts.data_volume = lifetime_of(data);
    facts.wal_volume = wal_dir[0] == '\0' ? facts.data_volume : lifetime_of(volume_for(spec, wal_dir));
    (void)copy(facts.data_claim, sizeof facts.data_claim,
               json_text_of(json_object_get(data, "persistentVolumeClaim"), "claimName"));
    *out = facts;
}

/* The count alone is not enough, because it leaves out a pod that terminates for any reason. */
static bool is_rolling(const json_t *status)
{
    return json_integer_value(json_object_get(status, "updatedReplicas")) > 0 &&
           strcmp(json_text_of(status, "currentRevision"), json_text_of(status, "updateRevision")) != 0;
}

/* Returns -1 unless the value is a non-negative int32, as in the API's schema. Callers add such counts. */
static int64_t count_of(const json_t *value)
{
    int64_t count = json_integer_value(value);

    return json_is_integer(value) && count >= 0 && count <= INT32_MAX ? count : -1;
}

void kube_stateful_set_from_json(const json_t *set, struct stateful_set_facts *out)
{
    const json_t *metadata = json_object_get(set, "metadata"), *spec = json_object_get(set, "spec");
    const json_t *ordinals = json_object_get(spec, "ordinals"), *start = json_object_get(ordinals, "start");
    const json_t *replicas = json_object_get(spec, "replicas"),
                 *created = json_object_get(json_object_get(set, "status"), "replicas");
    const json_t *ready = json_object_get(json_object_get(set, "status"), "readyReplicas"); /* omitted when 0 */
    struct stateful_set_facts facts = {.answer = API_FOUND};

    *out = (struct stateful_set_facts){.replicas = -1, .created = -1, .ready = -1};
    if (!json_text_is(set, "kind", "StatefulSet") || count_of(replicas) < 0 || (start != NULL && count_of(start) < 0) ||
        json_text_of(metadata, "uid")[0] == '\0' || !copy(facts.uid, sizeof facts.uid, json_text_of(metadata, "uid")) ||
        !copy(facts.name, sizeof facts.name, json_text_of(metadata, "name")))
        return;
    /* With any value; no member is removed while it is set. */
    facts.is_deleted = json_object_get(metadata, "deletionTimestamp") != NULL;
    facts.start = json_integer_value(start);
    facts.replicas = json_integer_value(replicas);
    facts.created = count_of(created);
    facts.is_ordered = json_text_is(spec, "podManagementPolicy", "OrderedReady");
    facts.is_rolling = is_rolling(json_object_get(set, "status"));
    facts.ready = ready == NULL && facts.created >= 0 ? 0 : count_of(ready);
    *out = facts;
}

/* Distinguishes a permanent denial from a busy server. */
static bool forbids(const struct kube_reply *reply) { return reply->status == 401 || reply->status == 403; }

void kube_read_pod(struct kube_client *client, const struct settings *settings, const char *name,
                   struct deadline deadline, struct pod_facts *out, struct usher_error *err)
{
    struct kube_reply reply;

    *out = (struct pod_facts){.deletion_grace_ms = -1, .ordinal = -1};
    if (kube_get(client, "/api/v1", "pods", name != NULL ? name : settings->pod_name, deadline, &reply, err)) {
        kube_pod_from_json(reply.body, settings->data_dir, settings->wal_dir, out);
        if (out->answer != API_FOUND)
            usher_error_set(err, "cannot parse the Pod that the Kubernetes API returned");
        json_decref(reply.body);
    } else if (reply.is_missing) {
        out->answer = API_NOT_FOUND;
    } else {
        out->is_forbidden = forbids(&reply);
        out->again_in_ms = reply.retry_after_ms;
    }
}

void kube_read_stateful_set(struct kube_client *client, const char *name, struct deadline deadline,
                            struct stateful_set_facts *out, struct usher_error *err)
{
    struct kube_reply reply;

    *out = (struct stateful_set_facts){.replicas = -1, .created = -1, .ready = -1};
    if (kube_get(client, "/apis/apps/v1", "statefulsets", name, deadline, &reply, err)) {
        kube_stateful_set_from_json(reply.body, out);
        if (out->answer != API_FOUND)
            usher_error_set(err, "cannot parse the StatefulSet that the Kubernetes API returned");
        json_decref(reply.body);
    } else if (reply.is_missing) {
        out->answer = API_NOT_FOUND;
    } else {
        out->is_forbidden = forbids(&reply);
        out->again_in_ms = reply.retry_after_ms;
    }
}

/* --- etcd's flags in the pod spec --- */
static const char *arg_at(const json_t *args, size_t i)
{
    const char *arg = json_string_value(json_array_get(args, i));
    return arg != NULL ? arg : "";
}

/* Returns true if the launcher runs etcd directly. A wrapper script could add more flags. */
static bool is_etcd_itself(const json_t *args)
{
    size_t i = 1;
    const char *name;

    while (i < json_array_size(args) && arg_at(args, i)[0] == '-')
        i++;
    name = strrchr(arg_at(args, i), '/');
    return strcmp(name != NULL ? name + 1 : arg_at(args, i), "etcd") == 0;
}

/* Returns true if the values of all ETCD_ variables are visible in the pod spec. */
static bool parse_variables(const json_t *container, struct etcd_flags *out)
{
    bool is_whole = json_array_size(json_object_get(container, "envFrom")) == 0;
    char variable[2 * FLAG_VALUE_BYTES];
    json_t *entry;
    size_t i;

    json_array_foreach (json_object_get(container, "env"), i, entry) {
        const char *name = json_get_text(entry, "name"), *value = json_get_text(entry, "value");
        if (name == NULL || strncmp(name, "ETCD_", 5) != 0)
            continue;
        if (value != NULL && (size_t)snprintf(variable, sizeof variable, "%s=%s", name, value) < sizeof variable)
            etcd_flags_parse_variable(out, variable);
        else
            is_whole = false;
    }
    return is_whole;
}

void kube_etcd_flags_from_json(const json_t *pod, struct etcd_flags *out)
{
    json_t *container, *args;
    size_t i;

    json_array_foreach (json_object_get(json_object_get(pod, "spec"), "containers"), i, container) {
        args = json_array();
        if (json_array_extend(args, json_object_get(container, "command")) == 0 &&
            strstr(arg_at(args, 0), "etcd-usher-exec") != NULL) {
            (void)json_array_extend(args, json_object_get(container, "args"));
            out->has_launcher = true;
            out->is_whole = parse_variables(container, out) && is_etcd_itself(args);
            for (size_t k = 0; k < json_array_size(args); k++)
                etcd_flags_parse_argument(out, arg_at(args, k),
                                          k + 1 < json_array_size(args) ? arg_at(args, k + 1) : NULL);
        }
        json_decref(args);
    }
}

void kube_read_etcd_flags(struct kube_client *client, const char *pod_name, struct deadline deadline,
                          struct etcd_flags *out)
{
    struct kube_reply reply;

    if (!kube_get(client, "/api/v1", "pods", pod_name, deadline, &reply, NULL))
        return;
    kube_etcd_flags_from_json(reply.body, out);
    json_decref(reply.body);
}

/* --- PersistentVolumeClaims --- */
struct claim {
    enum api_answer answer;
    bool is_bound;     /* bound to a volume */
    int64_t created_s; /* by the API server's clock, so comparable between claims */
    bool is_forbidden;
};

static void read_claim(struct kube_client *client, const char *name, struct deadline deadline, struct claim *out,
                       struct usher_error *err)
{
    struct kube_reply reply;

    *out = (struct claim){0};
    if (kube_get(client, "/api/v1", "persistentvolumeclaims", name, deadline, &reply, err)) {
        const char *phase = json_get_text(json_object_get(reply.body, "status"), "phase");
        out->created_s = seconds_of(json_text_of(json_object_get(reply.body, "metadata"), "creationTimestamp"));
        out->is_bound = phase != NULL && strcmp(phase, "Bound") == 0;
        out->answer = phase != NULL && out->created_s >= 0 ? API_FOUND : API_UNKNOWN;
        json_decref(reply.body);
    } else if (reply.is_missing) {
        out->answer = API_NOT_FOUND;
    } else {
        out->is_forbidden = reply.status == 403;
    }
}

/* Returns the claim's prefix: "data-" for "data-etcd-0" of "etcd-0". False if it is not a StatefulSet's claim name. */
static bool template_of(const char *claim, const char *pod, char out[NAME_BYTES])
{
    size_t length = strlen(claim), end = strlen(pod);

    if (length <= end || length >= NAME_BYTES || strcmp(claim + length - end, pod) != 0)
        return false;
    memcpy(out, claim, length - end);
    out[length - end] = '\0';
    return true;
}

bool kube_older_volumes(struct kube_client *client, const char *own_claim, const char *own_pod,
                        const struct stateful_set_facts *set, struct deadline deadline, struct older_volumes *out,
                        struct usher_error *err)
{
    struct older_volumes older = {0};
    int64_t own_ordinal = stateful_set_ordinal(set->name, own_pod);
    char template[NAME_BYTES], name[3 * NAME_BYTES];
    struct claim ours, other;

    if (own_claim[0] == '\0' || !template_of(own_claim, own_pod, template)) {
        *out = older;
        return true;
    }
    read_claim(client, own_claim, deadline, &ours, err);
    if (ours.is_forbidden)
        *out = older;
    if (ours.answer != API_FOUND)
        return ours.is_forbidden;
    for (int64_t ordinal = set->start; ordinal < set->start + set->replicas && older.count < MEMBERS_MAX; ordinal++) {
        if (ordinal == own_ordinal)
            continue;
        snprintf(name, sizeof name, "%s%s-%lld", template, set->name, (long long)ordinal);
        read_claim(client, name, deadline, &other, err);
        if (other.answer == API_UNKNOWN)
            return false;
        if (other.is_bound && other.created_s < ours.created_s)
            older.ordinals[older.count++] = ordinal;
    }
    *out = older;
    return true;
}

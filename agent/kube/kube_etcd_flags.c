#include <string.h>

#include "usher/kube/kube_objects.h"

static const char launcher[] = "etcd-usher-exec";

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

    json_array_foreach(json_object_get(container, "env"), i, entry)
    {
        const char *name = json_string_value(json_object_get(entry, "name")),
                   *value = json_string_value(json_object_get(entry, "value"));
        if (name == NULL || strncmp(name, "ETCD_", 5) != 0)
            continue;
        if (value != NULL && (size_t)snprintf(variable, sizeof variable, "%s=%s", name, value) < sizeof variable)
            etcd_flags_parse_variable(out, variable);
        else
            is_whole = false;
    }
    return is_whole;
}

static void parse_args(const json_t *args, struct etcd_flags *out)
{
    for (size_t i = 0; i < json_array_size(args); i++)
        etcd_flags_parse_argument(out, arg_at(args, i), i + 1 < json_array_size(args) ? arg_at(args, i + 1) : NULL);
}

void kube_etcd_flags_from_json(const json_t *pod, struct etcd_flags *out)
{
    json_t *container, *args;
    size_t i;

    json_array_foreach(json_object_get(json_object_get(pod, "spec"), "containers"), i, container)
    {
        args = json_array();
        if (json_array_extend(args, json_object_get(container, "command")) == 0 &&
            strstr(arg_at(args, 0), launcher) != NULL) {
            (void)json_array_extend(args, json_object_get(container, "args"));
            out->has_launcher = true;
            out->is_whole = parse_variables(container, out) && is_etcd_itself(args);
            parse_args(args, out);
        }
        json_decref(args);
    }
}

void kube_read_etcd_flags(struct kube_client *client, const char *pod_name, struct deadline deadline,
                          struct etcd_flags *out)
{
    struct usher_error err = {0};
    char path[HTTP_URL_BYTES];
    struct kube_reply reply;

    if (!kube_path(path, "/api/v1", client->namespace, "pods", pod_name, &err) ||
        !kube_call(client, "GET", path, NULL, deadline, &reply, &err))
        return;
    kube_etcd_flags_from_json(reply.body, out);
    json_decref(reply.body);
}

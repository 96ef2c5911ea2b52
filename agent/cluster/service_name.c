#include "usher/cluster/service_name.h"

#include <string.h>

#include "usher/cluster/stateful_set.h"

/* Returns the first label of *name, and removes it and its dot. */
static struct url_span take_label(struct url_span *name)
{
    const char *dot = memchr(name->start, '.', name->length);
    struct url_span label = {name->start, dot != NULL ? (size_t)(dot - name->start) : name->length};
    size_t taken = dot != NULL ? label.length + 1 : label.length;

    *name = (struct url_span){name->start + taken, name->length - taken};
    return label;
}

static bool labels_equal(struct url_span a, struct url_span b)
{
    return a.length > 0 && a.length == b.length && memcmp(a.start, b.start, a.length) == 0;
}

struct service_name service_name_split(struct url_span name)
{
    const struct url_span absent = {name.start, 0};
    struct url_span service = take_label(&name);
    struct url_span pod_namespace = take_label(&name);
    struct url_span zone = take_label(&name);

    if (zone.length > 0 && !url_span_is(zone, "svc"))
        return (struct service_name){absent, absent, absent};
    return (struct service_name){service, pod_namespace, name};
}

struct service_name service_name_of_pod_url(const char *url)
{
    struct url_span host = url_split(url).host;

    (void)take_label(&host);
    return service_name_split(host);
}

bool service_name_equals(struct service_name a, struct service_name b)
{
    return labels_equal(a.service, b.service) && labels_equal(a.pod_namespace, b.pod_namespace);
}

bool service_name_namespace_differs(struct service_name a, struct service_name b)
{
    return a.pod_namespace.length > 0 && b.pod_namespace.length > 0 && !labels_equal(a.pod_namespace, b.pod_namespace);
}

/* The chart's name for it, which peer URLs for other sites do not contain. */
static bool is_named_after_set(struct url_span service, const char *pod_name)
{
    const struct stateful_set_facts set = stateful_set_named(pod_name);
    size_t length = strlen(set.name);

    return service.length > length && memcmp(service.start, set.name, length) == 0 &&
           url_span_is((struct url_span){service.start + length, service.length - length}, "-headless");
}

bool service_name_is_ours(const struct join_settings *settings, const char *pod_namespace, const char *entry,
                          bool is_only_entry)
{
    static const char prefix[] = "dns:";
    struct service_name name;

    if (pod_namespace[0] == '\0' || strncmp(entry, prefix, strlen(prefix)) != 0)
        return false;
    name = service_name_split(url_split(entry + strlen(prefix)).host);
    if (name.service.length == 0 || (name.pod_namespace.length > 0 && !url_span_is(name.pod_namespace, pod_namespace)))
        return false;
    /* Pods that may bootstrap a cluster must be able to find each other. */
    if (is_only_entry && settings->bootstrap != BOOTSTRAP_NEVER)
        return true;
    return labels_equal(name.service, service_name_of_pod_url(settings->peer_urls.url[0]).service) ||
           is_named_after_set(name.service, settings->slot_name);
}

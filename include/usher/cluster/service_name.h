/* The DNS names of Kubernetes Services: SERVICE[.NAMESPACE[.svc[.CLUSTER_DOMAIN]]]. Nothing is resolved. */
#pragma once

#include "usher/cluster/join_facts.h"
#include "usher/net/url.h"

/* The spans point into the name. An absent part is empty, and all are if the name has another form. */
struct service_name {
    struct url_span service, pod_namespace, cluster_domain;
};

struct service_name service_name_split(struct url_span name);
/* The same for what follows the first label of a URL's host, as in http://etcd-0.etcd.prod.svc:2380. */
struct service_name service_name_of_pod_url(const char *url);

/* True if this entry of --endpoints is the headless Service of our own StatefulSet. Such an entry finds our pods, and
 * is no request to join whichever cluster responds there. `is_only_entry`: no other endpoint is configured. */
bool service_name_is_ours(const struct join_settings *settings, const char *pod_namespace, const char *entry,
                          bool is_only_entry);
/* True if both names have a namespace, and name the same Service in it. */
bool service_name_equals(struct service_name a, struct service_name b);
/* True if both names have a namespace, and it is not the same. */
bool service_name_namespace_differs(struct service_name a, struct service_name b);

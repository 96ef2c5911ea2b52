/* Finds a Kubernetes cluster's DNS domain, such as cluster.local. It is returned without a trailing dot. The functions
 * return false, and leave `out` untouched, if there is none. */
#pragma once

#include "usher/net/url.h"

/* Takes a URL or dns:NAME:PORT whose host ends in .svc.DOMAIN. The domain of multi-cluster Services does not count. */
bool cluster_domain_of_url(const char *url, char out[URL_BYTES]);
/* Takes the text of a pod's resolv.conf, in which the kubelet lists svc.DOMAIN as a search domain. */
bool cluster_domain_of_resolver(const char *resolv_conf, char out[URL_BYTES]);

/* Whether etcd connects to a peer URL through an HTTP proxy. It follows the proxy variables of its environment as Go's
 * net/http does, and takes a proxy's 403 for its own removal from the cluster. Pure; also in the launcher. */
#pragma once

#include <stdbool.h>

enum { PROXY_NAME_BYTES = 12, NO_PROXY_BYTES = 4096, PROXY_TEXT_BYTES = 2 * PROXY_NAME_BYTES + NO_PROXY_BYTES };

/* Has only the names of the variables that set a proxy, because their values may contain a password. Zeroed = no proxy
 * is known. */
struct proxy_variables {
    char http[PROXY_NAME_BYTES];  /* HTTP_PROXY or http_proxy; "" = neither is set */
    char https[PROXY_NAME_BYTES]; /* HTTPS_PROXY or https_proxy */
    char no_proxy[NO_PROXY_BYTES];
};

/* Reads a NULL-terminated array of NAME=VALUE. If NO_PROXY does not fit, no proxy is known. */
void proxy_read_environment(char *const *environment, struct proxy_variables *out);

/* Returns the name of the variable that applies to the URL, or NULL if etcd connects directly. It is a constant. */
const char *proxy_variable_for(const struct proxy_variables *variables, const char *url);

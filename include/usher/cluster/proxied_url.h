/* A peer URL to which a member's etcd connects through an HTTP proxy (net/proxy.h). */
#pragma once

#include "usher/cluster/member_list.h"
#include "usher/net/proxy.h"

struct proxied_url {                 /* zeroed = none is known */
    char variable[PROXY_NAME_BYTES]; /* the name of the variable that applies */
    char url[URL_BYTES];
    struct member_id by; /* the member that has the variable; 0 = ours */
};

/* Finds the first of `urls` to which a variable applies. Returns false, and leaves `out` untouched, if there is none.
 */
bool proxied_url_find(const struct proxy_variables *variables, const struct url_list *urls, struct proxied_url *out);

#include "usher/cluster/proxied_url.h"

#include <string.h>

bool proxied_url_find(const struct proxy_variables *variables, const struct url_list *urls, struct proxied_url *out)
{
    for (size_t i = 0; i < urls->count; i++) {
        const char *name = proxy_variable_for(variables, urls->url[i]);
        if (name == NULL)
            continue;
        *out = (struct proxied_url){0};
        memcpy(out->variable, name, strlen(name) + 1);
        memcpy(out->url, urls->url[i], sizeof out->url);
        return true;
    }
    return false;
}

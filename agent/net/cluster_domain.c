#include "usher/net/cluster_domain.h"

#include <string.h>

/* Copies the name that follows the first `marker` in `text`. */
static bool copy_domain_after(struct url_span text, const char *marker, char out[URL_BYTES])
{
    const char *found = strstr(text.start, marker);
    struct url_span domain;

    if (found == NULL || found >= text.start + text.length)
        return false;
    domain.start = found + strlen(marker);
    domain.length = strcspn(domain.start, ":/ \t\r\n");
    if (domain.length > 0 && domain.start[domain.length - 1] == '.')
        domain.length--;
    if (domain.length == 0 || domain.length >= URL_BYTES || url_span_is(domain, "clusterset.local"))
        return false;
    return url_span_copy(domain, out, URL_BYTES);
}

bool cluster_domain_of_url(const char *url, char out[URL_BYTES])
{
    return copy_domain_after(url_split(url).host, ".svc.", out);
}

bool cluster_domain_of_resolver(const char *resolv_conf, char out[URL_BYTES])
{
    for (const char *line = resolv_conf; *line != '\0'; line += strspn(line, "\n")) {
        size_t length = strcspn(line, "\n");

        if (strncmp(line, "search ", strlen("search ")) == 0)
            return copy_domain_after((struct url_span){line, length}, " svc.", out);
        line += length;
    }
    return false;
}

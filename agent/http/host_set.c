#include "host_set.h"

#include "usher/core/fnv1a.h"
#include "usher/core/net/url.h"

uint64_t host_fingerprint(const char *url)
{
    const char *end = url_split(url).path;

    return fnv1a(FNV1A_INITIAL, url, (size_t)(end - url));
}

static size_t find(const struct host_set *set, uint64_t host)
{
    size_t at = 0;

    while (at < set->count && set->hosts[at] != host)
        at++;
    return at;
}

bool host_set_has(const struct host_set *set, const char *url) { return find(set, host_fingerprint(url)) < set->count; }

void host_set_add(struct host_set *set, const char *url)
{
    uint64_t host = host_fingerprint(url);

    if (set->count < HOSTS_MAX && find(set, host) == set->count)
        set->hosts[set->count++] = host;
}

void host_set_drop(struct host_set *set, const char *url)
{
    size_t at = find(set, host_fingerprint(url));

    if (at < set->count)
        set->hosts[at] = set->hosts[--set->count];
}

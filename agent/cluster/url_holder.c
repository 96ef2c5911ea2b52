#include "usher/cluster/url_holder.h"

#include <string.h>

static bool is_same_port(const char *a, const char *b) { return url_port(a) != 0 && url_port(a) == url_port(b); }

/* Tests the literal URL, not its addresses: a machine's own name may resolve to 127.0.1.1 on that machine only. */
static bool is_local(const char *url)
{
    static const char *const hosts[] = {"://localhost:", "://127.", "://[::1]:", "://0.0.0.0:", "://[::]:"};

    for (size_t i = 0; i < sizeof hosts / sizeof hosts[0]; i++)
        if (strstr(url, hosts[i]) != NULL)
            return true;
    return false;
}

static bool is_elsewhere(const struct resolved_url *resolved)
{
    for (size_t i = 0; i < resolved->count; i++)
        if (strncmp(resolved->address[i], "127.", 4) == 0 || strncmp(resolved->address[i], "[::1]", 5) == 0)
            return false;
    return resolved->count > 0;
}

static const char *common_address(const struct resolved_url *a, const struct resolved_url *b)
{
    for (size_t i = 0; i < a->count; i++)
        for (size_t k = 0; k < b->count; k++)
            if (strcmp(a->address[i], b->address[k]) == 0)
                return a->address[i];
    return NULL;
}

static bool is_localhost(const char *address)
{
    return strncmp(address, "127.0.0.1:", 10) == 0 || strncmp(address, "[::1]:", 6) == 0;
}

bool resolved_urls_overlap(const struct resolved_url *a, size_t a_count, const struct resolved_url *b, size_t b_count)
{
    for (size_t i = 0; i < a_count; i++)
        for (size_t k = 0; k < b_count; k++) {
            const char *address = common_address(&a[i], &b[k]);
            if (address != NULL && !is_localhost(address))
                return true;
        }
    return false;
}

struct members_here url_find_here(const struct url_list *urls, const struct member_list *list,
                                  const struct resolved_url *resolved)
{
    const struct resolved_url *theirs = resolved + urls->count;
    struct members_here here = {0};

    for (size_t i = 0; i < list->count; theirs += list->members[i++].peer_urls.count)
        if (resolved_urls_overlap(resolved, urls->count, theirs, list->members[i].peer_urls.count))
            here.ids[here.count++] = list->members[i].id;
    return here;
}

/* Returns the address through which our URL reaches that member: "" for localhost, NULL if it does not. */
static const char *address_reaching(const char *url, const struct resolved_url *ours, const struct member *member,
                                    const struct resolved_url *theirs)
{
    for (size_t i = 0; i < member->peer_urls.count; i++) {
        const char *address = common_address(ours, &theirs[i]);
        if (address != NULL)
            return address;
        if (is_local(url) && is_elsewhere(&theirs[i]) && is_same_port(url, member->peer_urls.url[i]))
            return "";
    }
    return NULL;
}

static struct url_holder holder_of(const char *url, const struct resolved_url *ours, const struct member_list *list,
                                   const struct resolved_url *theirs, struct member_id except)
{
    struct url_holder holder = {0};

    for (size_t i = 0; i < list->count; theirs += list->members[i++].peer_urls.count) {
        const char *address = member_id_equals(list->members[i].id, except)
                                  ? NULL
                                  : address_reaching(url, ours, &list->members[i], theirs);
        if (address == NULL)
            continue;
        holder.is_held = true;
        holder.member = list->members[i].id;
        memcpy(holder.url, url, strlen(url) + 1);
        memcpy(holder.address, address, strlen(address) + 1);
        break;
    }
    return holder;
}

struct url_holder url_holder_find(const struct url_list *urls, const struct member_list *list,
                                  const struct resolved_url *resolved, struct member_id except)
{
    struct url_holder holder = {0};

    for (size_t i = 0; !holder.is_held && i < urls->count; i++)
        holder = holder_of(urls->url[i], &resolved[i], list, resolved + urls->count, except);
    return holder;
}

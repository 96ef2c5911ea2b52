#include "usher/etcd/peer_port.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client_parts.h"
#include "usher/etcd/reach.h"
#include "usher/etcd/resolve.h"

/* Normalizes IPv4-mapped addresses: "::ffff:10.0.0.1" becomes 10.0.0.1. */
static void add_address(struct resolved_url *place, const char *host, int port)
{
    char *out;
    bool is_mapped = strncmp(host, "::ffff:", 7) == 0 && strchr(host, '.') != NULL;
    int length;

    if (place->count == RESOLVED_ADDRESSES_MAX)
        return;
    out = place->address[place->count];
    length = snprintf(out, RESOLVED_ADDRESS_BYTES, strchr(host, ':') != NULL && !is_mapped ? "[%s]:%d" : "%s:%d",
                      is_mapped ? host + 7 : host, port);
    if (length > 0 && length < RESOLVED_ADDRESS_BYTES)
        place->count++;
}

/* The resolver also accepts IP addresses, and returns them in a canonical form that can be compared. */
static struct resolve_job *start_lookup(const char *url)
{
    struct url_parts parts = url_split(url);
    char text[URL_BYTES];
    int length;

    if (parts.scheme.length == 0 || parts.port <= 0)
        return NULL;
    length = snprintf(text, sizeof text, "dns:%.*s:%d", (int)parts.host.length, parts.host.start, parts.port);
    return length > 0 && (size_t)length < sizeof text ? resolve_start(text, false) : NULL;
}

static void add_addresses(const struct resolved *resolved, struct resolved_url *place)
{
    for (size_t i = 0; i < resolved->count; i++) {
        struct url_parts url = url_split(resolved->urls[i]);
        char host[NI_MAXHOST];
        url_span_copy(url.host, host, sizeof host);
        add_address(place, host, url.port);
    }
}

void etcd_resolve_urls(const char *const *urls, size_t count, struct deadline deadline, struct resolved_url *out_places)
{
    struct resolve_job *jobs[REACH_URLS_MAX] = {NULL};

    memset(out_places, 0, count * sizeof *out_places);
    if (count > REACH_URLS_MAX)
        count = REACH_URLS_MAX;
    for (size_t i = 0; i < count; i++)
        jobs[i] = start_lookup(urls[i]);
    for (size_t i = 0; i < count; i++) {
        struct resolved resolved;
        if (jobs[i] != NULL && resolve_finish(jobs[i], deadline, &resolved, NULL) == RESOLVE_FOUND)
            add_addresses(&resolved, &out_places[i]);
    }
}

struct search {
    const struct member_list *list;
    bool is_known;
};

/* Here etcd writes IDs as 64-bit JSON numbers. The parser keeps the top 53 bits, which is enough to match them. */
static void on_members_reply(void *self, size_t index, const struct http_reply *reply)
{
    struct search *search = self;
    json_t *members = etcd_reply_json(reply, JSON_DECODE_INT_AS_REAL), *member;
    size_t i;

    (void)index;
    json_array_foreach(members, i, member)
    {
        double id = json_real_value(json_object_get(member, "id"));
        for (size_t k = 0; id > 0 && k < search->list->count; k++)
            search->is_known |= id == (double)search->list->members[k].id.value;
    }
    json_decref(members);
}

bool etcd_knows_members(struct etcd_client *client, const char *peer_url, const struct member_list *list,
                        struct deadline deadline)
{
    struct search search = {.list = list};
    const struct etcd_request request = {.path = "/members", .is_anonymous = true};

    etcd_send_all(client, &peer_url, 1, &request, deadline, on_members_reply, &search);
    return search.is_known;
}

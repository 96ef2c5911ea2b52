#include "usher/join/observe.h"

enum { QUERIES_MAX = 2 * MEMBERS_MAX };

struct queries {
    const char *addresses[QUERIES_MAX];
    size_t members[QUERIES_MAX], count; /* members[i]: the list index of the member at addresses[i] */
};

static void add(struct queries *queries, size_t member, const char *address)
{
    if (queries->count >= QUERIES_MAX)
        return;
    queries->addresses[queries->count] = address;
    queries->members[queries->count++] = member;
}

/* Picks the address at which each member responded to the poll, which may not be one of its URLs; then every member's
 * first URL, then the second, and so on. */
static void choose(const struct cluster_view *view, const bool wanted[MEMBERS_MAX], struct queries *out)
{
    const struct member_list *list = &view->list;
    const struct endpoint_view *seen[MEMBERS_MAX] = {NULL};

    for (size_t i = 0; i < list->count; i++) {
        seen[i] = wanted[i] ? cluster_view_find_endpoint(view, view->cluster, list->members[i].id) : NULL;
        if (seen[i] != NULL)
            add(out, i, seen[i]->address);
    }
    for (size_t url = 0; url < MEMBER_URLS_MAX; url++)
        for (size_t i = 0; i < list->count; i++) {
            const struct url_list *urls = &list->members[i].client_urls;
            if (wanted[i] && url < urls->count && (seen[i] == NULL || !url_equals(seen[i]->address, urls->url[url])))
                add(out, i, urls->url[url]);
        }
}

void ask_members(const struct world *world, const struct cluster_view *view, const bool wanted[MEMBERS_MAX],
                 struct deadline deadline, struct member_answers *out)
{
    struct queries queries = {.count = 0};
    struct etcd_status answers[QUERIES_MAX];
    bool has_answered[QUERIES_MAX] = {false};

    for (size_t i = 0; i < MEMBERS_MAX; i++)
        out->address[i] = NULL;
    choose(view, wanted, &queries);
    if (queries.count > 0)
        world->etcd.read_statuses(world->self, queries.addresses, queries.count, deadline, answers, has_answered);
    for (size_t k = 0; k < queries.count; k++) {
        size_t i = queries.members[k];
        if (!has_answered[k] || out->address[i] != NULL ||
            !member_id_equals(answers[k].member, view->list.members[i].id))
            continue;
        out->status[i] = answers[k];
        out->address[i] = queries.addresses[k];
    }
}

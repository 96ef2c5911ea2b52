#include "usher/cluster/other_cluster.h"

#include <string.h>

struct former_clusters former_clusters_of(const struct set_record *record)
{
    struct former_clusters former = {.is_known = record->state == RECORD_CLUSTER};

    for (size_t i = 0; former.is_known && i < record->forgotten_count; i++)
        former.ids[former.count++] = record->forgotten[i];
    return former;
}

static bool contains(const struct former_clusters *former, struct cluster_id cluster)
{
    for (size_t i = 0; i < former->count; i++)
        if (cluster_id_equals(former->ids[i], cluster))
            return true;
    return false;
}

/* Two sites that were each rescued without the other have given up the same cluster. */
static bool share_an_ancestor(const struct other_cluster_facts *facts)
{
    for (size_t i = 0; i < facts->their_former.count; i++)
        if (contains(&facts->our_former, facts->their_former.ids[i]))
            return true;
    return false;
}

static bool has_ip_host(const char *url)
{
    struct url_parts parts = url_split(url);
    return parts.scheme.length > 0 && parts.has_port && !url_host_is_name(&parts);
}

/* The same name and peer URL identify a member, except for a pod IP: any namespace can have an etcd-0. There the other
 * agent's set record decides, if it is known. */
static bool replaces_our_member(const struct other_cluster_facts *facts)
{
    const struct member *ours = facts->our_entry, *theirs = facts->their_entry;

    if (ours == NULL || theirs == NULL || strcmp(ours->name, theirs->name) != 0 ||
        !url_list_overlaps(&ours->peer_urls, &theirs->peer_urls))
        return false;
    return !(facts->ips_are_reused && has_ip_host(ours->peer_urls.url[0]) && facts->their_former.is_known);
}

bool other_cluster_is_related(const struct other_cluster_facts *facts)
{
    if (!cluster_id_differs(facts->ours, facts->theirs))
        return false;
    return facts->was_related || facts->is_fixed_endpoint || contains(&facts->our_former, facts->theirs) ||
           contains(&facts->their_former, facts->ours) || share_an_ancestor(facts) || replaces_our_member(facts);
}

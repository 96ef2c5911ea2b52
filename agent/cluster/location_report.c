#include "usher/cluster/location_report.h"

#include <string.h>

#include "usher/cluster/fnv1a.h"

uint64_t location_server_id(const char *snapshot_to, const char *endpoint)
{
    bool is_bucket = snapshot_to[0] == 's' || snapshot_to[0] == 'S';

    return fnv1a(FNV1A_INITIAL, endpoint, is_bucket ? strlen(endpoint) : 0) | 1;
}

bool cluster_origin_merge(struct cluster_origin *known, const struct cluster_origin *added)
{
    bool adds_replaced = !cluster_id_is_known(known->replaced) && cluster_id_is_known(added->replaced);
    bool adds_source = !cluster_id_is_known(known->source) && cluster_id_is_known(added->source);

    if (adds_replaced)
        known->replaced = added->replaced;
    if (adds_source) {
        known->source = added->source;
        known->restored_at_s = added->restored_at_s;
    }
    return adds_replaced || adds_source;
}

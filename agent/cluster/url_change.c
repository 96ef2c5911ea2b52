#include "usher/cluster/url_change.h"

#include <string.h>

#include "usher/cluster/fnv1a.h"

uint64_t url_change_id(struct member_id member, const struct url_list *wanted)
{
    uint64_t id = fnv1a_mix(FNV1A_INITIAL, member.value);

    for (size_t i = 0; i < wanted->count; i++)
        id = fnv1a(id, wanted->url[i], strlen(wanted->url[i]) + 1);
    return id | 1;
}

bool url_change_has_reached(const struct url_change *change, uint64_t id)
{
    for (size_t i = 0; i < change->reached_count; i++)
        if (change->reached[i] == id)
            return true;
    return false;
}

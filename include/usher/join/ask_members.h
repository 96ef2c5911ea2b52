/* Queries members for their own status. Of a member's client URLs (an internal and an external one, say), some may be
 * unreachable or lead to another member. So all are queried in parallel, and only a response with its ID counts. */
#pragma once

#include "usher/io/world.h"

/* Indexed like the view's member list. The addresses are borrowed from the view. */
struct member_answers {
    const char *address[MEMBERS_MAX]; /* where the member responded with its own ID; NULL = nowhere */
    struct etcd_status status[MEMBERS_MAX];
};

void ask_members(const struct world *world, const struct cluster_view *view, const bool wanted[MEMBERS_MAX],
                 struct deadline deadline, struct member_answers *out);

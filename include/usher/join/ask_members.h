/* Queries members for their own status. A member may have several client URLs, such as an internal and an external one,
 * and some may be unreachable or lead to another member. So all are queried in parallel, and a response counts only if
 * it has the member's ID. */
#pragma once

#include "usher/io/world.h"

/* Indexed like the view's member list. The addresses are borrowed from the view. */
struct member_answers {
    const char *address[MEMBERS_MAX]; /* where the member responded with its own ID; NULL = nowhere */
    struct etcd_status status[MEMBERS_MAX];
};

void ask_members(const struct world *world, const struct cluster_view *view, const bool wanted[MEMBERS_MAX],
                 struct deadline deadline, struct member_answers *out);

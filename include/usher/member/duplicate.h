/* Tells two etcds with the same cluster ID and member ID from one etcd at two addresses. etcd derives both IDs from its
 * initial peer URLs and token, so all machines that started with its defaults share them. So do cloned volumes. */
#pragma once

#include "usher/io/world.h"

/* TRI_YES: both addresses respond as the same member, and report different names or URLs for it. TRI_NO: they respond
 * as different members, or show no difference. TRI_UNKNOWN: a request failed, or the member changed meanwhile. */
enum tri duplicate_member_check(const struct world *world, const char *address, const char *other_address,
                                struct deadline deadline);

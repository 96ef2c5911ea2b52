/* Makes the removal of a member survive a crash of the remaining ones.
 *
 * etcd writes its commit index to disk only together with the next Raft entry. If etcd 3.4 to 3.6 crashes before that,
 * it starts with the old voters, and may wait forever for the vote of the removed one. */
#pragma once

#include "usher/io/world.h"

/* Writes one Raft entry through the voter at `address`, which changes no data. Takes at most a second. Logs a failure,
 * and returns false. The caller need not retry, because the sidecar of each remaining voter does. */
bool removal_persist(const struct world *world, const char *address);

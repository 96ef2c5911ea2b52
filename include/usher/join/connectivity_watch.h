/* Reads the peer metrics that show whether a member is dead (core/sidecar/peer_connectivity.h evaluates them). */
#pragma once

#include "usher/core/sidecar/peer_connectivity.h"
#include "usher/io/world.h"

/* Reads the peer metrics of the view's voters, except `target`, once and in parallel, and returns the verdict so far.
 * Without a member list or memory, returns UNKNOWN and leaves the watch unchanged. */
enum peer_connectivity connectivity_watch_read(struct connectivity_watch *watch, const struct world *world,
                                               const struct cluster_view *view, struct member_id target,
                                               struct deadline deadline);

/* Confirms that no endpoint is reachable. Bootstrapping depends on this, and a missing response does not prove that no
 * cluster exists. */
#ifndef USHER_ETCD_CONFIRM_UNREACHABLE_H
#define USHER_ETCD_CONFIRM_UNREACHABLE_H

#include "usher/core/cluster/cluster_view.h"
#include "usher/util/deadline.h"

/* Classifies a view that has no member list. If all endpoints appear unreachable, failed DNS lookups and refused
 * connections are checked again. An endpoint whose failure is not confirmed becomes UNKNOWN, and its `problem` is
 * set. */
enum live_cluster confirm_unreachable(struct cluster_view *view, struct deadline deadline);

#endif

/* Nobody answered: is that so? Who founds a cluster rests on it, and silence is not absence. */
#ifndef USHER_ETCD_CONFIRM_UNREACHABLE_H
#define USHER_ETCD_CONFIRM_UNREACHABLE_H

#include "usher/core/cluster/cluster_view.h"
#include "usher/util/deadline.h"

/* Of a view without a list. Where all endpoints seem to be unreachable, names that were not found and connections that
 * were refused are looked into once more; what does not stand becomes UNKNOWN, with its problem. */
enum live_cluster doubt_absence(struct cluster_view *view, struct deadline deadline);

#endif

/* Reads the PersistentVolumeClaims of the StatefulSet's other pods, such as "data-etcd-1" beside "data-etcd-0". */
#ifndef USHER_KUBE_KUBE_CLAIMS_H
#define USHER_KUBE_KUBE_CLAIMS_H

#include "usher/core/cluster/api_facts.h"
#include "usher/kube/kube_client.h"

/* Finds the pods of `set` whose volume is older than this pod's. A new StatefulSet has none: the controller creates the
 * first pod's claim first, and only the first pod bootstraps. Unbound claims do not count. `own_claim` is
 * pod_facts.data_claim.
 *
 * Returns true with an empty result if this pod has no claim, or an older Role forbids reading claims. Returns false,
 * with `out` untouched, if the API gives no usable response. */
USHER_MUST_CHECK bool kube_older_volumes(struct kube_client *client, const char *own_claim, const char *own_pod,
                                         const struct stateful_set_facts *set, struct deadline deadline,
                                         struct older_volumes *out, struct usher_error *err);

#endif

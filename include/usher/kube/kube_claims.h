/* The volumes of our StatefulSet's other pods, by their PersistentVolumeClaims: "data-etcd-1" beside our "data-etcd-0".
 */
#ifndef USHER_KUBE_KUBE_CLAIMS_H
#define USHER_KUBE_KUBE_CLAIMS_H

#include "usher/core/cluster/api_facts.h"
#include "usher/kube/kube_client.h"

/* Which pods that `set` wants have a volume that is older than ours? In a new set nobody: the controller makes the
 * first pod's claim first, and only the first pod founds. A claim that never got a volume does not count. True with
 * none where we have no claim ourselves, or a Role of before does not let us read them. False: the API does not say
 * now; `out` is untouched. `own_claim` is pod_facts.data_claim. */
USHER_MUST_CHECK bool kube_elder_volumes(struct kube_client *client, const char *own_claim, const char *own_pod,
                                         const struct stateful_set_facts *set, struct deadline deadline,
                                         struct elder_volumes *out, struct usher_error *err);

#endif

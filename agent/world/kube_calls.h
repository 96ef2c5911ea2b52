/* The calls of struct world that go to the Kubernetes API. `self` is struct real_world. */
#ifndef AGENT_WORLD_KUBE_CALLS_H
#define AGENT_WORLD_KUBE_CALLS_H

#include "usher/world/real_world.h"

/* Sets the API functions, and the set record's store if that is a ConfigMap. Without an API they stay NULL, which is an
 * error only if the record needs one. */
USHER_MUST_CHECK bool world_init_kube(struct real_world *real, const struct settings *settings,
                                      struct usher_error *err);
void world_own_flags(void *self, struct deadline deadline, struct etcd_flags *out);

#endif

/* The calls of struct world that go to the Kubernetes API. `self` is struct real_world. */
#ifndef AGENT_WORLD_KUBE_CALLS_H
#define AGENT_WORLD_KUBE_CALLS_H

#include "usher/world/real_world.h"

/* Fills what goes to the API, and the set record's store where that lives there. All stay NULL where there is no API;
 * false only when the record needs one. */
USHER_MUST_CHECK bool world_init_kube(struct real_world *real, const struct settings *settings,
                                      struct usher_error *err);
void world_own_flags(void *self, struct deadline deadline, struct etcd_flags *out);

#endif

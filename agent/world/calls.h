/* The implementations of the I/O interfaces. In all of them, `self` is struct real_world. */
#pragma once

#include "usher/world/real_world.h"

extern const struct etcd_api etcd_calls;
extern const struct maintenance_api maintenance_calls;
extern const struct network_api network_calls;
extern const struct agents_api agents_calls;
extern const struct kube_api kube_calls;
extern const struct host_api host_calls;

static inline struct etcd_client *client_of(void *self) { return &((struct real_world *)self)->client; }

/* Sets `has_kubernetes`, and the set record's store if that is a ConfigMap. A missing API is an error only if the
 * record needs one. */
USHER_MUST_CHECK bool world_init_kube(struct real_world *real, const struct settings *settings,
                                      struct usher_error *err);

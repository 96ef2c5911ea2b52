/* The calls of struct world that go to the Kubernetes API. `self` is struct real_world. */
#ifndef AGENT_WORLD_KUBE_CALLS_H
#define AGENT_WORLD_KUBE_CALLS_H

#include "usher/world/real_world.h"

/* Sets `has_kubernetes`, and the set record's store if that is a ConfigMap. A missing API is an error only if the
 * record needs one. */
USHER_MUST_CHECK bool world_init_kube(struct real_world *real, const struct settings *settings,
                                      struct usher_error *err);
void world_read_pod(void *self, const char *name, struct deadline deadline, struct pod_facts *out,
                    struct usher_error *err);
void world_read_set(void *self, const char *name, struct deadline deadline, struct stateful_set_facts *out,
                    struct usher_error *err);
bool world_find_older_volumes(void *self, const struct stateful_set_facts *set, struct deadline deadline,
                              struct older_volumes *out);
void world_record_event(void *self, bool is_warning, const char *reason, const char *message);
void world_set_api_interruptible(void *self, bool is_interruptible);
void world_own_flags(void *self, struct deadline deadline, struct etcd_flags *out);

#endif

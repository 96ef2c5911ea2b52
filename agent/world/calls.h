/* The implementations of the I/O interfaces. `self` is struct real_world, which starts with the etcd client, so the
 * functions of etcd/ take it too. */
#pragma once

#include "usher/io/world.h"
#include "usher/settings/settings.h"
#include "usher/world/real_world.h"

_Static_assert(offsetof(struct real_world, client) == 0, "`self` must also point to the etcd client");

extern const struct etcd_api etcd_calls;
extern const struct maintenance_api maintenance_calls;
extern const struct network_api network_calls;
extern const struct agents_api agents_calls;
extern const struct kube_api kube_calls;
extern const struct host_api host_calls;
extern const struct job_api job_calls;

/* Sets `has_kubernetes`. The API is optional, unless the set record is a ConfigMap; then this sets its store too. */
USHER_MUST_CHECK bool world_init_kube(struct real_world *real, const struct settings *settings,
                                      struct usher_error *err);

/* Terminates all jobs, and waits for them: for 10 s at most, because one may be blocked in the kernel. */
void world_free_jobs(struct real_world *real);

/* The I/O interfaces of the agent, apart from the set record (record_store.h). The same code runs against real
 * etcd (agent/world), a simulated cluster (tests/sim) and scripted responses (tests/unit/fake_world.c).
 *
 * No function is NULL. Every call has a deadline, and leaves its outputs untouched on failure. Not thread-safe. */
#pragma once

#include "usher/io/agents_api.h"
#include "usher/io/clock_api.h"
#include "usher/io/etcd_api.h"
#include "usher/io/host_api.h"
#include "usher/io/job_api.h"
#include "usher/io/kube_api.h"
#include "usher/io/maintenance_api.h"
#include "usher/io/network_api.h"
#include "usher/volume/data_dir.h"
#include "usher/volume/state_file.h"

struct destructive_api;

struct world {
    void *self;          /* the first argument of every function */
    bool has_kubernetes; /* false outside Kubernetes, and in a pod without a service account token */
    struct etcd_api etcd;
    const struct destructive_api *destructive; /* opaque without usher/destructive/destructive.h */
    struct maintenance_api maintenance;
    struct network_api network;
    struct agents_api agents;
    struct kube_api kube;
    struct host_api host;
    struct job_api jobs;
    struct clock_api clock;
};

static inline int64_t world_now_ms(const struct world *world) { return world->clock.now_ms(world->self); }

/* Default I/O functions for the simulator and the unit tests, which replace those that they need. */
#pragma once

#include "usher/io/world.h"

/* Returns a world without Kubernetes, in which every read and write has an unknown result. There are two exceptions,
 * because an unknown result would block a bootstrap: other agents are absent, and no volume is older than ours. The
 * caller must set `clock`. */
struct world stub_world(void *self);

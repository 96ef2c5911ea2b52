/* Snapshots of a cluster as a sidecar publishes them, for whatever shows them to people. Each is the caller's, to be
 * changed and freed. */
#pragma once

#include "usher/serve/published_status.h"

enum { SCENE_NOW_MS = 100 * 1000, SCENE_OURS = 0xa0 }; /* the time of all scenes; the ID of the first member */

struct published_status *scene_nothing(void); /* a sidecar that has seen nothing yet */
struct published_status *scene_well(void);    /* etcd-0, ours, leads etcd-1 and etcd-2 */
/* One more voter, 1 entry behind the one before; ID: a0, 10000000000000a0, 20000000000000a0 ... */
struct published_member *scene_add(struct published_status *snapshot, const char *name, enum tri is_healthy);
/* All that are healthy reach each other; what does not answer is reached by nobody. */
void scene_connect(struct published_status *snapshot);

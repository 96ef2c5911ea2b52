/* Cluster statuses as a sidecar publishes them, for the tests of output formats. The caller may modify each result, and
 * must free it. */
#pragma once

#include "usher/status/published_status.h"

enum {
    SCENE_NOW_MS = 100 * 1000,
    SCENE_OURS = 0xa0
}; /* the current time in all fixtures; the ID of the first member */

struct published_status *scene_nothing(void); /* a sidecar that has not polled yet */
struct published_status *scene_well(void);    /* the local etcd-0 leads etcd-1 and etcd-2 */
/* Adds a voter that is one entry behind the previous one. The IDs are a0, 10000000000000a0, 20000000000000a0, and so
 * on. */
struct published_member *scene_add(struct published_status *snapshot, const char *name, enum tri is_healthy);
/* Marks healthy members as connected to each other, and as disconnected from the other started members. */
void scene_connect(struct published_status *snapshot);

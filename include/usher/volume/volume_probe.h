/* Tests of the data volume: whether a snapshot can be staged on it, and how fast it syncs. */
#pragma once

#include "usher/cluster/join_facts.h"
#include "usher/cluster/volume_latency.h"
#include "usher/util/deadline.h"

/* Creates a file without a name in both directories; `wal_dir` may be "" or missing. TRI_NO: the volume is read-only,
 * full or failing. TRI_UNKNOWN: the attempt says nothing about it, for example because `data_dir` does not exist. */
enum tri volume_try_write(const char *data_dir, const char *wal_dir);

/* Opens the file that `etcd-usher restore` holds with flock() until its staged snapshot is requested or deleted.
 * Returns -1 and sets errno on failure. */
int volume_open_staging_lock(const char *plan_dir);

enum { VOLUME_MEASURE_MS = 5000 }; /* a deadline that leaves the last sync at least 3 s */

/* Times up to 200 small appends with fdatasync, as etcd writes its WAL, and starts none after 2 s. The file never has a
 * name, so nothing is left behind. Returns by the deadline even if the disk is stalled. Writes nothing to a volume that
 * is nearly full, because a running etcd needs that space. */
struct volume_latency volume_measure_latency(const char *directory, struct deadline deadline);

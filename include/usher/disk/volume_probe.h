/* What the sidecar and `etcd-usher restore` both need to know before a snapshot is staged on the data volume. */
#pragma once

#include "usher/core/join/join_facts.h"

/* Creates a file without a name in both directories; `wal_dir` may be "" or missing. TRI_NO: the volume is read-only,
 * full or failing. TRI_UNKNOWN: the attempt says nothing about it, for example because `data_dir` does not exist. */
enum tri volume_try_write(const char *data_dir, const char *wal_dir);

/* Opens the file that `etcd-usher restore` holds with flock() until its staged snapshot is requested or deleted.
 * Returns -1 and sets errno on failure. */
int volume_open_staging_lock(const char *plan_dir);

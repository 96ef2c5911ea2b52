/* Scans the WAL for v2 API requests, which make newer versions of etcd exit when they replay them. */
#pragma once

#include "usher/core/join/join_facts.h"
#include "usher/util/deadline.h"

/* Reads only entries after the last snapshot, as etcd does at startup. Returns WAL_COMPAT_UNKNOWN if they could not all
 * be read in time. `wal_dir` may be NULL or "". */
enum wal_compat wal_compat_read(const char *data_dir, const char *wal_dir, struct deadline deadline);

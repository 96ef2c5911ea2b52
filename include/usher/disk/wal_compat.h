/* Reads etcd's log on a volume for requests that newer versions of etcd cannot read, and end on: of the v2 API. */
#ifndef USHER_DISK_WAL_COMPAT_H
#define USHER_DISK_WAL_COMPAT_H

#include "usher/core/join/join_facts.h"
#include "usher/util/deadline.h"

/* Only what is newer than the last snapshot, as etcd reads it at its start. UNKNOWN: not all of it could be read in
 * time. `wal_dir` may be NULL or "". */
enum log_language log_language_read(const char *data_dir, const char *wal_dir, struct deadline deadline);

#endif

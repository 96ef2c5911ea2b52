/* Checks that a volume has enough free space for a restore, before the existing cluster is abandoned. */
#ifndef USHER_DISK_RESTORE_SPACE_H
#define USHER_DISK_RESTORE_SPACE_H

#include <stdint.h>

#include "usher/util/error.h"

/* Requires space for the snapshot, the restored database and the WAL. Also returns true if the free space is unknown;
 * the restore itself then reports a shortage. */
USHER_MUST_CHECK bool restore_space_is_sufficient(const char *data_dir, uint64_t snapshot_bytes,
                                                  struct usher_error *err);

#endif

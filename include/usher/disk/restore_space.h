/* Is there room to restore a snapshot on a member's volume? Asked before a cluster is given up for it. */
#ifndef USHER_DISK_RESTORE_SPACE_H
#define USHER_DISK_RESTORE_SPACE_H

#include <stdint.h>

#include "usher/util/error.h"

/* For the snapshot, for what is made of it, and for etcd's log. True also where nobody can tell: then the restore does.
 */
USHER_MUST_CHECK bool restore_has_room(const char *data_dir, uint64_t snapshot_bytes, struct usher_error *err);

#endif

/* Records a restored cluster's parent in the backup location, before each of its snapshots. A marker for each snapshot
 * expires together with it under a lifecycle rule. */
#pragma once

#include "snapshot_target.h"
#include "usher/admin/admin.h"

/* Does nothing unless the target is a folder, and the origin is known. After a failure it warns, and returns false: a
 * recovered cluster needs its backup more than its marker. Call it again once the snapshot is saved, because the store
 * may have recovered, and the next snapshot can be hours away. */
bool snapshot_record_origin(const struct admin_command *admin, const struct snapshot_target *target,
                            struct cluster_id cluster, struct deadline by);

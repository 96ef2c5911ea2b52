/* Records a restored cluster's parent in the backup location, before each of its snapshots. A marker for each snapshot
 * expires together with it under a lifecycle rule. */
#pragma once

#include "snapshot_target.h"
#include "usher/admin/admin.h"

/* Does nothing unless the target is a folder, and the origin is known. A failure is only a warning: a recovered cluster
 * needs its backup more than its marker. */
void snapshot_record_origin(const struct admin_command *admin, const struct snapshot_target *target,
                            struct cluster_id cluster, struct deadline by);

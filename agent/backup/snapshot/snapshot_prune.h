/* When `etcd-usher snapshot` applies the retention, and how it reports the result. A failure never fails the snapshot.
 */
#pragma once

#include "snapshot_target.h"
#include "usher/admin/admin.h"

/* Call it after a failed attempt. If a directory has refused the write and lacks space, it discards that write, and
 * deletes the oldest expired snapshot with its segments. The newest always stays. Returns true if it has deleted one,
 * so that another attempt may succeed. */
bool snapshot_make_room(struct admin_command *admin, struct snapshot_target *target);
/* Call it after a verified snapshot was stored. Sets *out_warning if some expired backups remain. */
void snapshot_prune(struct admin_command *admin, const struct snapshot_target *target, struct message *out_warning);
/* Prints what both have deleted, if anything. */
void snapshot_report_deletions(const struct admin_command *admin, const struct snapshot_target *target);

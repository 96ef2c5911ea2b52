/* When `etcd-usher snapshot` applies the retention, and how it reports the result. A failure never fails the snapshot.
 */
#pragma once

#include "snapshot_target.h"
#include "usher/admin/admin.h"

/* Call it before the write, once target->name and target->limits are set. If a directory lacks the space for a database
 * of `bytes`, it deletes expired backups, the oldest first, until it has the space. The newest snapshot always stays.
 */
void snapshot_make_room(struct admin_command *admin, const struct snapshot_target *target, uint64_t bytes);
/* Call it after a verified snapshot was stored. Sets *out_warning if some expired backups remain. */
void snapshot_prune(struct admin_command *admin, const struct snapshot_target *target, struct message *out_warning);
/* Prints what both have deleted, if anything. */
void snapshot_report_deletions(const struct admin_command *admin, const struct snapshot_target *target);

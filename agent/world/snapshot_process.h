/* Takes a scheduled snapshot by running `etcd-usher snapshot` as a child process. */
#ifndef USHER_WORLD_SNAPSHOT_PROCESS_H
#define USHER_WORLD_SNAPSHOT_PROCESS_H

#include "admin_process.h"
#include "usher/io/world.h"

/* These implement begin_snapshot and poll_snapshot of struct world. */
USHER_MUST_CHECK bool snapshot_process_begin(struct admin_process **process, const struct settings *settings,
                                             struct member_id from, struct deadline deadline, struct usher_error *err);
enum snapshot_progress snapshot_process_poll(struct admin_process *process_or_null, struct taken_snapshot *out,
                                             struct usher_error *err);

#endif

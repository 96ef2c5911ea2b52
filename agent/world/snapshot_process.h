/* A snapshot by the schedule: `etcd-usher snapshot` in a process of its own. */
#ifndef USHER_WORLD_SNAPSHOT_PROCESS_H
#define USHER_WORLD_SNAPSHOT_PROCESS_H

#include "admin_process.h"
#include "usher/io/world.h"

/* As struct world has them. */
USHER_MUST_CHECK bool snapshot_process_begin(struct order_process **process, const struct settings *settings,
                                             struct member_id from, struct deadline deadline, struct usher_error *err);
enum snapshot_progress snapshot_process_ask(struct order_process *process_or_null, struct taken_snapshot *out,
                                            struct usher_error *err);

#endif

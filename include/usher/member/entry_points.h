/* What agent/member/ adds to agent/command_table.c and agent/sidecar/task_table.c. */
#pragma once

#include "usher/cli/command.h"

command_function command_init;
extern const struct sidecar_task task_inherited_alarms, task_last_data, task_restore, task_split_brain, task_volume,
    task_clusters, task_data, task_ghost, task_janitor, task_grace, task_hang, task_join, task_leave,
    task_missed_publish, task_orphan, task_blocker, task_owner, task_peers, task_persist_removal, task_promote,
    task_reconcile, task_scale_down, task_urls;

/* What agent/backup/ adds to agent/command_table.c and agent/sidecar/task_table.c. */
#pragma once

#include "usher/cli/command.h"

command_function command_receive, command_fetch_snapshot, command_find_snapshot, command_check_location,
    command_ship_volume;
extern const struct admin_ops admin_ship_ops, admin_snapshot_ops, admin_test_restore_ops;
extern const struct sidecar_task task_location, task_shipping, task_snapshot;

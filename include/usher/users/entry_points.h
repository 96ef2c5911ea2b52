/* What agent/users/ adds to agent/command_table.c and agent/sidecar/task_table.c. */
#pragma once

#include "usher/cli/command.h"

command_function command_check_auth, command_enable_auth, command_change_password;
extern const struct admin_ops admin_apply_users_ops;
extern const struct sidecar_task task_auth, task_users;

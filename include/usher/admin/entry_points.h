/* What agent/admin/ adds to agent/command_table.c. */
#pragma once

#include "usher/cli/command.h"

command_function command_admin;
extern const struct admin_ops admin_transfer_leader_ops, admin_remove_member_ops, admin_replace_ops;

/* What agent/history/ adds to agent/command_table.c. */
#pragma once

extern const struct admin_ops admin_changes_ops, admin_undelete_ops;

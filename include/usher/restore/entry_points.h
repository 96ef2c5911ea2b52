/* What agent/restore/ adds to agent/command_table.c. */
#pragma once

extern const struct admin_ops admin_rescue_ops, admin_restore_ops;

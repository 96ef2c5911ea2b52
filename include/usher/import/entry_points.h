/* What agent/import/ adds to agent/command_table.c. */
#pragma once

extern const struct admin_ops admin_import_v2_ops;

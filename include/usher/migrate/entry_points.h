/* What agent/migrate/ adds to agent/command_table.c. */
#pragma once

#include "usher/cli/command.h"

command_function command_preflight;
extern const struct admin_ops admin_migrate_ops;

/* What agent/sidecar/ adds to agent/command_table.c. */
#pragma once

#include "usher/cli/command.h"

command_function command_install, command_errand, command_sidecar;

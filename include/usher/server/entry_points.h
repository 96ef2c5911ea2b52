/* What agent/server/ adds to agent/command_table.c. */
#pragma once

#include "usher/cli/command.h"

command_function command_leave, command_question, command_status;

/* The table of all commands. It yields --help, from which the man page, completions and docs/reference/ derive. */
#pragma once

#include "usher/cli/command.h"

extern const struct command command_table[];
extern const size_t command_count;

/* By name or alias; NULL if there is none. */
const struct command *command_find(const char *name);
void help_print_overview(FILE *to, enum help_detail detail);

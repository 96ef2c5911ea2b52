/* The table of commands, and the --help that is printed from it. The man page, the completions and docs/reference/ are
 * derived from that output. */
#pragma once

#include "usher/settings/settings.h"

struct command {
    const char *name;
    const char *alias;              /* the older name; NULL = none */
    const char *group, *summary;    /* its heading and its line in `etcd-usher --help` */
    const char *description;        /* one paragraph */
    const char *usage;              /* the arguments, one form a line */
    const char *examples;           /* lines of "# comment" and "etcd-usher ..." */
    enum settings_command settings; /* UNKNOWN: it parses its own arguments */
    /* With settings: the names of the flags that are listed first, separated by spaces. Without: the text of its flags
     * section, or NULL. */
    const char *flags;
};

extern const struct command command_table[];
extern const size_t command_count;

/* By name or alias; NULL if there is none. */
const struct command *command_find(const char *name);
void help_print_overview(FILE *to);
void help_print_command(FILE *to, const struct command *command);
/* Prints the usage of this command to standard error. Returns USHER_EXIT_USAGE. */
enum usher_exit help_usage_error(const char *name);

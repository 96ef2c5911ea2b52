/* What all commands share: the row type of the command table, reading the settings, the help, and the last error. A
 * command's entry point parses its arguments, connects the modules and runs them, and has no logic of its own. */
#pragma once

#include "usher/settings/settings.h"
#include "usher/util/error.h"

struct command;

/* An entry point. `command` is its row in the table, and argv[0] is its name or alias, as it was typed. */
typedef enum usher_exit command_function(const struct command *command, int argc, char *argv[]);

/* --- Helpers for all commands (common.c) --- */
/* Reads the settings, which the caller frees, and sets up logging. If settings are invalid, it prints all of them, sets
 * *out_exit, and returns NULL. */
USHER_MUST_CHECK struct settings *command_read_settings(const struct command *command, int argc, char *argv[],
                                                        enum usher_exit *out_exit);
/* Returns the result of `run` with those settings. `name` is argv[0], for its errors. */
enum usher_exit command_run(const struct command *command, int argc, char *argv[],
                            enum usher_exit (*run)(const struct settings *settings, const char *name));

/* Disables core dumps, because the process holds credentials. */
void command_harden(void);

/* Prints the error, unless `exit` is USHER_EXIT_DONE. Returns `exit`. */
enum usher_exit command_report(const char *name, enum usher_exit exit, const struct usher_error *err);
/* The same for a container's main process: also writes the error to /dev/termination-log, which Kubernetes shows. */
enum usher_exit command_end(const char *name, enum usher_exit exit, const struct usher_error *err);
enum usher_exit command_out_of_memory(const char *name); /* command_end() for that error */

/* --- A row of agent/command_table.c, and its help --- */
struct admin_ops;

struct command {
    const char *name;
    const char *alias; /* its deprecated name; NULL = none */
    command_function *run;
    const struct admin_ops *admin; /* what command_admin() runs; NULL for other functions */
    const char *group, *summary;   /* its heading and its line in `etcd-usher --help` */
    enum help_mark mark;
    const char *description;        /* one paragraph */
    const char *usage;              /* the arguments, one form a line */
    const char *examples;           /* lines of "# comment" and "etcd-usher ..." */
    enum settings_command settings; /* UNKNOWN: it parses its own arguments */
    /* With settings: its own flags in order, separated by spaces. Without: the text of its flags section, or NULL. */
    const char *flags;
};

void help_print_command(FILE *to, const struct command *command, enum help_detail detail);
/* Prints the usage of this command to standard error. Returns USHER_EXIT_USAGE. */
enum usher_exit help_usage_error(const struct command *command);

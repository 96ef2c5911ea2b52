/* Helpers for all commands: reading the settings, hardening the process, and reporting the final error. */
#pragma once

#include "usher/settings/settings.h"

/* Returns true for --help or -h in any position, or for `help` as the only argument. */
bool command_wants_help(int argc, char *const argv[]);

/* Reads the settings, sets up logging, and returns the result of `run`. If settings are invalid, it prints all of them
 * instead. `name` is for the log, and is the same for a command and its alias; errors name the command as it was typed,
 * argv[0], which `run` receives. */
enum usher_exit command_run(enum settings_command command, const char *name, int argc, char *argv[],
                            enum usher_exit (*run)(const struct settings *settings, const char *name));

/* Disables core dumps, because the process holds credentials. */
void command_harden(void);

/* Unless `exit` is USHER_EXIT_DONE, prints the error and writes it to /dev/termination-log if that exists (Kubernetes
 * shows it). Returns `exit`. */
enum usher_exit command_end(const char *name, enum usher_exit exit, const struct usher_error *err);
enum usher_exit command_out_of_memory(const char *name); /* command_end() for that error */

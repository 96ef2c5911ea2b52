/* Helpers for all commands: reading the settings, hardening the process, and reporting the final error. */
#ifndef USHER_COMMAND_COMMON_H
#define USHER_COMMAND_COMMON_H

#include "usher/settings/settings.h"

/* Returns true for --help or -h in any position, or for `help` as the only argument. */
bool command_wants_help(int argc, char *const argv[]);

/* Reads the settings and sets up logging. On failure it prints all invalid settings, and the command must exit with
 * *out_exit. `name` is for the log, and is the same for a command and its alias; errors name the command as it was
 * typed, argv[0]. */
USHER_MUST_CHECK bool command_settings(enum settings_command command, const char *name, int argc, char *argv[],
                                       struct settings *out, enum usher_exit *out_exit);

/* Disables core dumps, because the process holds credentials. */
void command_harden(void);

/* Unless `exit` is USHER_EXIT_DONE, prints the error and writes it to /dev/termination-log if that exists (Kubernetes
 * shows it). Returns `exit`. */
enum usher_exit command_end(const char *name, enum usher_exit exit, const struct usher_error *err);

#endif

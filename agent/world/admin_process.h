/* Runs an admin command for the sidecar as a child process, `etcd-usher COMMAND`, so that the sidecar's loop never
 * blocks on it. */
#pragma once

#include "usher/core/cluster/ids.h"
#include "usher/settings/settings.h"
#include "usher/util/child.h"

struct admin_process {
    struct child child;
    const char *name; /* of the command */
    bool was_started;
};

/* Starts the command. `args` is its name, which is borrowed, and its arguments, terminated by NULL. A --timeout is
 * appended, so that the command reports a timeout itself. Settings are passed in the environment. *process is initially
 * NULL. */
USHER_MUST_CHECK bool admin_process_begin(struct admin_process **process, const struct settings *settings,
                                          const char *const args[], struct deadline deadline, struct usher_error *err);
/* Returns TRI_UNKNOWN while the command runs, or if there is none; TRI_YES if it succeeded, and its output is
 * available; TRI_NO if it failed, with its last error in err. Each result is returned once. */
enum tri admin_process_poll(struct admin_process *process_or_null, struct usher_error *err);
void admin_process_stop(struct admin_process *process_or_null);

void admin_process_free(struct admin_process *process); /* waits for the child to exit; accepts NULL */

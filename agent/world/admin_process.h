/*
 * Runs an admin command for the sidecar as a child process, `etcd-usher COMMAND`, so that the sidecar's loop never
 * blocks on it.
 */
#ifndef USHER_WORLD_ADMIN_PROCESS_H
#define USHER_WORLD_ADMIN_PROCESS_H

#include "usher/core/cluster/ids.h"
#include "usher/settings/settings.h"
#include "usher/util/child.h"

struct order_process {
    struct child child;
    const char *name; /* of the command */
    bool was_begun;
};

/*
 * Starts the command. `args` is its name, which is borrowed, and its arguments, terminated by NULL. A --timeout is
 * appended, so that the command reports a timeout itself. Settings are passed in the environment. *process is initially
 * NULL.
 */
USHER_MUST_CHECK bool order_process_begin(struct order_process **process, const struct settings *settings,
                                          const char *const words[], struct deadline deadline, struct usher_error *err);
/*
 * Returns TRI_UNKNOWN while the command runs, or if there is none; TRI_YES if it succeeded, and its output is
 * available; TRI_NO if it failed, with its last error in err. Each result is returned once.
 */
enum tri order_process_ask(struct order_process *process_or_null, struct usher_error *err);
void order_process_end(struct order_process *process_or_null);

void order_process_free(struct order_process *process); /* waits for the child to exit; accepts NULL */

#endif

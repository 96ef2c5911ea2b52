/* Runs a child process and captures its output. The child is terminated when the thread that started it exits, and
 * inherits no other file descriptors. Only child_kill() and child_done() block. */
#pragma once

#include <sys/types.h>

#include "usher/util/deadline.h"
#include "usher/util/error.h"

enum {
    CHILD_OUTPUT_BYTES = 8 * 1024,
    CHILD_KILL_AFTER_MS = 5000, /* from SIGTERM to SIGKILL */
};

struct child {
    pid_t pid; /* 0 = not running */
    int output_fd, errors_fd;
    struct deadline deadline;
    bool is_terminating; /* SIGTERM was sent */
    int status;          /* from waitpid(), once the child has exited */
    size_t output_bytes, errors_bytes;
    char output[CHILD_OUTPUT_BYTES]; /* the start of its standard output */
    char errors[CHILD_OUTPUT_BYTES]; /* the end of its standard error */
};

/* Starts `path` at low priority, searching PATH if it has no slash. The argument and environment arrays end with NULL.
 * After the deadline, child_has_exited() sends SIGTERM. `child` is zeroed, or its previous process has exited. */
USHER_MUST_CHECK bool child_start(struct child *child, const char *path, char *const argv[], char *const environment[],
                                  struct deadline deadline, struct usher_error *err);
/* The caller's descriptors for standard input (-1 = /dev/null) and standard output (-1 = `child->output`). */
struct child_files {
    int input_fd, output_fd;
};
USHER_MUST_CHECK bool child_start_on(struct child *child, const char *path, char *const argv[],
                                     char *const environment[], const struct child_files *files,
                                     struct deadline deadline, struct usher_error *err);
/* Collects output without blocking. Returns true once the child has exited and all is read, or if there is none. */
bool child_has_exited(struct child *child);
/* Removes the complete lines that start with `prefix` from `errors`, and copies the rest of the last one to `out`.
 * Returns false, and leaves `out` alone, if there is none. */
bool child_take_lines(struct child *child, const char *prefix, char *out, size_t out_bytes);
bool child_succeeded(const struct child *child); /* it exited normally with status 0 */
void child_terminate(struct child *child);
/* Sends SIGKILL and waits. False if the child is still there at the deadline. Safe on a zeroed or exited child. */
USHER_MUST_CHECK bool child_kill(struct child *child, struct deadline deadline);
/* Terminates the child and waits for it, with SIGKILL after CHILD_KILL_AFTER_MS. Safe on a zeroed or exited child. */
void child_done(struct child *child);

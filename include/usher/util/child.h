/* Runs a child process and captures its output. The child is terminated when the thread that started it exits, and
 * by default inherits no other file descriptors. Only the last three functions block. */
#pragma once

#include <sys/types.h>

#include "usher/util/deadline.h"
#include "usher/util/error.h"

enum {
    CHILD_OUTPUT_BYTES = 16 * 1024,
    CHILD_KILL_AFTER_MS = 5000, /* from SIGTERM to SIGKILL */
};

/* The end of what the child has written to one descriptor. */
struct child_stream {
    int fd;
    size_t bytes;
    char text[CHILD_OUTPUT_BYTES];
};

struct child {
    pid_t pid; /* 0 = not running */
    struct deadline deadline;
    bool is_terminating; /* SIGTERM was sent */
    int status;          /* from waitpid(), once the child has exited */
    struct child_stream output, errors;
};

struct child_options {
    int input_fd;           /* the caller's descriptor for standard input; -1 = /dev/null */
    int output_fd;          /* likewise for standard output; -1 = `child->output` */
    bool keeps_descriptors; /* it inherits all that are not close-on-exec */
    uint64_t memory_bytes;  /* the limit of its heap and other private memory (RLIMIT_DATA); 0 = the caller's */
};

/* Starts `path` at low priority, searching PATH if it has no slash. The argument and environment arrays end with NULL.
 * After the deadline, child_has_exited() sends SIGTERM. `child` is zeroed, or its previous process has exited. */
USHER_MUST_CHECK bool child_start(struct child *child, const char *path, char *const argv[], char *const environment[],
                                  const struct child_options *options, struct deadline deadline,
                                  struct usher_error *err);
/* Collects output without blocking. Returns true once the child has exited and all is read, or if there is none. */
bool child_has_exited(struct child *child);
/* Removes the first complete line that starts with `prefix`, and copies the rest of that line to `out`. Returns false,
 * and leaves `out` alone, if there is none. */
bool child_take_line(struct child_stream *stream, const char *prefix, char *out, size_t out_bytes);
bool child_succeeded(const struct child *child); /* it exited normally with status 0 */
void child_terminate(struct child *child);
/* Waits for the exit. False if the child is still there at the deadline. Safe on a zeroed or exited child. */
bool child_wait(struct child *child, struct deadline deadline);
/* Sends SIGKILL and waits. False if the child is still there at the deadline. Safe on a zeroed or exited child. */
USHER_MUST_CHECK bool child_kill(struct child *child, struct deadline deadline);
/* Terminates the child and waits for it, with SIGKILL after CHILD_KILL_AFTER_MS. Safe on a zeroed or exited child. */
void child_done(struct child *child);

/* One program beside ours: started, listened to, told to end. It ends with the thread that started it, holds none of
 * our descriptors, and nobody ever waits for it but child_done(). */
#ifndef USHER_UTIL_CHILD_H
#define USHER_UTIL_CHILD_H

#include <sys/types.h>

#include "usher/util/deadline.h"
#include "usher/util/error.h"

enum {
    CHILD_WORDS_BYTES = 8 * 1024,
    CHILD_ENDS_MS = 5000, /* after SIGTERM; then it is killed */
};

struct child {
    pid_t pid; /* 0 = there is none */
    int output_fd, errors_fd;
    struct deadline deadline;
    bool was_told; /* to end */
    int status;    /* of waitpid(), once it has ended */
    size_t output_bytes, errors_bytes;
    char output[CHILD_WORDS_BYTES]; /* what it said first */
    char errors[CHILD_WORDS_BYTES]; /* what it said last */
};

/* `path` (without a slash: looked for on our PATH) is run with these words and variables, both ending with NULL, at low
 * priority; at the deadline it is told to end. `child` is zeroed or done. */
USHER_MUST_CHECK bool child_start(struct child *child, const char *path, char *const words[], char *const environment[],
                                  struct deadline deadline, struct usher_error *err);
/* The same with files of the caller's: what it reads, and where its output goes in the place of `child->output`; -1 =
 * none. */
struct child_files {
    int input_fd, output_fd;
};
USHER_MUST_CHECK bool child_start_on(struct child *child, const char *path, char *const words[],
                                     char *const environment[], const struct child_files *files,
                                     struct deadline deadline, struct usher_error *err);
/* Listens, and never waits. True: it has ended, and all that it said is there; or there is none. */
bool child_has_ended(struct child *child);
bool child_did_well(const struct child *child); /* it ended by itself, with 0 */
void child_tell_to_end(struct child *child);
/* Ends it, for which it gets up to CHILD_ENDS_MS. Safe on a zeroed or ended one. */
void child_done(struct child *child);

#endif

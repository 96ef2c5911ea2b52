/* The two containers of a restore test must each notice when the other has ended, even by SIGKILL. Each holds a lock on
 * a file in the plan directory. The functions are inline, because the launcher links none of the agent's I/O. */
#pragma once

#include <fcntl.h>
#include <stdbool.h>
#include <sys/file.h>
#include <unistd.h>

#define PRESENCE_OF_TEST "restore-test"
#define PRESENCE_OF_LAUNCHER "restore-test-launcher"

enum { PRESENCE_WAIT_MS = 2 * 60 * 1000 }; /* for the kubelet to start the other container */

enum presence { PRESENCE_UNKNOWN = 0, PRESENCE_RUNS, PRESENCE_ENDED };

/* Creates the file, which must not exist, and locks it until this process exits. False sets errno. */
static inline bool presence_announce(const char *path)
{
    static int fd = -1;

    fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    return fd >= 0 && flock(fd, LOCK_EX) == 0 && write(fd, "\n", 1) == 1;
}

static inline enum presence presence_read(const char *path)
{
    enum presence found = PRESENCE_UNKNOWN;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    char byte;

    if (fd < 0)
        return found;
    if (read(fd, &byte, 1) == 1) /* an empty file is about to be locked */
        found = flock(fd, LOCK_SH | LOCK_NB) == 0 ? PRESENCE_ENDED : PRESENCE_RUNS;
    close(fd);
    return found;
}

#include "usher/util/temporary_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "usher/util/atomic_file.h"

/* A SIGKILL between the two steps leaves an empty file. atomic_file_begin() removes files with this prefix from its
 * directory, and may do so before unlink(). */
static int create_and_unlink(const char *directory)
{
    char path[PATH_MAX];
    int fd, number;

    if (snprintf(path, sizeof path, "%s/" ATOMIC_FILE_TEMP_PREFIX "XXXXXX", directory) >= (int)sizeof path) {
        errno = ENAMETOOLONG;
        return -1;
    }
    fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0 || unlink(path) == 0 || errno == ENOENT)
        return fd;
    number = errno;
    close(fd);
    errno = number;
    return -1;
}

int temporary_file_open(const char *directory)
{
    int fd;

    signal(SIGXFSZ, SIG_IGN);
    fd = open(directory, O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
    if (fd >= 0 || errno == ENOENT)
        return fd;
    return create_and_unlink(directory); /* NFS has no O_TMPFILE */
}

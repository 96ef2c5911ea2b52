#include "usher/disk/volume_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

/* Linux checks the mount and the permissions first, so a file system without O_TMPFILE reports those too. */
static enum tri try_directory(const char *directory)
{
    int fd = open(directory, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);

    if (fd >= 0)
        return close(fd) == 0 ? TRI_YES : TRI_UNKNOWN;
    return errno == EROFS || errno == EACCES || errno == EIO || errno == ENOSPC || errno == EDQUOT ? TRI_NO
                                                                                                   : TRI_UNKNOWN;
}

enum tri volume_try_write(const char *data_dir, const char *wal_dir)
{
    return wal_dir[0] != '\0' && try_directory(wal_dir) == TRI_NO ? TRI_NO : try_directory(data_dir);
}

int volume_open_staging_lock(const char *plan_dir)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/restore.lock", plan_dir);
    return open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
}

/* The functions of libc that change files, replaced at link time so that a volume can be read-only or full for the
 * product's code. A full volume fails when a file is created, not when it is written. */
#undef _FORTIFY_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "defects.h"

enum { BLOCK_BYTES = 4096, VOLUME_BLOCKS = 2 * 1024 * 1024 };

static bool is_below(const char *path, const char *directory)
{
    return strncmp(path, directory, strlen(directory)) == 0;
}

/* The defect of the volume that holds `path`, if the running task is that pod's agent. */
static enum defect defect_at(const char *path)
{
    int slot = task_slot();

    return slot >= 0 && defect_of(slot) != DEFECT_NONE && is_below(path, sim_pods.of[slot].settings.data_dir)
               ? defect_of(slot)
               : DEFECT_NONE;
}

static bool is_denied(const char *path, bool needs_space)
{
    enum defect defect = defect_at(path);

    if (defect != DEFECT_VOLUME_READ_ONLY && !(defect == DEFECT_VOLUME_FULL && needs_space))
        return false;
    errno = defect == DEFECT_VOLUME_FULL ? ENOSPC : EROFS;
    return true;
}

static bool creates(int flags) { return (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE; }

static int open_at(int directory, const char *path, int flags, va_list arguments)
{
    mode_t mode = creates(flags) ? va_arg(arguments, mode_t) : 0;
    char link[32], resolved[PATH_BYTES] = "";

    if ((flags & O_ACCMODE) != O_RDONLY || creates(flags)) {
        snprintf(link, sizeof link, "/proc/self/fd/%d", directory);
        if (is_denied(directory != AT_FDCWD && readlink(link, resolved, sizeof resolved - 1) > 0 ? resolved : path,
                      creates(flags)))
            return -1;
    }
    return (int)syscall(SYS_openat, directory, path, flags, mode);
}

int open(const char *path, int flags, ...)
{
    va_list arguments;
    int fd;

    va_start(arguments, flags);
    fd = open_at(AT_FDCWD, path, flags, arguments);
    va_end(arguments);
    return fd;
}

int openat(int directory, const char *path, int flags, ...)
{
    va_list arguments;
    int fd;

    va_start(arguments, flags);
    fd = open_at(directory, path, flags, arguments);
    va_end(arguments);
    return fd;
}

int mkostemp(char *pattern, int flags) { return is_denied(pattern, true) ? -1 : mkostemps(pattern, 0, flags); }

int mkdir(const char *path, mode_t mode)
{
    return defect_at(path) != DEFECT_NONE && access(path, F_OK) != 0 && is_denied(path, true)
               ? -1
               : mkdirat(AT_FDCWD, path, mode);
}

int rename(const char *from, const char *to)
{
    int slot = task_slot();

    if (slot >= 0 && is_below(to, sim_pods.of[slot].settings.plan_dir))
        sim_pods.of[slot].plan_is_idle = false;
    return is_denied(to, false) ? -1 : renameat(AT_FDCWD, from, AT_FDCWD, to);
}

int unlink(const char *path) { return is_denied(path, false) ? -1 : unlinkat(AT_FDCWD, path, 0); }

int rmdir(const char *path) { return is_denied(path, false) ? -1 : unlinkat(AT_FDCWD, path, AT_REMOVEDIR); }

int remove(const char *path) { return unlink(path) == 0 ? 0 : errno == EISDIR ? rmdir(path) : -1; }

int access(const char *path, int mode)
{
    return (mode & W_OK) != 0 && is_denied(path, false) ? -1 : (int)syscall(SYS_faccessat, AT_FDCWD, path, mode);
}

/* A run must not depend on the free space of the machine. */
int statvfs(const char *path, struct statvfs *out)
{
    enum defect defect = defect_at(path);

    *out = (struct statvfs){.f_bsize = BLOCK_BYTES, .f_frsize = BLOCK_BYTES, .f_blocks = VOLUME_BLOCKS};
    out->f_bfree = out->f_bavail = defect == DEFECT_VOLUME_FULL ? 0 : VOLUME_BLOCKS;
    out->f_flag = defect == DEFECT_VOLUME_READ_ONLY ? ST_RDONLY : 0;
    return 0;
}

/* The functions of libc that this program replaces at link time: clocks and sleeps run in virtual time, a task can be
 * killed at each fsync, a killed task loses its file locks, and reading a directory can fail. */
#include <dlfcn.h>
#include <errno.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "defects.h"

enum { EPOCH_S = 1800000000, LOCKS_MAX = 1024 };

static struct {
    const struct task *task;
    ino_t inode; /* the descriptor may have been closed and reused since */
} locks[LOCKS_MAX];
static int lock_count;

int clock_gettime(clockid_t clock, struct timespec *out)
{
    if (clock != CLOCK_MONOTONIC && clock != CLOCK_REALTIME)
        return (int)syscall(SYS_clock_gettime, clock, out);
    out->tv_sec = sim_now_ms() / 1000 + (clock == CLOCK_REALTIME ? EPOCH_S : 0);
    out->tv_nsec = sim_now_ms() % 1000 * 1000000;
    return 0;
}

/* The kernel dates a snapshot in real time. */
int fstatat(int directory_fd, const char *restrict name, struct stat *restrict out, int flags)
{
    int result = (int)syscall(SYS_newfstatat, directory_fd, name, out, flags);

    if (result == 0 && strncmp(name, "etcd-", strlen("etcd-")) == 0)
        out->st_mtime = 0;
    return result;
}

time_t time(time_t *out)
{
    time_t now_s = EPOCH_S + sim_now_ms() / 1000;

    if (out != NULL)
        *out = now_s;
    return now_s;
}

int nanosleep(const struct timespec *duration, struct timespec *out_left)
{
    (void)out_left;
    task_sleep_until(sim_now_ms() + duration->tv_sec * 1000 + (duration->tv_nsec + 999999) / 1000000);
    return 0;
}

/* Power cuts are not simulated, so nothing has to reach the disk. */
int fsync(int fd)
{
    struct caller *caller = sim_has_restores ? sim_running_caller() : NULL;

    (void)fd;
    if (caller != NULL)
        sim_may_die(caller);
    return 0;
}

int flock(int fd, int operation)
{
    struct stat file;

    if (sim_has_restores && fd >= 0 && fd < LOCKS_MAX && fstat(fd, &file) == 0) {
        locks[fd].task = task_running();
        locks[fd].inode = file.st_ino;
        lock_count = fd < lock_count ? lock_count : fd + 1;
    }
    return (int)syscall(SYS_flock, fd, operation);
}

void libc_release_locks(const struct task *task)
{
    struct stat file;

    for (int fd = 0; fd < lock_count; fd++) {
        if (locks[fd].task != task)
            continue;
        locks[fd].task = NULL;
        if (fstat(fd, &file) == 0 && file.st_ino == locks[fd].inode)
            (void)syscall(SYS_flock, fd, LOCK_UN);
    }
}

struct dirent *libc_read_directory(DIR *directory)
{
    static union {
        void *address;
        struct dirent *(*call)(DIR *directory);
    } real;

    if (real.address == NULL)
        real.address = dlsym(RTLD_NEXT, "readdir");
    return real.call(directory);
}

struct dirent *readdir(DIR *directory)
{
    struct dirent *entry = libc_read_directory(directory);

    if (!locations_fail_read(directory, entry != NULL ? entry->d_name : NULL))
        return entry;
    errno = EIO;
    return NULL;
}

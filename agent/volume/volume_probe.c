#include "usher/volume/volume_probe.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <time.h>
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

/* --- Latency --- */
enum {
    SYNCS_MAX = 200,
    SYNCING_US = 2000 * 1000,
    APPEND_BYTES = 2300,
    FREE_BYTES_MIN = 2 * 64 * 1000 * 1000, /* two WAL segments */
};

static int64_t monotonic_us(void)
{
    struct timespec now = {0};

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

/* Runs in the child, so it makes only system calls. Writes each duration to `results`. Returns 0 or an errno. */
static int time_syncs(const char *directory, int results)
{
    char entry[APPEND_BYTES];
    struct statvfs space;
    int fd = open(directory, O_TMPFILE | O_EXCL | O_WRONLY | O_CLOEXEC, 0600);
    int64_t end_us = monotonic_us() + SYNCING_US;

    if (fd < 0 || fstatvfs(fd, &space) != 0)
        return errno;
    if ((uint64_t)space.f_bavail * space.f_frsize < FREE_BYTES_MIN)
        return ENOSPC;
    memset(entry, 'x', sizeof entry);
    /* etcd preallocates its WAL too, where the file system supports it. */
    if (fallocate(fd, 0, 0, (off_t)SYNCS_MAX * APPEND_BYTES) != 0 && errno != EOPNOTSUPP)
        return errno;
    for (int i = 0; i < SYNCS_MAX && monotonic_us() < end_us; i++) {
        int64_t began_us, took_us;
        if (write(fd, entry, sizeof entry) < 0)
            return errno;
        began_us = monotonic_us();
        if (fdatasync(fd) != 0)
            return errno;
        took_us = monotonic_us() - began_us;
        if (write(results, &took_us, sizeof took_us) < 0)
            return errno;
    }
    return close(fd) == 0 ? 0 : errno;
}

/* A thread that waits for a stalled disk would keep the process from exiting, so a child process measures. It keeps
 * none of our descriptors, or the reader of our output would wait for it. Its last record is -1 - errno. */
static _Noreturn void run_child(const char *directory, int results, pid_t parent)
{
    int64_t last;

    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent || dup2(results, STDIN_FILENO) < 0)
        _exit(1);
    if (close_range(STDOUT_FILENO, ~0U, 0) != 0)
        for (int fd = STDOUT_FILENO; fd < 1024; fd++) /* before Linux 5.9 */
            close(fd);
    last = -1 - time_syncs(directory, STDIN_FILENO);
    _exit(write(STDIN_FILENO, &last, sizeof last) < 0 ? 1 : 0);
}

static int compare_int64(const void *a, const void *b)
{
    int64_t first = *(const int64_t *)a, second = *(const int64_t *)b;
    return first < second ? -1 : first > second ? 1 : 0;
}

/* Reads the child's records until its last one, or the deadline. Returns 0 or an errno. */
static int read_results(int results, struct deadline deadline, struct volume_latency *out)
{
    struct pollfd readable = {.fd = results, .events = POLLIN};
    int64_t took_us[SYNCS_MAX], record = 0, total_us = 0, last_at_ms = monotonic_ms();

    while (record >= 0) {
        int ready = poll(&readable, 1, (int)deadline_left_ms(deadline));
        if (ready < 0 && errno == EINTR)
            continue;
        if (ready == 0) {
            out->unfinished_ms = monotonic_ms() - last_at_ms + 1;
            break;
        }
        if (ready < 0 || read(results, &record, sizeof record) != sizeof record)
            return ECANCELED;
        last_at_ms = monotonic_ms();
        if (record >= 0 && out->syncs < SYNCS_MAX) {
            took_us[out->syncs++] = record;
            total_us += record;
        }
    }
    if (out->syncs > 0) {
        qsort(took_us, out->syncs, sizeof took_us[0], compare_int64);
        out->average_us = total_us / out->syncs;
        out->p99_us = took_us[(out->syncs * 99 - 1) / 100];
    }
    return record < 0 ? (int)(-1 - record) : 0;
}

struct volume_latency volume_measure_latency(const char *directory, struct deadline deadline)
{
    struct volume_latency result = {0};
    int ends[2], number;
    pid_t parent = getpid(), child;

    if (pipe2(ends, O_CLOEXEC) != 0) {
        snprintf(result.problem, sizeof result.problem, "cannot create a pipe: %s", strerror(errno));
        return result;
    }
    child = fork();
    if (child == 0)
        run_child(directory, ends[1], parent);
    number = errno;
    close(ends[1]);
    if (child > 0) {
        number = read_results(ends[0], deadline, &result);
        kill(child, SIGKILL);
        (void)waitpid(child, NULL, number == 0 && result.unfinished_ms == 0 ? 0 : WNOHANG);
    }
    close(ends[0]);
    if (number == 0)
        return result;
    result = (struct volume_latency){0};
    snprintf(result.problem, sizeof result.problem, "%s",
             number == ENOSPC       ? "the volume is full, or has less than 128 MB free"
             : number == EOPNOTSUPP ? "the file system does not support unnamed files (O_TMPFILE)"
                                    : strerror(number));
    return result;
}

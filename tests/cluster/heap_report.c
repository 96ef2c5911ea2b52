/* A library for LD_PRELOAD. Ten times a second, it writes how many bytes the process has allocated to the file
 * $HEAP_REPORT_DIR/PID, as a size_t. The kernel counts only pages, and those include the gaps between the blocks. */
#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static int report_fd = -1;

static void *report(void *unused)
{
    for (;;) {
        struct mallinfo2 heap = mallinfo2();
        size_t bytes = heap.uordblks + heap.hblkhd;

        if (pwrite(report_fd, &bytes, sizeof bytes, 0) != (ssize_t)sizeof bytes)
            abort();
        (void)nanosleep(&(struct timespec){.tv_nsec = 100000000}, NULL);
    }
    return unused;
}

/* The thread blocks all signals, so that it takes none from the program. */
__attribute__((constructor)) static void start(void)
{
    const char *directory = getenv("HEAP_REPORT_DIR");
    char path[PATH_MAX];
    sigset_t all, before;
    pthread_t thread;

    if (directory == NULL || snprintf(path, sizeof path, "%s/%d", directory, getpid()) >= (int)sizeof path)
        abort();
    report_fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (report_fd < 0 || sigfillset(&all) != 0 || pthread_sigmask(SIG_SETMASK, &all, &before) != 0 ||
        pthread_create(&thread, NULL, report, NULL) != 0 || pthread_sigmask(SIG_SETMASK, &before, NULL) != 0)
        abort();
}

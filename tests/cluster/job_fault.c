/* A library for LD_PRELOAD that injects faults while these files exist:
 *   $JOB_FAULT_DIR/hang     opendir() blocks for paths under $JOB_FAULT_PATH, as on an unresponsive NFS mount
 *   $JOB_FAULT_DIR/crash    that call raises SIGSEGV
 *   $JOB_FAULT_DIR/COMMAND  `etcd-usher COMMAND` blocks before main()
 *   $JOB_FAULT_DIR/leak     `etcd-usher snapshot` allocates nearly all the memory that it may, before main()
 * A process that blocks creates $JOB_FAULT_DIR/blocked. */
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static bool path_of(const char *name, char out[PATH_MAX])
{
    const char *directory = getenv("JOB_FAULT_DIR");

    return directory != NULL && snprintf(out, PATH_MAX, "%s/%s", directory, name) < PATH_MAX;
}

static bool is_injected(const char *fault)
{
    char path[PATH_MAX];

    return path_of(fault, path) && access(path, F_OK) == 0;
}

static void block_during(const char *fault)
{
    char path[PATH_MAX];

    if (is_injected(fault) && path_of("blocked", path))
        close(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    while (is_injected(fault))
        (void)nanosleep(&(struct timespec){.tv_nsec = 50000000}, NULL);
}

/* The calling thread may block the signal. */
static void crash(void)
{
    sigset_t none;

    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    raise(SIGSEGV);
}

DIR *opendir(const char *name)
{
    const char *prefix = getenv("JOB_FAULT_PATH");
    int fd;

    if (prefix != NULL && strncmp(name, prefix, strlen(prefix)) == 0) {
        block_during("hang");
        if (is_injected("crash"))
            crash();
    }
    fd = open(name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd >= 0 ? fdopendir(fd) : NULL;
}

/* Stops by itself if there is no limit, so that the test fails instead of the machine. */
static void leak(void)
{
    enum { BLOCK_BYTES = 1024 * 1024, BLOCKS_MAX = 256, BLOCKS_LEFT = 6 };
    static void *blocks[BLOCKS_MAX];
    size_t count = 0;

    while (count < BLOCKS_MAX && (blocks[count] = malloc(BLOCK_BYTES)) != NULL)
        count++;
    for (size_t i = 0; i < BLOCKS_LEFT && count > 0; i++)
        free(blocks[--count]);
}

/* glibc passes the arguments of main() to a constructor. */
__attribute__((constructor)) static void start(int argc, char *argv[])
{
    if (argc < 2 || strcmp(argv[0], "etcd-usher") != 0)
        return;
    block_during(argv[1]);
    if (strcmp(argv[1], "snapshot") == 0 && is_injected("leak"))
        leak();
}

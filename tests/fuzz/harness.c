#include "harness.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

static char directory[] = "/dev/shm/usher-fuzz-XXXXXX";

void fuzz_require(bool holds, const char *contract)
{
    if (holds)
        return;
    fprintf(stderr, "violated contract: %s\n", contract);
    abort();
}

/* Inputs contain arbitrary addresses. This definition takes precedence over that of libc, also for libcurl. */
int socket(int domain, int type, int protocol)
{
    (void)domain, (void)type, (void)protocol;
    fuzz_require(false, "a fuzz target opens no socket");
    return -1;
}

/* Compares each byte with the next. A loop would be instrumented, and take longer than most parsers. */
bool fuzz_is_untouched(const void *object, size_t size)
{
    const unsigned char *bytes = object;

    return bytes[0] == FUZZ_UNTOUCHED && memcmp(bytes, bytes + 1, size - 1) == 0;
}

bool fuzz_is_terminated(const char *text, size_t size) { return memchr(text, '\0', size) != NULL; }

void *fuzz_copy(const void *bytes, size_t length)
{
    char *copy = calloc(1, length + 1);

    fuzz_require(copy != NULL, "there is memory");
    return memcpy(copy, bytes, length);
}

static int remove_entry(const char *path, const struct stat *entry, int kind, struct FTW *position)
{
    (void)entry, (void)kind, (void)position;
    return remove(path);
}

static void remove_directory(void)
{
    enum { DESCRIPTORS_MAX = 4 };

    fuzz_require(nftw(directory, remove_entry, DESCRIPTORS_MAX, FTW_DEPTH | FTW_PHYS) == 0,
                 "the directory can be deleted");
}

const char *fuzz_directory(void)
{
    static const char *const subdirectories[] = {"member", "member/snap", "member/wal"};
    static bool exists;
    char path[PATH_MAX];

    if (exists)
        return directory;
    fuzz_require(mkdtemp(directory) != NULL && atexit(remove_directory) == 0, "/dev/shm is writable");
    for (size_t i = 0; i < sizeof subdirectories / sizeof subdirectories[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", directory, subdirectories[i]);
        fuzz_require(mkdir(path, 0700) == 0, "/dev/shm is writable");
    }
    exists = true;
    return directory;
}

const char *fuzz_path(const char *name, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%s/%s", fuzz_directory(), name);
    return out;
}

void fuzz_write_file(const char *name, const void *bytes, size_t length)
{
    char path[PATH_MAX];
    int fd = open(fuzz_path(name, path), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    fuzz_require(fd >= 0 && write(fd, bytes, length) == (ssize_t)length && close(fd) == 0, "the input can be stored");
}

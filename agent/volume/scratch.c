#include "usher/volume/scratch.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define SCRATCH ".usher-scratch-"

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *position)
{
    (void)status;
    (void)kind;
    (void)position;
    (void)remove(path);
    return 0;
}

static void remove_tree(const char *path) { (void)nftw(path, remove_entry, 2, FTW_DEPTH | FTW_PHYS | FTW_MOUNT); }

static int open_directory(const char *path) { return open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC); }

static void remove_if_abandoned(const char *parent, const char *name)
{
    char path[PATH_BYTES + sizeof "/" SCRATCH "XXXXXX"];
    struct stat status;
    int fd;

    if (strncmp(name, SCRATCH, strlen(SCRATCH)) != 0 || strlen(name) != strlen(SCRATCH "XXXXXX") ||
        snprintf(path, sizeof path, "%s/%s", parent, name) >= (int)sizeof path || (fd = open_directory(path)) < 0)
        return;
    if (fstat(fd, &status) == 0 && status.st_uid == geteuid() && flock(fd, LOCK_EX | LOCK_NB) == 0)
        remove_tree(path);
    close(fd);
}

void scratch_remove_abandoned(const char *parent)
{
    DIR *entries = opendir(parent);
    const struct dirent *entry;

    if (entries == NULL)
        return;
    while ((entry = readdir(entries)) != NULL)
        remove_if_abandoned(parent, entry->d_name);
    closedir(entries);
}

/* Where locking is not supported, no other process removes the directory either. Returns false if another process took
 * it for abandoned before it was locked. */
static bool lock(struct scratch *scratch)
{
    scratch->fd = open_directory(scratch->directory);
    if (scratch->fd < 0)
        return false;
    (void)flock(scratch->fd, LOCK_SH);
    if (access(scratch->directory, F_OK) == 0)
        return true;
    close(scratch->fd);
    return false;
}

bool scratch_create(const char *parent, struct scratch *out, struct usher_error *err)
{
    scratch_remove_abandoned(parent);
    for (int attempt = 0; attempt < 2; attempt++) {
        snprintf(out->directory, sizeof out->directory, "%s/" SCRATCH "XXXXXX", parent);
        if (mkdtemp(out->directory) != NULL && lock(out)) {
            snprintf(out->copy, sizeof out->copy, "%s/etcd.db", out->directory);
            return true;
        }
    }
    return usher_error_errno(err, errno, "cannot create a temporary directory in %s", parent);
}

void scratch_close(struct scratch *scratch)
{
    remove_tree(scratch->directory);
    close(scratch->fd);
}

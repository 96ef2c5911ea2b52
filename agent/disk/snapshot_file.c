#include "usher/disk/snapshot_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "usher/core/join/restore_objection.h"
#include "usher/core/join/trial_protocol.h"
#include "usher/disk/data_health.h"
#include "usher/disk/snapshot_checksum.h"
#include "usher/util/text_file.h"

#define STAGED_PREFIX ".usher-request-"

enum { MB = 1000 * 1000 };

void snapshot_file_read(const char *path, struct snapshot_file *out)
{
    unsigned char sum[SNAPSHOT_CHECKSUM_BYTES];
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat file;

    *out = (struct snapshot_file){0};
    if (fd < 0)
        return;
    if (fstat(fd, &file) == 0)
        out->bytes = file.st_size;
    if (out->bytes > SNAPSHOT_CHECKSUM_BYTES &&
        pread(fd, sum, sizeof sum, out->bytes - SNAPSHOT_CHECKSUM_BYTES) == (ssize_t)sizeof sum)
        for (size_t i = 0; i < sizeof sum; i++)
            snprintf(out->sha256 + 2 * i, 3, "%02x", sum[i]);
    close(fd);
    out->revision = data_file_revision(path);
    out->key_revision = data_file_key_revision(path);
    out->has_auth = data_file_has_auth(path);
    data_cluster_version(path, out->version);
}

void snapshot_file_staged_path(const char *data_dir, const char *id, char out[STAGED_PATH_BYTES])
{
    snprintf(out, STAGED_PATH_BYTES, "%s/" STAGED_PREFIX "%.32s.db", data_dir, id);
}

static bool is_same_file(const char *a, const char *b)
{
    struct stat first, second;

    return stat(a, &first) == 0 && stat(b, &second) == 0 && first.st_dev == second.st_dev &&
           first.st_ino == second.st_ino;
}

bool snapshot_file_offer(const char *data_dir, const char *id, struct usher_error *err)
{
    char staged[STAGED_PATH_BYTES], offered[STAGED_PATH_BYTES];

    snapshot_file_staged_path(data_dir, id, staged);
    snprintf(offered, sizeof offered, "%s/" RESTORE_SNAPSHOT, data_dir);
    if (is_same_file(staged, offered))
        return true;
    if (!text_file_remove(offered, err))
        return false;
    /* Some file systems have no hard links. */
    return link(staged, offered) == 0 || symlink(strrchr(staged, '/') + 1, offered) == 0 ||
           usher_error_errno(err, errno, "cannot link the snapshot %s to %s", staged, offered);
}

void snapshot_file_discard_staged(const char *data_dir, const char *keep_id)
{
    DIR *directory = opendir(data_dir);
    const struct dirent *entry;
    size_t prefix_bytes = strlen(STAGED_PREFIX);

    if (directory == NULL)
        return;
    while ((entry = readdir(directory)) != NULL)
        if (strncmp(entry->d_name, STAGED_PREFIX, prefix_bytes) == 0 &&
            (keep_id[0] == '\0' || strncmp(entry->d_name + prefix_bytes, keep_id, strlen(keep_id)) != 0))
            (void)unlinkat(dirfd(directory), entry->d_name, 0);
    closedir(directory);
}

bool restore_space_is_sufficient(const char *data_dir, uint64_t snapshot_bytes, struct usher_error *err)
{
    uint64_t free_bytes, needed_bytes = 2 * snapshot_bytes + RESTORE_LOG_BYTES;
    struct statvfs disk;

    if (statvfs(data_dir, &disk) != 0)
        return true;
    free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
    if (free_bytes >= needed_bytes)
        return true;
    usher_error_set(err, "there is no room to restore it here"); /* installed kubectl plugins match this */
    usher_error_seen(err, "the restore needs %" PRIu64 " MB in %s, and %" PRIu64 " MB are free", needed_bytes / MB,
                     data_dir, free_bytes / MB);
    return usher_error_next(err, "expand this volume");
}

#include "usher/disk/restore_space.h"

#include <inttypes.h>
#include <sys/statvfs.h>

#include "usher/core/join/restore_objection.h"

enum { MB = 1000 * 1000 };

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

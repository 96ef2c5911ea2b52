#include "usher/disk/restore_space.h"

#include <sys/statvfs.h>

#include "usher/core/join/restore_objection.h"
#include "usher/util/text_parts.h"

enum { MB = 1000 * 1000 };

bool restore_space_is_sufficient(const char *data_dir, uint64_t snapshot_bytes, struct usher_error *err)
{
    uint64_t free_bytes, needed_bytes = 2 * snapshot_bytes + RESTORE_LOG_BYTES;
    struct statvfs disk;

    if (statvfs(data_dir, &disk) != 0)
        return true;
    free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
    /* Installed kubectl plugins match the first sentence. */
    return free_bytes >= needed_bytes ||
           usher_error_set(err,
                           "there is no room to restore it here" TEXT_SEEN
                           "the restore needs %llu MB in %s, and %llu MB are free" TEXT_NEXT "expand this volume",
                           (unsigned long long)(needed_bytes / MB), data_dir, (unsigned long long)(free_bytes / MB));
}

#include "change_spool.h"

#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

enum { FREE_SPACE_DIVISOR = 4 };

struct spooled { /* followed by `bytes` */
    uint64_t revision, position, bytes, is_delete;
};

void change_spool_open(struct change_spool *spool, const char *path)
{
    struct statvfs disk;

    if (work_file_open(&spool->file, path, NULL) && fstatvfs(spool->file.atomic.fd, &disk) == 0)
        spool->limit_bytes = (uint64_t)disk.f_bavail * disk.f_frsize / FREE_SPACE_DIVISOR;
    else
        work_file_close(&spool->file);
}

void change_spool_add(struct change_spool *spool, const struct change *change)
{
    struct byte_view data = change->is_delete ? change->key : change->record;
    const struct spooled head = {change->revision, change->position, data.bytes, change->is_delete};
    struct work_file *file = &spool->file;

    if (file->is_open &&
        (file->bytes + data.bytes > spool->limit_bytes || !work_file_append(file, &head, sizeof head, NULL) ||
         !work_file_append(file, data.at, data.bytes, NULL)))
        work_file_close(file);
}

bool change_spool_finish(struct change_spool *spool)
{
    if (spool->file.is_open && !work_file_flush(&spool->file, NULL))
        work_file_close(&spool->file);
    return spool->file.is_open;
}

/* Delivers the whole changes in the block, and advances *at past them. *out_bytes is what the next block needs. */
static bool replay_block(struct byte_view block, const struct change_sink *sink, uint64_t *at, size_t *out_bytes,
                         struct usher_error *err)
{
    struct spooled head;

    for (size_t done = 0; done + sizeof head <= block.bytes; done += *out_bytes, *at += *out_bytes) {
        struct change change;

        memcpy(&head, block.at + done, sizeof head);
        *out_bytes = sizeof head + head.bytes;
        if (*out_bytes > block.bytes - done)
            break;
        change = (struct change){.revision = head.revision, .position = head.position, .is_delete = head.is_delete};
        *(head.is_delete ? &change.key : &change.record) =
            (struct byte_view){block.at + done + sizeof head, head.bytes};
        if (!sink->take(sink->self, &change, err))
            return false;
    }
    return true;
}

bool change_spool_replay(struct change_spool *spool, const struct change_sink *sink, struct usher_error *err)
{
    size_t needed_bytes = 0;
    bool is_ok = true;

    for (uint64_t at = 0; is_ok && at < spool->file.bytes;) {
        size_t wanted = needed_bytes + WORK_BUFFER_BYTES;
        size_t bytes = spool->file.bytes - at < wanted ? (size_t)(spool->file.bytes - at) : wanted;
        uint8_t *block = malloc(bytes);

        if (block == NULL)
            return usher_error_set(err, "out of memory");
        is_ok = work_file_read(&spool->file, at, block, bytes, err) &&
                replay_block((struct byte_view){block, bytes}, sink, &at, &needed_bytes, err);
        free(block);
    }
    return is_ok;
}

#include "work_file.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

bool work_file_open(struct work_file *file, const char *path, struct usher_error *err)
{
    file->is_open = true;
    file->bytes = file->buffered_bytes = 0;
    return atomic_file_begin(&file->atomic, path, err);
}

bool work_file_flush(struct work_file *file, struct usher_error *err)
{
    size_t bytes = file->buffered_bytes;

    file->buffered_bytes = 0;
    return bytes == 0 || (atomic_file_has_space(&file->atomic, bytes, err) &&
                          atomic_file_write(&file->atomic, file->buffer, bytes, err));
}

bool work_file_append(struct work_file *file, const void *data, size_t bytes, struct usher_error *err)
{
    for (size_t done = 0; done < bytes;) {
        size_t free_bytes = sizeof file->buffer - file->buffered_bytes;
        size_t count = bytes - done < free_bytes ? bytes - done : free_bytes;

        memcpy(file->buffer + file->buffered_bytes, (const uint8_t *)data + done, count);
        file->buffered_bytes += count;
        file->bytes += count;
        done += count;
        if (count == free_bytes && !work_file_flush(file, err))
            return false;
    }
    return true;
}

bool work_file_read(struct work_file *file, uint64_t at, void *out, size_t bytes, struct usher_error *err)
{
    ssize_t count;

    if (!work_file_flush(file, err))
        return false;
    count = pread(file->atomic.fd, out, bytes, (off_t)at);
    return count == (ssize_t)bytes ||
           usher_error_errno(err, count < 0 ? errno : ENODATA, "cannot read a temporary file of %s", file->atomic.path);
}

void work_file_close(struct work_file *file)
{
    if (file->is_open)
        atomic_file_close(&file->atomic);
    file->is_open = false;
}

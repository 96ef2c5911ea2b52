/* A buffered file that is appended to and read back. It has no name until it is committed (atomic_file.h), so neither a
 * failure nor a kill leaves it behind. Each write first checks that etcd's reserve stays free. */
#pragma once

#include "usher/util/atomic_file.h"

enum { WORK_BUFFER_BYTES = 256 * 1024 };

/* A zeroed struct is closed. */
struct work_file {
    struct atomic_file atomic;
    bool is_open;
    uint64_t bytes; /* appended so far */
    size_t buffered_bytes;
    uint8_t buffer[WORK_BUFFER_BYTES];
};

/* Creates the file in the directory of `path`, which is borrowed. Always call work_file_close() afterwards. */
USHER_MUST_CHECK bool work_file_open(struct work_file *file, const char *path, struct usher_error *err);
USHER_MUST_CHECK bool work_file_append(struct work_file *file, const void *data, size_t bytes, struct usher_error *err);
USHER_MUST_CHECK bool work_file_flush(struct work_file *file, struct usher_error *err);
/* Reads exactly `bytes`, which were appended before. */
USHER_MUST_CHECK bool work_file_read(struct work_file *file, uint64_t at, void *out, size_t bytes,
                                     struct usher_error *err);
/* Frees the file's space, unless it was committed. May be repeated. */
void work_file_close(struct work_file *file);

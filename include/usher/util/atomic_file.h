/* A file of any size that is seen only when it is whole: what stood under its name stays until then, and is replaced in
 * one step. Meanwhile it has no name at all, so that not even a kill -9 leaves half of it. Where the file system knows
 * no nameless files (NFS), it has one beside `path`, WHOLE_FILE_PART and six letters, which every other end takes away;
 * after a kill -9 the next whole_file_begin() in that directory does. */
#ifndef USHER_UTIL_ATOMIC_FILE_H
#define USHER_UTIL_ATOMIC_FILE_H

#include <stddef.h>
#include <stdint.h>

#include "usher/util/error.h"

#define WHOLE_FILE_PART "etcd-usher-part-"

struct whole_file {
    int fd, directory; /* -1 = none */
    const char *path;  /* borrowed */
    char temporary[4096];
    uint64_t unsynced_bytes;
};

/* Mode 0600. False also when `path` names what is no regular file: nobody means to replace a device or a directory.
 * From now on a limit on files' sizes is an error as a full disk is, and no signal that ends the process. */
USHER_MUST_CHECK bool whole_file_begin(struct whole_file *file, const char *path, struct usher_error *err);
/* Would so many bytes fit, and leave WHOLE_FILE_SPARE_BYTES? */
USHER_MUST_CHECK bool whole_file_has_room(const struct whole_file *file, uint64_t bytes, struct usher_error *err);
USHER_MUST_CHECK bool whole_file_add(struct whole_file *file, const void *data, size_t bytes, struct usher_error *err);
/* It is whole: durable, under its name. */
USHER_MUST_CHECK bool whole_file_keep(struct whole_file *file, struct usher_error *err);
/* The same, but it replaces nothing: what stands under its name meanwhile stays, and this fails. */
USHER_MUST_CHECK bool whole_file_keep_new(struct whole_file *file, struct usher_error *err);
/* Ends each life, also one that whole_file_begin() refused: what was not kept is gone. */
void whole_file_drop(struct whole_file *file);

/* An etcd on the same file system needs that much for the next piece of its log, and ends without it. */
enum { WHOLE_FILE_SPARE_BYTES = 64 * 1024 * 1024 };

#endif

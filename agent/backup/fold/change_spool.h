/* A local copy of changes that are expensive to read again. It is only a cache: the changes of hours can exceed the
 * volume, so it gives up once it would take a quarter of the free space, or a write fails. */
#pragma once

#include "usher/volume/change.h"
#include "work_file.h"

/* A zeroed struct has given up. Always call work_file_close() on `file` afterwards. */
struct change_spool {
    struct work_file file; /* open = complete so far */
    uint64_t limit_bytes;
};

/* The temporary file is created in the directory of `path`. */
void change_spool_open(struct change_spool *spool, const char *path);
void change_spool_add(struct change_spool *spool, const struct change *change);
/* Call after the last change. Returns true if the copy is complete. */
USHER_MUST_CHECK bool change_spool_finish(struct change_spool *spool);
/* Requires a complete copy. A change has only its revision and position, and a put's record or a delete's key. */
USHER_MUST_CHECK bool change_spool_replay(struct change_spool *spool, const struct change_sink *sink,
                                          struct usher_error *err);

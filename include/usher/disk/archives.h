/* Lists, measures and deletes the archives that data_dir_archive() creates. An archive is a directory
 * usher-archive-TIME-WHY-MEMBER in the data directory. With a separate WAL directory it has a second half of the same
 * name next to that directory; both count as one archive. Without one, `wal_dir` is "" or NULL. */
#pragma once

#include <limits.h>
#include <stddef.h>

#include "usher/core/cluster/agent_report.h"
#include "usher/util/error.h"

#define ARCHIVE_WHY_REPLACED "replaced"

struct archive {
    char name[NAME_MAX + 1];
    char time[24];  /* RFC 3339; "" if the name does not contain one */
    char why[24];   /* "replaced", "removed", "damaged", ...; "" if the name does not say */
    uint64_t bytes; /* allocated on disk, both halves */
};

struct archive_list {
    size_t count;
    struct archive *archives; /* newest first */
};

/* True if the archive of this name holds data that a restore replaced. */
bool archive_is_replaced(const char *name);

/* Walks every archive, so call it rarely. Release `out` with archive_list_done(). On failure `out` is untouched. */
USHER_MUST_CHECK bool archive_list_read(const char *data_dir, const char *wal_dir, struct archive_list *out,
                                        struct usher_error *err);
void archive_list_done(struct archive_list *list);
struct archive_usage archive_list_usage(const struct archive_list *list);

/* Deletes both halves. After a failure the archive is still listed, so the call can be repeated. */
USHER_MUST_CHECK bool archive_delete(const char *data_dir, const char *wal_dir, const struct archive *archive,
                                     struct usher_error *err);

#include "usher/volume/data_dir.h"

#include <errno.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "usher/util/utc_time.h"
#include "usher/volume/data_paths.h"

enum { STAT_BLOCK_BYTES = 512 };

void archive_find_halves(const char *data_dir, const char *wal_dir, const char *name, struct archive_halves *out)
{
    snprintf(out->data, sizeof out->data, "%s/%s", data_dir, name);
    out->wal[0] = '\0';
    if (data_dir_has_separate_wal(data_dir, wal_dir))
        data_dir_wal_archive_path(wal_dir, name, out->wal);
}

static void parse_name(const char *name, struct archive *out)
{
    int64_t time_s;
    const char *rest = utc_time_read_compact(name + strlen(USHER_ARCHIVE_PREFIX), &time_s), *why, *dash;

    snprintf(out->name, sizeof out->name, "%s", name);
    if (rest == NULL || rest[0] != '-')
        return;
    utc_time_text(time_s, UTC_RFC3339, out->time);
    why = rest + 1;
    dash = strchr(strncmp(why, "by-", 3) == 0 ? why + 3 : why, '-'); /* "by-permit" */
    if (dash != NULL)
        snprintf(out->why, sizeof out->why, "%.*s", (int)(dash - why), why);
}

/* Files that are deleted during the walk count as empty. */
static bool add_disk_usage(char *path, uint64_t *bytes, struct usher_error *err)
{
    char *const roots[] = {path, NULL};
    FTS *walk = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    const FTSENT *entry;
    int error = 0;

    if (walk == NULL)
        return usher_error_errno(err, errno, "cannot read %s", path);
    while (error == 0 && (entry = fts_read(walk)) != NULL) {
        if (entry->fts_info == FTS_F)
            *bytes += (uint64_t)entry->fts_statp->st_blocks * STAT_BLOCK_BYTES;
        else if ((entry->fts_info == FTS_DNR || entry->fts_info == FTS_NS || entry->fts_info == FTS_ERR) &&
                 entry->fts_errno != ENOENT)
            error = entry->fts_errno;
    }
    (void)fts_close(walk);
    return error == 0 || usher_error_errno(err, error, "cannot read %s", path);
}

static bool read_archive(const char *data_dir, const char *wal_dir, const char *name, struct archive *out,
                         struct usher_error *err)
{
    struct archive_halves halves = {0};

    parse_name(name, out);
    archive_find_halves(data_dir, wal_dir, name, &halves);
    return add_disk_usage(halves.data, &out->bytes, err) &&
           (halves.wal[0] == '\0' || add_disk_usage(halves.wal, &out->bytes, err));
}

bool archive_list_read(const char *data_dir, const char *wal_dir, struct archive_list *out, struct usher_error *err)
{
    struct dirent **entries = NULL;
    int count = data_dir_scan_archives(data_dir, &entries);
    struct archive *archives;
    bool is_read;

    if (count < 0)
        return usher_error_errno(err, errno, "cannot read %s", data_dir);
    archives = calloc((size_t)count + 1, sizeof *archives);
    is_read = archives != NULL;
    if (!is_read)
        usher_error_set(err, "out of memory");
    for (int i = 0; i < count && is_read; i++)
        is_read = read_archive(data_dir, wal_dir, entries[i]->d_name, &archives[i], err);
    data_dir_free_entries(entries, count);
    if (is_read)
        *out = (struct archive_list){(size_t)count, archives};
    else
        free(archives);
    return is_read;
}

void archive_list_done(struct archive_list *list)
{
    free(list->archives);
    *list = (struct archive_list){0};
}

struct archive_usage archive_list_usage(const struct archive_list *list)
{
    struct archive_usage usage = {.is_known = true, .count = list->count};

    for (size_t i = 0; i < list->count; i++) {
        usage.bytes += list->archives[i].bytes;
        if (archive_is_replaced(list->archives[i].name)) {
            usage.replaced_count++;
            usage.replaced_bytes += list->archives[i].bytes;
        }
    }
    return usage;
}

/* Where etcd keeps its files. `wal_dir` is etcd's --wal-dir; NULL or "" if that is not set. */
#pragma once

#include <dirent.h>
#include <limits.h>
#include <stdio.h>

#include "usher/cluster/ids.h"
#include "usher/util/error.h"

enum { PATH_TEXT_BYTES = 4096 };

static inline void data_path_of_wal(const char *data_dir, const char *wal_dir, char out[PATH_TEXT_BYTES])
{
    if (wal_dir != NULL && wal_dir[0] != '\0')
        snprintf(out, PATH_TEXT_BYTES, "%s", wal_dir);
    else
        snprintf(out, PATH_TEXT_BYTES, "%s/member/wal", data_dir);
}

static inline void data_path_of_database(const char *data_dir, char out[PATH_TEXT_BYTES])
{
    snprintf(out, PATH_TEXT_BYTES, "%s/member/snap/db", data_dir);
}

/* -- archives -- */
/* The archives in `data_dir`, newest first. Returns their number, or -1 with errno. Release them with
 * data_dir_free_entries(). */
int data_dir_scan_archives(const char *data_dir, struct dirent ***out_entries);
void data_dir_free_entries(struct dirent **entries, int count);
/* TRI_YES: `out_name` is that of the newest one. TRI_UNKNOWN, with errno: the directory cannot be listed. */
enum tri data_dir_newest_archive(const char *data_dir, char out_name[NAME_MAX + 1]);

/* True if `wal_dir` is set and is outside member/. */
bool data_dir_has_separate_wal(const char *data_dir, const char *wal_dir);
/* The directory that holds an archive's WAL when the WAL directory is separate. */
void data_dir_wal_archive_path(const char *wal_dir, const char *archive_name, char out[PATH_TEXT_BYTES]);

/* The paths of an archive's halves. */
struct archive_halves {
    char data[PATH_TEXT_BYTES];
    char wal[PATH_TEXT_BYTES]; /* "" without a separate WAL directory */
};

void archive_find_halves(const char *data_dir, const char *wal_dir, const char *name, struct archive_halves *out);

/* Deletes recursively, without following symbolic links. A path that does not exist is a success. */
USHER_MUST_CHECK bool data_dir_remove_tree(const char *path, struct usher_error *err);

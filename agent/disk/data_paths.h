/* Where etcd keeps its files. `wal_dir` is etcd's --wal-dir; NULL or "" if that is not set. */
#pragma once

#include <stdio.h>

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

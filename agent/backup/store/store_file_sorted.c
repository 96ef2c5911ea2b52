/* A directory has no order, and may have more names than fit into memory. So each pass over it collects the lowest
 * names that have not been visited yet. */
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store_parts.h"

/* gcc 12's analyzer loses a pointer stored at a variable index, and reports each name as leaked. */
#ifndef __clang__
#pragma GCC diagnostic ignored "-Wanalyzer-malloc-leak"
#endif

enum { BATCH_NAMES = 192 * 1024 }; /* 17 MB of segments' names */

struct batch {
    char **names; /* BATCH_NAMES of them; the first `count` are owned */
    size_t count;
    char after[NAME_MAX + 1];
    char highest[NAME_MAX + 1]; /* greater names wait for the next pass; "" = there are none */
};

static int compare_names(const void *a, const void *b) { return strcmp(*(char *const *)a, *(char *const *)b); }

static void keep_first(struct batch *batch, size_t count)
{
    while (batch->count > count)
        free(batch->names[--batch->count]);
}

static bool add_name(struct batch *batch, const char *name, struct usher_error *err)
{
    if (strcmp(name, batch->after) <= 0 || (batch->highest[0] != '\0' && strcmp(name, batch->highest) > 0))
        return true;
    batch->names[batch->count] = strdup(name);
    if (batch->names[batch->count] == NULL)
        return usher_error_set(err, "out of memory");
    if (++batch->count < BATCH_NAMES)
        return true;
    qsort(batch->names, batch->count, sizeof *batch->names, compare_names);
    keep_first(batch, BATCH_NAMES / 2);
    snprintf(batch->highest, sizeof batch->highest, "%s", batch->names[batch->count - 1]);
    return true;
}

static bool collect(DIR *entries, const char *directory, struct batch *batch, struct usher_error *err)
{
    const struct dirent *entry;

    batch->highest[0] = '\0';
    rewinddir(entries);
    while (errno = 0, (entry = readdir(entries)) != NULL)
        if (!add_name(batch, entry->d_name, err))
            return false;
    if (errno != 0)
        return usher_error_errno(err, errno, "cannot read %s", directory);
    qsort(batch->names, batch->count, sizeof *batch->names, compare_names);
    return true;
}

static bool walk(DIR *entries, const char *directory, struct batch *batch, const struct folder_visitor *visitor,
                 struct usher_error *err)
{
    bool is_good;

    do {
        is_good = collect(entries, directory, batch, err);
        for (size_t i = 0; is_good && i < batch->count && !folder_visitor_has_enough(visitor); i++)
            is_good = store_file_visit(dirfd(entries), batch->names[i], visitor, err);
        keep_first(batch, 0);
        memcpy(batch->after, batch->highest, sizeof batch->after);
    } while (is_good && batch->highest[0] != '\0' && !folder_visitor_has_enough(visitor));
    return is_good;
}

bool store_file_walk_sorted(const char *directory, const struct folder_visitor *visitor, struct usher_error *err)
{
    struct batch batch = {0};
    DIR *entries = opendir(directory);
    bool is_done;

    if (entries == NULL)
        return store_file_directory_error(directory, errno, err);
    snprintf(batch.after, sizeof batch.after, "%s", visitor->after != NULL ? visitor->after : "");
    batch.names = calloc(BATCH_NAMES, sizeof *batch.names);
    is_done =
        batch.names != NULL ? walk(entries, directory, &batch, visitor, err) : usher_error_set(err, "out of memory");
    free(batch.names);
    closedir(entries);
    return is_done;
}

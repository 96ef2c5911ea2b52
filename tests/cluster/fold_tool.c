/* fold_tool BASE LATER REVISION OUT: folds the snapshot BASE with the changes in the history of the snapshot LATER. */
#include <stdio.h>
#include <stdlib.h>

#include "usher/disk/snapshot_history.h"

static bool replay(void *path, uint64_t first, uint64_t last, const struct change_sink *sink, struct usher_error *err)
{
    return snapshot_history_replay(path, first, last, sink, err);
}

int main(int count, char **words)
{
    struct usher_error err = {0};

    if (count != 5)
        return 2;
    const struct change_source later = {words[2], replay};
    const struct fold_request request = {
        .base_path = words[1], .later = &later, .revision = strtoull(words[3], NULL, 10), .out_path = words[4]};

    if (snapshot_fold(&request, &err))
        return 0;
    fprintf(stderr, "%s\n", err.text);
    return 1;
}

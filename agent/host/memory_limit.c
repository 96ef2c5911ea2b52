#include "usher/host/memory_limit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "usher/host/text_file.h"

enum { FILE_BYTES = 64 * 1024, FULL_PATH_BYTES = 4096 };

/* A line is "ID:CONTROLLERS:PATH". A host with both versions has the memory controller in version 1. */
bool memory_cgroup_parse(const char *text, char out_path[MEMORY_CGROUP_BYTES], bool *out_is_v1)
{
    const char *v1 = strstr(text, ":memory:/"), *v2 = strncmp(text, "0::/", 4) == 0 ? text : strstr(text, "\n0::/");
    const char *line = v1 != NULL ? v1 : v2, *path = line != NULL ? strchr(line, '/') : NULL;
    size_t length = path != NULL ? strcspn(path, "\n") : 0;

    if (length == 0 || length >= MEMORY_CGROUP_BYTES)
        return false;
    memcpy(out_path, path, length);
    out_path[length] = '\0';
    *out_is_v1 = v1 != NULL;
    return true;
}

/* "max", and a file that cannot be read, are no limit. */
static uint64_t read_limit(const char *path)
{
    struct bounded_text text;
    uint64_t limit = 0;

    bounded_text_init(&text, FILE_BYTES);
    if (text_file_read(path, FILE_BYTES, &text, NULL) == TEXT_FILE_READ)
        limit = strtoull(bounded_text_c(&text), NULL, 10);
    bounded_text_done(&text);
    return limit > 0 ? limit : UINT64_MAX;
}

/* A container without a cgroup namespace sees the host's path, and has its own cgroup mounted as the root: the walk ends there too. */
static uint64_t cgroup_limit(const char *root)
{
    char path[FULL_PATH_BYTES], group[MEMORY_CGROUP_BYTES];
    struct bounded_text text;
    uint64_t lowest = UINT64_MAX;
    bool is_v1 = false, has_group;

    snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    bounded_text_init(&text, FILE_BYTES);
    has_group =
        text_file_read(path, FILE_BYTES, &text, NULL) == TEXT_FILE_READ && memory_cgroup_parse(bounded_text_c(&text), group, &is_v1);
    bounded_text_done(&text);
    while (has_group) {
        char *slash = strrchr(group, '/');
        uint64_t limit;
        snprintf(path, sizeof path, "%s/sys/fs/cgroup%s%s/%s", root, is_v1 ? "/memory" : "", group,
                 is_v1 ? "memory.limit_in_bytes" : "memory.max");
        limit = read_limit(path);
        lowest = limit < lowest ? limit : lowest;
        has_group = slash != NULL;
        if (has_group)
            *slash = '\0';
    }
    return lowest;
}

uint64_t memory_limit_bytes(const char *root)
{
    uint64_t limit = cgroup_limit(root);
    struct rlimit resident;

    return getrlimit(RLIMIT_RSS, &resident) == 0 && resident.rlim_cur < limit ? resident.rlim_cur : limit;
}

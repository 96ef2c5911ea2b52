#include "usher/util/memory_limit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "usher/util/text_file.h"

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

/* Lowers *lowest to the limit in the file. UNREADABLE, with err set, also if it contains neither a number nor "max". */
static enum text_file_state read_limit(const char *path, uint64_t *lowest, struct usher_error *err)
{
    struct bounded_text text = {.max_bytes = FILE_BYTES};
    enum text_file_state state = text_file_read(path, FILE_BYTES, &text, err);

    if (state == TEXT_FILE_READ && strcmp(bounded_text_c(&text), "max\n") != 0) {
        char *end;
        uint64_t limit = strtoull(bounded_text_c(&text), &end, 10);
        if (limit == 0 || bounded_text_c(&text)[0] == '-' || (*end != '\n' && *end != '\0')) {
            usher_error_set(err, "%s does not contain a memory limit", path);
            state = TEXT_FILE_UNREADABLE;
        } else if (limit < *lowest) {
            *lowest = limit;
        }
    }
    bounded_text_done(&text);
    return state;
}

static bool find_group(const char *root, char out_group[MEMORY_CGROUP_BYTES], bool *out_is_v1, struct usher_error *err)
{
    char path[FULL_PATH_BYTES];
    enum text_file_state state;
    struct bounded_text text = {.max_bytes = FILE_BYTES};
    bool is_found;

    snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    state = text_file_read(path, FILE_BYTES, &text, err);
    is_found = state == TEXT_FILE_READ && memory_cgroup_parse(bounded_text_c(&text), out_group, out_is_v1);
    bounded_text_done(&text);
    if (!is_found && state != TEXT_FILE_UNREADABLE)
        usher_error_set(err, "%s %s", path, state == TEXT_FILE_ABSENT ? "does not exist" : "lists no memory cgroup");
    return is_found;
}

/* Walks up to the root: without a cgroup namespace, a container sees the host's path but its own cgroup as root. */
static bool read_cgroup_limit(const char *root, uint64_t *lowest, struct usher_error *err)
{
    char path[FULL_PATH_BYTES], group[MEMORY_CGROUP_BYTES];
    bool is_v1 = false, has_group = true, has_file = false, is_readable = true;

    if (!find_group(root, group, &is_v1, err))
        return false;
    while (has_group) {
        char *slash = strrchr(group, '/');
        enum text_file_state state;
        snprintf(path, sizeof path, "%s/sys/fs/cgroup%s%s/%s", root, is_v1 ? "/memory" : "", group,
                 is_v1 ? "memory.limit_in_bytes" : "memory.max");
        state = read_limit(path, lowest, err);
        has_file |= state != TEXT_FILE_ABSENT;
        is_readable &= state != TEXT_FILE_UNREADABLE;
        has_group = slash != NULL;
        if (has_group)
            *slash = '\0';
    }
    if (has_file)
        return is_readable;
    /* In version 2, the root cgroup and cgroups without the memory controller have no memory.max, and no limit. */
    snprintf(path, sizeof path, "%s/sys/fs/cgroup/cgroup.controllers", root);
    return (!is_v1 && access(path, F_OK) == 0) ||
           usher_error_set(err, "the memory cgroup is not mounted under %s/sys/fs/cgroup", root);
}

bool memory_limit_read(const char *root, uint64_t *out_bytes, struct usher_error *err)
{
    struct rlimit resident;

    *out_bytes =
        getrlimit(RLIMIT_RSS, &resident) == 0 && resident.rlim_cur != RLIM_INFINITY ? resident.rlim_cur : UINT64_MAX;
    return read_cgroup_limit(root, out_bytes, err);
}

/* Reports what only etcd's container knows about a restore: the quota, and which restore tool the image has. The agent
 * checks a snapshot against both before it stops any member. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/core/join/trial_protocol.h"

static bool is_executable_in(const char *directory, size_t length, const char *name)
{
    char path[PATH_TEXT_BYTES];

    if (length >= sizeof path)
        return false;
    memcpy(path, directory, length);
    return concatenate(path + length, sizeof path - length, "/", name, END) && access(path, X_OK) == 0;
}

/* Where restore.c looks for it: beside etcd, or on the PATH if etcd is found there. */
static bool has_tool(const char *program, const char *name)
{
    const char *slash = strrchr(program, '/'), *path = getenv("PATH");

    if (slash != NULL)
        return is_executable_in(program, (size_t)(slash - program), name);
    for (path = path != NULL ? path : "/usr/local/bin:/bin:/usr/bin"; *path != '\0'; path += *path == ':' ? 1 : 0) {
        size_t length = strcspn(path, ":");
        if (is_executable_in(path, length, name))
            return true;
        path += length;
    }
    return false;
}

void report_etcd_limits(char **argv)
{
    const char *program = program_of(argv), *quota = etcd_quota(argv);

    if (program != NULL)
        (void)write_in_plan_directory(ETCD_TOOL_FILE, has_tool(program, "etcdutl")   ? "etcdutl"
                                                      : has_tool(program, "etcdctl") ? "etcdctl"
                                                                                     : "none");
    if (!is_etcd(argv[0]) || etcd_config_file(argv) != NULL) /* a script or a config file may set another quota */
        return;
    (void)write_in_plan_directory(ETCD_QUOTA_FILE, quota != NULL ? quota : "0");
}

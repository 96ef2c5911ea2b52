/* Reports what only etcd's container knows about a restore: the quota, and which restore tool the image has. The agent
 * checks a snapshot against both before it stops any member. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/core/cluster/etcd_flags.h"
#include "usher/core/join/trial_protocol.h"

static bool is_executable_in(const char *directory, size_t length, const char *name)
{
    char path[4096];
    size_t name_bytes = strlen(name) + 1;

    if (length + 1 + name_bytes > sizeof path)
        return false;
    memcpy(path, directory, length);
    path[length] = '/';
    memcpy(path + length + 1, name, name_bytes);
    return access(path, X_OK) == 0;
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
    const char *program = program_of(argv), *quota;

    if (program != NULL)
        (void)write_in_plan_directory(ETCD_TOOL_FILE, has_tool(program, "etcdutl")   ? "etcdutl"
                                                      : has_tool(program, "etcdctl") ? "etcdctl"
                                                                                     : "none");
    if (!is_etcd(argv[0]) ||
        /* a script or a config file may set another quota */
        etcd_setting_value(argv, "config-file", "ETCD_CONFIG_FILE") != NULL)
        return;
    quota = etcd_setting_value(argv, etcd_flag_name(FLAG_QUOTA), "ETCD_QUOTA_BACKEND_BYTES");
    (void)write_in_plan_directory(ETCD_QUOTA_FILE, quota != NULL ? quota : "0");
}

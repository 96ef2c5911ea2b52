/* `etcd-usher install DIR`: copies the launcher from this program's directory to DIR, which other containers share. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "usher/command/commands.h"
#include "usher/command/common.h"
#include "usher/command/help.h"
#include "usher/util/text_file.h"

enum { LAUNCHER_BYTES = 4 * 1024 * 1024, INSTALLED_MODE = 0755 };

static bool install(const char *directory, struct usher_error *err)
{
    char own[PATH_BYTES], from[PATH_BYTES + 32], to[PATH_BYTES + 32];
    ssize_t length = readlink("/proc/self/exe", own, sizeof own - 1);
    struct bounded_text text;
    struct stat entry;
    char *slash;
    bool is_done = false;

    if (stat(directory, &entry) == 0 && !S_ISDIR(entry.st_mode))
        return usher_error_set(err, "%s is not a directory", directory);
    if (length < 0)
        return usher_error_errno(err, errno, "cannot determine the path of this executable");
    own[length] = '\0';
    slash = strrchr(own, '/');
    if (slash != NULL)
        *slash = '\0';
    snprintf(from, sizeof from, "%s/etcd-usher-exec", own);
    snprintf(to, sizeof to, "%s/etcd-usher-exec", directory);
    bounded_text_init(&text, LAUNCHER_BYTES);
    switch (text_file_read(from, LAUNCHER_BYTES, &text, err)) {
    case TEXT_FILE_READ:
        is_done = text_file_write(to, bounded_text_c(&text), text.length_bytes, INSTALLED_MODE, false, err);
        break;
    case TEXT_FILE_ABSENT:
        is_done = usher_error_set(err, "the launcher %s is missing", from);
        break;
    case TEXT_FILE_UNREADABLE:
    case TEXT_FILE_UNKNOWN:
        is_done = false;
        break;
    }
    bounded_text_done(&text);
    if (!is_done || access(to, X_OK) == 0 || errno != EACCES)
        return is_done;
    return usher_error_set(
        err,
        "%s cannot be executed: %s is mounted noexec, possibly inherited from the node's /var/lib/kubelet. Use "
        "`emptyDir: {medium: Memory}` for this volume, which is a separate mount",
        to, directory);
}

enum usher_exit command_install(int argc, char *argv[])
{
    struct usher_error err = {0};

    if (argc != 2 || argv[1][0] == '-')
        return help_usage_error("install");
    return command_end("install", install(argv[1], &err) ? USHER_EXIT_DONE : USHER_EXIT_FAILED, &err);
}

/* The commands that prepare a pod's other containers, or keep a helper pod running. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "usher/cli/command.h"
#include "usher/launcher/control_protocol.h"
#include "usher/server/control.h"
#include "usher/sidecar/entry_points.h"
#include "usher/util/text_file.h"

/* `etcd-usher install`: copies the launcher from this program's directory to one that containers share. */
enum { LAUNCHER_BYTES = 4 * 1024 * 1024, INSTALLED_MODE = 0755 };

static bool install(const char *directory, struct usher_error *err)
{
    char own[PATH_BYTES], from[PATH_BYTES + 32], to[PATH_BYTES + 32];
    ssize_t length = readlink("/proc/self/exe", own, sizeof own - 1);
    struct bounded_text text = {.max_bytes = LAUNCHER_BYTES};
    struct stat entry;
    char *slash;
    enum text_file_state state;
    bool is_done;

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
    state = text_file_read(from, LAUNCHER_BYTES, &text, err);
    if (state == TEXT_FILE_ABSENT)
        usher_error_set(err, "the launcher %s is missing", from);
    is_done = state == TEXT_FILE_READ &&
              text_file_write(to, bounded_text_c(&text), text.length_bytes, INSTALLED_MODE, false, err);
    bounded_text_done(&text);
    if (!is_done || access(to, X_OK) == 0 || errno != EACCES)
        return is_done;
    return usher_error_set(
        err,
        "%s cannot be executed: %s is mounted noexec, possibly inherited from the node's /var/lib/kubelet. Use "
        "`emptyDir: {medium: Memory}` for this volume, which is a separate mount",
        to, directory);
}

/* The launcher must not start from the plan of an earlier run, which the sidecar discards before its first request to
 * any server. The wait has a limit because the kubelet cannot stop a pod during a postStart hook. */
static bool await_sidecar(const char *plan_dir, struct usher_error *err)
{
    enum { SIDECAR_START_MS = 60 * 1000, ASK_EVERY_MS = 10 };
    struct deadline deadline = deadline_in_ms(SIDECAR_START_MS);
    struct control_verdict verdict;

    while (!control_ask(plan_dir, CONTROL_STARTED, deadline, NULL, NULL, &verdict, NULL, NULL) ||
           verdict.exit != USHER_EXIT_DONE) {
        if (deadline_is_over(deadline))
            return usher_error_set(err, "no sidecar has started with --plan-dir=%s within %d s", plan_dir,
                                   SIDECAR_START_MS / 1000);
        poll(NULL, 0, ASK_EVERY_MS);
    }
    return true;
}

enum usher_exit command_install(const struct command *command, int argc, char *argv[])
{
    struct usher_error err = {0};
    bool waits = argc == 3 && strcmp(argv[1], "--wait") == 0;
    const char *directory = argv[argc - 1];
    bool is_done;

    if ((argc != 2 && !waits) || directory[0] == '-')
        return help_usage_error(command);
    is_done = install(directory, &err) && (!waits || await_sidecar(directory, &err));
    return command_end("install", is_done ? USHER_EXIT_DONE : USHER_EXIT_FAILED, &err);
}

/* `etcd-usher errand`: idles until a signal, to keep a pod for admin commands at a migration site without members. */
enum usher_exit command_errand(const struct command *command, int argc, char *argv[])
{
    sigset_t signals;
    int number;

    (void)argv;
    if (argc > 1)
        return help_usage_error(command);
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGHUP);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    sigwait(&signals, &number);
    return USHER_EXIT_DONE;
}

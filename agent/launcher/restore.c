/* Bootstraps from a snapshot. The restore tool next to etcd creates the data in a temporary directory. Only complete
 * data is renamed into place, member/ last, so the agent finds either an empty volume or a member's data. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/core/join/trial_protocol.h"

enum { STEP_MS = 20, NO_TOOL = 127 };

struct paths {
    const char *directory, *wal_directory, *done, *member;
    bool has_wal_dir; /* outside member/ */
};

static bool exists(const char *path) { return access(path, F_OK) == 0; }

static bool find_paths(const struct launch_plan *plan, struct paths *out)
{
    size_t length = strlen(plan->data_dir);

    out->directory = join3(plan->data_dir, "/" RESTORE_FOLDER, "");
    out->done = join3(plan->data_dir, "/" RESTORE_DONE, "");
    out->member = join3(plan->data_dir, "/member", "");
    if (out->directory == NULL || out->done == NULL || out->member == NULL)
        return false;
    out->has_wal_dir = plan->wal_dir[0] != '\0' && strncmp(plan->wal_dir, out->member, length + 7) != 0;
    out->wal_directory = out->has_wal_dir           ? join3(plan->wal_dir, RESTORE_FOLDER, "")
                         : plan->wal_dir[0] != '\0' ? join3(out->directory, plan->wal_dir + length, "")
                                                    : join3(out->directory, "/member/wal", "");
    return out->wal_directory != NULL;
}

/* An older tool lacks --bump-revision, and the etcdctl next to a newer etcd may be that of 3.4. */
static void drop_revision_bump(char **flag)
{
    *flag = NULL;
    print_message("the restore does not raise the revision: ",
                  "restart clients that watch keys, such as Kubernetes controllers", END);
}

static _Noreturn void exec_tool(const struct launch_plan *plan, const char *program, const struct paths *paths)
{
    bool bumps = strcmp(plan->restore_bump, "0") != 0;
    char *directory = join3(program, "", "");
    char *argv[] = {"etcdutl",
                    "snapshot",
                    "restore",
                    join3(plan->restore_from, "", ""),
                    join3("--data-dir=", paths->directory, ""),
                    join3("--wal-dir=", paths->wal_directory, ""),
                    join3("--name=", plan->name, ""),
                    join3("--initial-cluster=", plan->initial_cluster, ""),
                    join3("--initial-cluster-token=", plan->token, ""),
                    join3("--initial-advertise-peer-urls=", plan->peer_urls, ""),
                    NULL,
                    "--mark-compacted",
                    NULL};

    if (bumps && can_bump_revision(program))
        argv[10] = join3("--bump-revision=", plan->restore_bump, "");
    else if (bumps)
        drop_revision_bump(&argv[10]);
    directory[base_name(program) - program] = '\0';
    signal(SIGTERM, SIG_DFL);
    signal(SIGINT, SIG_DFL);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    execvp(join3(directory, argv[0], ""), argv);
    setenv("ETCDCTL_API", "3", 1); /* etcd 3.4 */
    if (argv[10] != NULL)
        drop_revision_bump(&argv[10]);
    execvp(join3(directory, "etcdctl", ""), argv);
    _exit(NO_TOOL);
}

/* Runs the restore tool. After a failure a retry may help, unless *out_is_final is set. */
static bool run_restore_tool(const struct launch_plan *plan, const char *program, const struct paths *paths,
                             const volatile sig_atomic_t *stop_signal, bool *out_is_final)
{
    int status = 0;
    pid_t child;

    remove_tree(paths->directory);
    if (paths->has_wal_dir)
        remove_tree(paths->wal_directory);
    child = fork();
    if (child == 0)
        exec_tool(plan, program, paths);
    while (child > 0 && waitpid(child, &status, WNOHANG) == 0) {
        if (*stop_signal != 0)
            kill(child, SIGKILL);
        poll(NULL, 0, STEP_MS);
    }
    if (child > 0 && status == 0 && exists(paths->directory)) {
        sync();
        return rename(paths->directory, paths->done) == 0;
    }
    if (child > 0)
        errno = 0;
    /* etcdctl 3.6 cannot restore: it prints its help and exits with 0. */
    *out_is_final = child > 0 && (status == 0 || (WIFEXITED(status) && WEXITSTATUS(status) == NO_TOOL));
    if (*out_is_final)
        print_message("refused: cannot restore the snapshot, because there is no etcdutl next to ", program,
                      ". Next: use an etcd image that includes etcdutl (up to 3.4: etcdctl)", END);
    return false;
}

/* Replaces empty directories only. */
static bool move_into_place(const struct launch_plan *plan, const struct paths *paths)
{
    static const char *const empty[] = {"/snap", "/wal", ""};

    if (paths->has_wal_dir && exists(paths->wal_directory) && rename(paths->wal_directory, plan->wal_dir) != 0)
        return false;
    for (size_t i = 0; i < sizeof empty / sizeof empty[0]; i++)
        (void)rmdir(join3(paths->member, empty[i], ""));
    if (rename(join3(paths->done, "/member", ""), paths->member) != 0)
        return false;
    (void)rmdir(paths->done);
    sync();
    return true;
}

bool restore_snapshot(const struct launch_plan *plan, const char *program, const volatile sig_atomic_t *stop_signal,
                      bool *out_is_final)
{
    struct paths paths;
    bool is_done;
    int lock;

    if (program == NULL || !find_paths(plan, &paths))
        return false;
    if (exists(join3(paths.member, "/snap/db", "")))
        return true;
    if (strcmp(plan->restore_bump, "0") != 0 && version_query_timed_out(program)) { /* it cannot be raised later */
        print_message("`etcd --version` timed out, and the restore needs the version to raise the revision: ",
                      "exiting, to be restarted", END);
        return false;
    }
    lock = open(plan->restore_from, O_RDONLY | O_CLOEXEC); /* tells the agent that the volume is no longer empty */
    is_done = lock >= 0 && flock(lock, LOCK_EX) == 0 &&
              (exists(paths.done) || run_restore_tool(plan, program, &paths, stop_signal, out_is_final)) &&
              move_into_place(plan, &paths);
    if (!is_done && !*out_is_final) /* errno is 0 where the tool failed: it has printed its own error */
        print_message("the snapshot was not restored, and no empty cluster is bootstrapped: ",
                      errno != 0 ? strerror(errno) : "etcd's restore tool failed", END);
    if (lock >= 0)
        close(lock);
    return is_done;
}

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

#include "trial.h"
#include "usher/launcher/trial_protocol.h"

enum { STEP_MS = 20, NO_TOOL = 127 };

#define MARKER "/restored-for" /* a symbolic link in RESTORE_TRIED, which is created atomically */

struct paths {
    struct trial_place output; /* of the tool */
    const char *done, *member;
    bool has_wal_dir;
};

static bool exists(const char *path) { return access(path, F_OK) == 0; }

static bool has_wal_outside_member(const struct launch_plan *plan)
{
    size_t length = strlen(plan->data_dir);

    return plan->wal_dir[0] != '\0' && (strncmp(plan->wal_dir, plan->data_dir, length) != 0 ||
                                        strncmp(plan->wal_dir + length, "/member", strlen("/member")) != 0);
}

bool restore_find_place(const struct launch_plan *plan, const char *name, struct trial_place *out)
{
    *out = (struct trial_place){.data_dir = join3(plan->data_dir, "/", name), .has_data = true};
    if (out->data_dir == NULL)
        return false;
    out->wal_dir = has_wal_outside_member(plan) ? join3(plan->wal_dir, name, "")
                   : plan->wal_dir[0] != '\0'   ? join3(out->data_dir, plan->wal_dir + strlen(plan->data_dir), "")
                                                : join3(out->data_dir, "/member/wal", "");
    return out->wal_dir != NULL;
}

static bool find_paths(const struct launch_plan *plan, struct paths *out)
{
    out->done = join3(plan->data_dir, "/" RESTORE_DONE, "");
    out->member = join3(plan->data_dir, "/member", "");
    out->has_wal_dir = has_wal_outside_member(plan);
    return out->done != NULL && out->member != NULL && restore_find_place(plan, RESTORE_FOLDER, &out->output);
}

/* --- The data of a trial (restore_trial.c) --- */
static bool describe_marker(const struct launch_plan *plan, char out_path[PATH_TEXT_BYTES],
                            char out_text[PATH_TEXT_BYTES])
{
    return concatenate(out_path, PATH_TEXT_BYTES, plan->data_dir, "/" RESTORE_TRIED MARKER, END) &&
           concatenate(out_text, PATH_TEXT_BYTES, plan->token, "+", plan->restore_bump, END);
}

bool restore_tried_data_fits(const struct launch_plan *plan)
{
    char path[PATH_TEXT_BYTES], wanted[PATH_TEXT_BYTES], found[PATH_TEXT_BYTES];
    ssize_t length = describe_marker(plan, path, wanted) ? readlink(path, found, sizeof found) : -1;

    return length > 0 && (size_t)length == strlen(wanted) && memcmp(found, wanted, (size_t)length) == 0;
}

bool restore_mark_tried_data(const struct launch_plan *plan)
{
    char path[PATH_TEXT_BYTES], text[PATH_TEXT_BYTES];

    sync();
    return describe_marker(plan, path, text) && symlink(text, path) == 0;
}

/* Makes the data that etcd was tried with the result of the tool. Data that does not fit the plan is deleted, because
 * the tool needs its space. The marker goes first, so that the tool runs again after an interruption. */
static bool take_tried_data(const struct launch_plan *plan, const struct paths *paths)
{
    struct trial_place tried;

    if (!restore_find_place(plan, RESTORE_TRIED, &tried))
        return false;
    if (restore_tried_data_fits(plan) && unlink(join3(tried.data_dir, MARKER, "")) == 0 &&
        (!paths->has_wal_dir || rename(tried.wal_dir, paths->output.wal_dir) == 0)) {
        if (paths->has_wal_dir)
            sync(); /* two file systems do not order their renames */
        if (rename(tried.data_dir, paths->done) == 0)
            return true;
    }
    remove_tree(tried.data_dir);
    remove_tree(tried.wal_dir);
    return false;
}

/* --- The restore tool --- */
/* An older tool lacks --bump-revision, and the etcdctl next to a newer etcd may be that of 3.4. */
static void drop_revision_bump(char **flag)
{
    *flag = NULL;
    print_message("the restore does not raise the revision: ",
                  "restart clients that watch keys, such as Kubernetes controllers", END);
}

_Noreturn void restore_exec_tool(const struct launch_plan *plan, const char *program, const char *snapshot,
                                 const struct trial_place *place)
{
    bool bumps = strcmp(plan->restore_bump, "0") != 0;
    char *directory = join3(program, "", "");
    char *argv[] = {"etcdutl",
                    "snapshot",
                    "restore",
                    join3(snapshot, "", ""),
                    join3("--data-dir=", place->data_dir, ""),
                    join3("--wal-dir=", place->wal_dir, ""),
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

    remove_tree(paths->output.data_dir);
    if (paths->has_wal_dir)
        remove_tree(paths->output.wal_dir);
    child = fork();
    if (child == 0)
        restore_exec_tool(plan, program, plan->restore_from, &paths->output);
    while (child > 0 && waitpid(child, &status, WNOHANG) == 0) {
        if (*stop_signal != 0)
            kill(child, SIGKILL);
        poll(NULL, 0, STEP_MS);
    }
    if (child > 0 && status == 0 && exists(paths->output.data_dir)) {
        sync();
        return rename(paths->output.data_dir, paths->done) == 0;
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

static void sync_directory(const char *path)
{
    int fd = path != NULL ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;

    if (fd < 0 || fsync(fd) != 0)
        sync();
    if (fd >= 0)
        close(fd);
}

/* Replaces empty directories only. The files are on disk already, so only the renames are synced: sync() would wait for
 * all writes of the machine, while no client is served. */
static bool move_into_place(const struct launch_plan *plan, const struct paths *paths)
{
    static const char *const empty[] = {"/snap", "/wal", ""};

    if (paths->has_wal_dir && exists(paths->output.wal_dir) && rename(paths->output.wal_dir, plan->wal_dir) != 0)
        return false;
    for (size_t i = 0; i < sizeof empty / sizeof empty[0]; i++)
        (void)rmdir(join3(paths->member, empty[i], ""));
    if (rename(join3(paths->done, "/member", ""), paths->member) != 0)
        return false;
    (void)rmdir(paths->done);
    if (paths->has_wal_dir)
        sync_directory(join3(plan->wal_dir, "/..", ""));
    sync_directory(plan->data_dir);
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
              (exists(paths.done) || take_tried_data(plan, &paths) ||
               run_restore_tool(plan, program, &paths, stop_signal, out_is_final)) &&
              move_into_place(plan, &paths);
    if (!is_done && !*out_is_final) /* errno is 0 where the tool failed: it has printed its own error */
        print_message("the snapshot was not restored, and no empty cluster is bootstrapped: ",
                      errno != 0 ? strerror(errno) : "etcd's restore tool failed", END);
    if (lock >= 0)
        close(lock);
    return is_done;
}

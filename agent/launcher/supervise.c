/* Runs etcd as a child process. With --leave-first, SIGTERM first asks the sidecar to remove the member, and is then
 * passed on. As PID 1 it also reaps orphans. The sidecar may have etcd restarted once. Signals are blocked and taken
 * one by one, without handlers. */
#include <errno.h>
#include <signal.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "launcher.h"

enum { STOP_SIGNAL_WAIT_S = 30 };

/* Created by the preStop hook, in the plan directory. */
static const char hook_file[] = "stop-hook-ran";

void announce_stop_hook(void) { (void)write_in_plan_directory(hook_file, ""); }

/* True if the hook has run since the last call. */
static bool take_stop_hook(void) { return remove_in_plan_directory(hook_file); }

/* etcd exits by itself as soon as its member is removed, while the hook is still running. If the container ended with
 * it, the kubelet would report FailedPreStopHook, and its stop request would race with the exit, which can leave the
 * pod Terminating for the whole grace period. */
static void await_stop_signal(void)
{
    sigset_t stop;

    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    sigaddset(&stop, SIGINT);
    (void)sigtimedwait(&stop, NULL, &(struct timespec){.tv_sec = STOP_SIGNAL_WAIT_S}); /* times out if run by hand */
}

static pid_t start_child(char **argv, const sigset_t *old_mask)
{
    pid_t child = fork();

    if (child == 0) {
        sigprocmask(SIG_SETMASK, old_mask, NULL);
        stop_socket_arm();
        execvp(argv[0], argv);
        print_message("cannot start ", argv[0], END);
        _exit(127);
    }
    if (child < 0)
        print_message("cannot fork", END);
    return child;
}

/* After a clean shutdown etcd raises SIGTERM again, but as PID 1 it exits with 0. As PID 1, we must do the same. */
static int exit_code_of(int status)
{
    if (WIFEXITED(status))
        return WEXITSTATUS(status);
    return WTERMSIG(status) == SIGTERM && getpid() == 1 ? EXIT_DONE : 128 + WTERMSIG(status);
}

/* Reaps children, and returns etcd's wait status, or -1 if it still runs. Sends etcd SIGTERM once the leave request has
 * finished. */
static int reap(pid_t child, pid_t *leave_child)
{
    int status, result = -1;
    pid_t ended;

    while ((ended = waitpid(-1, &status, WNOHANG)) > 0) {
        if (ended == child)
            result = status;
        if (ended == *leave_child) {
            *leave_child = -1;
            if (result < 0)
                kill(child, SIGTERM);
        }
    }
    return result;
}

/* The leave request runs in its own child, so that etcd's exit and further signals are still handled meanwhile. */
static pid_t start_leave(void)
{
    pid_t leave_child = fork();

    if (leave_child == 0)
        _exit(control_leave() < 0 ? 1 : 0);
    return leave_child;
}

struct supervisor {
    char **argv;
    sigset_t old_mask;
    pid_t child, leave_child;
    bool is_stopping, restarts;
};

/* Returns the exit status for main, or -1 if etcd still runs, or runs again. */
static int take_exits(struct supervisor *self)
{
    int status = reap(self->child, &self->leave_child);
    bool has_hook_run;

    if (status < 0)
        return -1;
    has_hook_run = take_stop_hook();
    if (self->restarts && !self->is_stopping && !has_hook_run && !plan_is_held_again()) {
        self->restarts = false;
        self->child = start_child(self->argv, &self->old_mask);
        return self->child < 0 ? EXIT_FAILED : -1;
    }
    if (self->leave_child > 0)
        kill(self->leave_child, SIGKILL);
    stop_socket_close();
    exit_log_finish();
    if (!has_hook_run && !self->is_stopping)
        exit_log_save_status(status);
    if (has_hook_run && !self->is_stopping)
        await_stop_signal();
    /* The sidecar kills an etcd that it has removed. The pod must not end as Failed for that. */
    return (has_hook_run || self->is_stopping) && kill_socket_was_used() ? EXIT_DONE : exit_code_of(status);
}

static void begin_restart(struct supervisor *self)
{
    if (!restart_socket_take() || self->is_stopping)
        return;
    print_message("restarting etcd at the request of the sidecar", END);
    self->restarts = true;
    kill(self->child, SIGTERM);
}

int supervise(char **argv, bool leaves_first)
{
    struct supervisor self = {.argv = argv};
    const char *program = program_of(argv);
    sigset_t all;

    (void)take_stop_hook(); /* discard the marker of an earlier container */
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, &self.old_mask);
    if (program != NULL && is_etcd(program)) /* a script might not pass SIGTERM on */
        restart_socket_open();
    self.child = start_child(argv, &self.old_mask);
    if (self.child < 0)
        return EXIT_FAILED;
    for (;;) {
        siginfo_t info;
        int signal_number = sigwaitinfo(&all, &info);
        self.is_stopping |= signal_number == SIGTERM || signal_number == SIGINT;
        if (signal_number == SIGCHLD) {
            int result = take_exits(&self);
            if (result >= 0)
                return result;
        } else if (signal_number == SIGIO) {
            begin_restart(&self);
        } else if (signal_number == SIGTERM && self.leave_child == 0 && leaves_first) {
            self.leave_child = start_leave();
            if (self.leave_child < 0)
                kill(self.child, SIGTERM);
        } else if (signal_number > 0 && (signal_number != SIGTERM || self.leave_child < 0 || !leaves_first)) {
            kill(self.child, signal_number);
        } else if (signal_number < 0 && errno != EINTR) {
            return EXIT_FAILED;
        }
    }
}

/* Runs a child of a trial, and watches its output, its readiness and its exit. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "trial.h"

enum {
    SETTLE_MS = 200, /* an unreadable server certificate makes etcd exit right after it reports readiness */
    STEP_MS = 20
};

/* Opens an abstract socket for the readiness notification that etcd sends to systemd. */
static int open_notify(char out_name[16])
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    socklen_t length = sizeof address;
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd >= 0 && bind(fd, (const struct sockaddr *)&address, sizeof address.sun_family) == 0 &&
        getsockname(fd, (struct sockaddr *)&address, &length) == 0 &&
        length > offsetof(struct sockaddr_un, sun_path) + 1 && length - offsetof(struct sockaddr_un, sun_path) < 16) {
        size_t name_length = length - offsetof(struct sockaddr_un, sun_path);
        memcpy(out_name, address.sun_path, name_length);
        out_name[0] = '@';
        out_name[name_length] = '\0';
        return fd;
    }
    if (fd >= 0)
        close(fd);
    return -1;
}

pid_t trial_process_fork(struct trial_process *out, struct exit_log *capture)
{
    char name[16];
    int ends[2], notify = open_notify(name);

    if (notify < 0 || pipe2(ends, O_CLOEXEC) != 0) {
        if (notify >= 0)
            close(notify);
        return -1;
    }
    *out = (struct trial_process){.output = ends[0], .notify = notify, .capture = capture};
    out->pid = fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0 ? fork() : -1;
    if (out->pid == 0) {
        signal(SIGTERM, SIG_DFL);
        signal(SIGINT, SIG_DFL);
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || dup2(ends[1], STDERR_FILENO) < 0 ||
            dup2(ends[1], STDOUT_FILENO) < 0 || setenv("NOTIFY_SOCKET", name, 1) != 0)
            _exit(EXIT_CANNOT_TRY);
        return 0;
    }
    close(ends[1]);
    if (out->pid < 0)
        trial_process_end(out);
    return out->pid;
}

bool trial_process_start_etcd(struct trial_process *out, struct exit_log *capture, const struct launch_plan *plan,
                              char **argv, const struct trial_place *place)
{
    pid_t child = trial_process_fork(out, capture);
    int code = EXIT_FAILED;
    char **args;

    if (child != 0)
        return child > 0;
    args = isolate_etcd(plan, argv, place, &code);
    if (args == NULL)
        _exit(code);
    execvp(args[0], args);
    print_message("cannot start ", args[0], ": ", strerror(errno), END);
    _exit(EXIT_FAILED);
}

bool trial_process_step(struct trial_process *process)
{
    struct pollfd readable = {.fd = process->output, .events = POLLIN};
    char text[4096];
    ssize_t count;

    if (process->pid > 0 && waitpid(process->pid, &process->status, WNOHANG) == process->pid)
        process->pid = 0;
    while ((count = read(process->output, text, sizeof text)) > 0)
        exit_log_feed(process->capture, text, (size_t)count);
    if (process->pid == 0)
        return false;
    if (process->ready_at_ms == 0 && recv(process->notify, text, sizeof text, 0) > 0)
        process->ready_at_ms = now_ms();
    if (count == 0 || poll(&readable, 1, STEP_MS) < 0) /* it has closed its output, but still runs */
        poll(NULL, 0, STEP_MS);
    return true;
}

bool trial_process_serves(const struct trial_process *process)
{
    return process->pid > 0 && process->ready_at_ms != 0 && now_ms() - process->ready_at_ms >= SETTLE_MS;
}

void trial_process_end(struct trial_process *process)
{
    if (process->pid > 0) {
        kill(process->pid, SIGKILL);
        while (waitpid(process->pid, &process->status, 0) < 0 && errno == EINTR) {
        }
        process->pid = 0;
    }
    close(process->output);
    close(process->notify);
}

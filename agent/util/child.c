#include "usher/util/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { NICENESS = 10, NOT_STARTED = 127, DESCRIPTORS_MAX = 65536 };
/* One call reads at most what a full pipe holds, so that a child which never stops writing cannot hold the caller. */
enum { PIECE_BYTES = 1024, PIECES_MAX = 128 };

/* --- Between fork() and exec(): only async-signal-safe calls, because other threads may have held locks --- */
/* Not all sockets that libraries open have close-on-exec set. */
static void close_others(void)
{
    if (close_range(STDERR_FILENO + 1, ~0U, 0) == 0)
        return;
    for (int fd = STDERR_FILENO + 1; fd < DESCRIPTORS_MAX; fd++) /* before Linux 5.9 */
        close(fd);
}

static _Noreturn void exec_child(const char *path, char *const argv[], char *const environment[], const int fds[3],
                                 const struct child_options *options, pid_t parent)
{
    sigset_t none;
    int input_fd = fds[0] >= 0 ? fds[0] : open("/dev/null", O_RDONLY);

    sigemptyset(&none);
    if (input_fd < 0 || dup2(input_fd, STDIN_FILENO) < 0 || dup2(fds[1], STDOUT_FILENO) < 0 ||
        dup2(fds[2], STDERR_FILENO) < 0 || prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || getppid() != parent ||
        sigprocmask(SIG_SETMASK, &none, NULL) != 0)
        _exit(NOT_STARTED);
    if (!options->keeps_descriptors)
        close_others();
    if (options->memory_bytes > 0) /* this fails only if the inherited limit is lower */
        (void)setrlimit(RLIMIT_DATA, &(struct rlimit){options->memory_bytes, options->memory_bytes});
    (void)setpriority(PRIO_PROCESS, 0, NICENESS); /* etcd has priority */
    execvpe(path, argv, environment);
    _exit(NOT_STARTED);
}

/* --- In the parent --- */
static void close_pipe(int fds[2])
{
    for (size_t i = 0; i < 2; i++)
        if (fds[i] >= 0)
            close(fds[i]);
}

bool child_start(struct child *child, const char *path, char *const argv[], char *const environment[],
                 const struct child_options *options, struct deadline deadline, struct usher_error *err)
{
    int output[2] = {-1, -1}, errors[2] = {-1, -1};
    pid_t parent = getpid(), pid = -1;

    signal(SIGCHLD, SIG_DFL); /* an inherited SIG_IGN would discard the child's exit status */
    if (pipe2(output, O_CLOEXEC) == 0 && pipe2(errors, O_CLOEXEC) == 0 && fcntl(output[0], F_SETFL, O_NONBLOCK) == 0 &&
        fcntl(errors[0], F_SETFL, O_NONBLOCK) == 0)
        pid = fork();
    if (pid == 0)
        exec_child(
            path, argv, environment,
            (const int[]){options->input_fd, options->output_fd >= 0 ? options->output_fd : output[1], errors[1]},
            options, parent);
    if (pid < 0) {
        usher_error_errno(err, errno, "cannot start a process");
        close_pipe(output);
        close_pipe(errors);
        return false;
    }
    close(output[1]);
    close(errors[1]);
    *child = (struct child){.pid = pid, .output.fd = output[0], .errors.fd = errors[0], .deadline = deadline};
    return true;
}

/* The last output matters most, so the oldest is discarded. */
static void read_stream(struct child_stream *stream)
{
    const size_t half = sizeof stream->text / 2;
    ssize_t bytes = 1;

    for (size_t i = 0; i < PIECES_MAX && bytes > 0; i++) {
        if (stream->bytes + PIECE_BYTES >= sizeof stream->text) {
            stream->bytes -= half;
            memmove(stream->text, stream->text + half, stream->bytes);
        }
        bytes = read(stream->fd, stream->text + stream->bytes, PIECE_BYTES);
        if (bytes > 0)
            stream->bytes += (size_t)bytes;
    }
    stream->text[stream->bytes] = '\0';
}

static void read_output(struct child *child)
{
    read_stream(&child->output);
    read_stream(&child->errors);
}

void child_terminate(struct child *child)
{
    if (child->pid == 0 || child->is_terminating)
        return;
    child->is_terminating = true;
    child->deadline = deadline_in_ms(CHILD_KILL_AFTER_MS);
    (void)kill(child->pid, SIGTERM);
}

/* Waits for this PID only, because other code may have children of its own. */
bool child_has_exited(struct child *child)
{
    pid_t reaped;

    if (child->pid == 0)
        return true;
    read_output(child);
    if (deadline_is_over(child->deadline)) {
        if (child->is_terminating)
            (void)kill(child->pid, SIGKILL);
        child_terminate(child);
    }
    reaped = waitpid(child->pid, &child->status, WNOHANG);
    if (reaped == 0 || (reaped < 0 && errno == EINTR))
        return false;
    if (reaped < 0) /* SIGCHLD is ignored, so the exit status is lost */
        child->status = -1;
    read_output(child);
    close(child->output.fd);
    close(child->errors.fd);
    child->pid = 0;
    return true;
}

bool child_take_line(struct child_stream *stream, const char *prefix, char *out, size_t out_bytes)
{
    size_t prefix_bytes = strlen(prefix);

    for (char *line = stream->text, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        size_t line_bytes = (size_t)(end - line) + 1;

        if (strncmp(line, prefix, prefix_bytes) != 0)
            continue;
        snprintf(out, out_bytes, "%.*s", (int)(line_bytes - 1 - prefix_bytes), line + prefix_bytes);
        stream->bytes -= line_bytes;
        memmove(line, end + 1, stream->bytes - (size_t)(line - stream->text) + 1);
        return true;
    }
    return false;
}

bool child_succeeded(const struct child *child)
{
    return child->pid == 0 && child->status != -1 && WIFEXITED(child->status) && WEXITSTATUS(child->status) == 0;
}

bool child_wait(struct child *child, struct deadline deadline)
{
    const struct timespec pause = {.tv_nsec = 10 * 1000 * 1000};

    while (!child_has_exited(child)) {
        if (deadline_is_over(deadline))
            return false;
        (void)nanosleep(&pause, NULL);
    }
    return true;
}

bool child_kill(struct child *child, struct deadline deadline)
{
    if (child->pid != 0)
        (void)kill(child->pid, SIGKILL);
    return child_wait(child, deadline);
}

/* A child that is blocked in the kernel, as on a hung volume, must not keep this process from exiting. */
void child_done(struct child *child)
{
    child_terminate(child);
    (void)child_wait(child, deadline_in_ms(2 * CHILD_KILL_AFTER_MS));
}

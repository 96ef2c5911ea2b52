/* Captures etcd's last error and its exit status. The agent quotes them in messages, but bases no decision on them. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/launcher/trial_protocol.h"

enum { RANK_NONE = 0, RANK_PLAIN, RANK_WARNING, RANK_ERROR, RANK_FATAL, SECRET_BYTES_MIN = 4, FINISH_MS = 2000 };

static bool has_one_of(const char *line, const char *const patterns[], size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (strstr(line, patterns[i]) != NULL)
            return true;
    return false;
}

/* Recognizes etcd's three log formats (json, console, capnslog), and Go's panics and fatal errors. */
static int rank_of(const char *line)
{
    static const char *const fatals[] = {"\"level\":\"fatal\"", "\"level\":\"panic\"", "\tfatal\t", "\tpanic\t",
                                         " C | "};
    static const char *const errors[] = {"\"level\":\"error\"", "\terror\t", " E | "};

    if (has_one_of(line, fatals, sizeof fatals / sizeof fatals[0]) || strncmp(line, "panic: ", 7) == 0 ||
        strncmp(line, "fatal error: ", 13) == 0)
        return RANK_FATAL;
    if (has_one_of(line, errors, sizeof errors / sizeof errors[0]))
        return RANK_ERROR;
    if (strstr(line, "\"level\":\"warn\"") != NULL && strstr(line, ",\"error\":") != NULL) /* conflicting flags */
        return RANK_WARNING;
    return line[0] == '\0' || line[0] == '{' || line[0] == '[' || (line[0] >= '0' && line[0] <= '9') ? RANK_NONE
                                                                                                     : RANK_PLAIN;
}

static void finish_line(struct exit_log *capture)
{
    char *trace;
    int rank;

    capture->line[capture->length] = '\0';
    capture->length = 0;
    rank = rank_of(capture->line);
    if (rank < capture->rank || rank == RANK_NONE || (rank == RANK_PLAIN && capture->rank == RANK_PLAIN))
        return;
    trace = strstr(capture->line, ",\"stacktrace\":");
    if (trace != NULL)
        memcpy(trace, "}", 2);
    capture->rank = rank;
    memcpy(capture->kept, capture->line, sizeof capture->kept);
}

void exit_log_feed(struct exit_log *capture, const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        if (text[i] == '\n')
            finish_line(capture);
        else if (capture->length < sizeof capture->line - 1) /* long lines are truncated */
            capture->line[capture->length++] = text[i];
    }
}

static bool is_secret(const char *variable, size_t name_length)
{
    static const char *const patterns[] = {"PASSWORD", "SECRET", "TOKEN"};
    char name[128];

    if (name_length >= sizeof name)
        return true;
    memcpy(name, variable, name_length);
    name[name_length] = '\0';
    return has_one_of(name, patterns, sizeof patterns / sizeof patterns[0]);
}

const char *exit_log_redacted(struct exit_log *capture)
{
    if (capture->length > 0)
        finish_line(capture);
    for (char **variable = environ; *variable != NULL; variable++) {
        size_t name_length = strcspn(*variable, "=");
        const char *value = *variable + name_length + ((*variable)[name_length] == '=' ? 1 : 0);
        if (strlen(value) < SECRET_BYTES_MIN || !is_secret(*variable, name_length))
            continue;
        for (char *at = strstr(capture->kept, value); at != NULL; at = strstr(at, value))
            memset(at, '*', strlen(value));
    }
    return capture->kept;
}

static void write_all(const char *text, ssize_t length)
{
    while (length > 0) {
        ssize_t count = write(STDERR_FILENO, text, (size_t)length);
        if (count < 0 && errno != EINTR)
            return; /* the reader is gone, which must not block etcd */
        text += count > 0 ? count : 0;
        length -= count > 0 ? count : 0;
    }
}

/* Runs until all writers have closed the pipe: a signal to all processes of a unit must not end this one first. */
static _Noreturn void forward_and_capture(int from)
{
    static struct exit_log capture;
    char text[4096], path[PATH_TEXT_BYTES];
    ssize_t count;

    signal(SIGTERM, SIG_IGN);
    signal(SIGINT, SIG_IGN);
    while ((count = read(from, text, sizeof text)) > 0 || (count < 0 && errno == EINTR))
        if (count > 0) {
            write_all(text, count);
            exit_log_feed(&capture, text, (size_t)count);
        }
    (void)remove_in_plan_directory(ETCD_EXIT_FILE); /* it describes the previous etcd */
    (void)write_in_plan_directory(ETCD_END_FILE, exit_log_redacted(&capture));
    if (path_in_plan_directory(ETCD_STARTS_FILE, path) && truncate(path, 0) != 0)
        _exit(EXIT_FAILED);
    _exit(EXIT_DONE);
}

static pid_t listener;
static long long oom_kills_at_start;

/* Returns the number of OOM kills in this container, from cgroup v2 or v1; -1 if it is unknown. */
static long long count_oom_kills(void)
{
    static const char key[] = "\noom_kill ";
    int fd = open("/sys/fs/cgroup/memory.events", O_RDONLY | O_CLOEXEC);
    char text[512] = "";
    long long count = 0;
    const char *at;

    if (fd < 0)
        fd = open("/sys/fs/cgroup/memory/memory.oom_control", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -1;
    at = read(fd, text, sizeof text - 1) > 0 ? strstr(text, key) : NULL;
    close(fd);
    if (at == NULL)
        return -1;
    for (at += sizeof key - 1; *at >= '0' && *at <= '9' && count < 1000000000; at++)
        count = count * 10 + (*at - '0');
    return count;
}

/* True if an etcd was started here before and has not been seen serving since. Records the current start.
 * The file is not empty while a capture runs. That reveals a capture that was killed, as by Kubernetes, which kills all
 * processes of a container that exceeds its memory limit. */
static bool is_started_again(void)
{
    char path[PATH_TEXT_BYTES];
    struct stat file;
    bool is_again = path_in_plan_directory(ETCD_STARTS_FILE, path) && stat(path, &file) == 0;

    if (is_again && file.st_size > 0) {
        (void)write_in_plan_directory(ETCD_END_FILE, "");
        (void)write_in_plan_directory(ETCD_EXIT_FILE, ETCD_EXIT_WITH_LAUNCHER);
    }
    (void)write_in_plan_directory(ETCD_STARTS_FILE, is_again ? "capturing" : "");
    return is_again;
}

bool exit_log_start_capture(void)
{
    int pipe_fds[2];

    if (!is_started_again() || pipe(pipe_fds) != 0)
        return false;
    oom_kills_at_start = count_oom_kills();
    listener = fork();
    if (listener == 0) {
        close(pipe_fds[1]);
        forward_and_capture(pipe_fds[0]);
    }
    if (listener > 0)
        (void)dup2(pipe_fds[1], STDERR_FILENO);
    close(pipe_fds[0]);
    close(pipe_fds[1]);
    return listener > 0;
}

void exit_log_finish(void)
{
    long long until_ms = now_ms() + FINISH_MS;

    if (listener <= 0)
        return;
    close(STDERR_FILENO); /* the last writer, so the listener sees EOF */
    while (waitpid(listener, NULL, WNOHANG) == 0 && now_ms() < until_ms)
        poll(NULL, 0, 5);
}

void exit_log_save_status(int status)
{
    char text[64], number[NUMBER_TEXT_BYTES];
    int signal_number = WIFSIGNALED(status) ? WTERMSIG(status) : 0;

    if (listener <= 0 || status == 0 || signal_number == SIGTERM)
        return;
    if (signal_number == SIGKILL && oom_kills_at_start >= 0 && count_oom_kills() > oom_kills_at_start)
        (void)write_in_plan_directory(ETCD_EXIT_FILE, ETCD_EXIT_OUT_OF_MEMORY);
    else if (concatenate(text, sizeof text, signal_number != 0 ? ETCD_EXIT_SIGNAL : ETCD_EXIT_CODE,
                         format_number(signal_number != 0 ? signal_number : WEXITSTATUS(status), number), END))
        (void)write_in_plan_directory(ETCD_EXIT_FILE, text);
}

/* The trial start, which keeps a member that cannot start from being added. etcd runs briefly with its real flags,
 * files, user and volume. It bootstraps an unreachable single-member cluster and reports readiness; then it is killed,
 * and its data is deleted. */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <poll.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/core/cluster/etcd_flags.h"
#include "usher/core/join/trial_protocol.h"

enum {
    LIMIT_MS = 15 * 1000,
    SETTLE_MS = 200, /* an unreadable server certificate makes etcd exit right after it reports readiness */
    STEP_MS = 20,
    OPEN_DIRECTORIES_MAX = 16,
    CANNOT_TRY = 99
};

static int remove_entry(const char *path, const struct stat *entry, int kind, struct FTW *position)
{
    (void)entry, (void)kind, (void)position;
    (void)remove(path);
    return 0;
}

void remove_tree(const char *path) { (void)nftw(path, remove_entry, OPEN_DIRECTORIES_MAX, FTW_DEPTH | FTW_PHYS); }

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

/* With a config file etcd ignores its flags and variables. The file does not exist before the member is added, so the
 * trial uses the variables that it will be rendered from. Before `init` there is no plan, and those are our own, since
 * both run in one unit. */
static bool use_config_variables(const struct launch_plan *plan, char **args)
{
    args[1] = NULL;
    return (plan->state[0] == '\0' || load_config_variables()) && unsetenv("ETCD_CONFIG_FILE") == 0;
}

static _Noreturn void exec_trial(const struct launch_plan *plan, char **argv, const char *directory, const char *notify,
                                 int out)
{
    enum trial_setup setup;
    const char *config;
    char **args;

    signal(SIGTERM, SIG_DFL);
    signal(SIGINT, SIG_DFL);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || dup2(out, STDERR_FILENO) < 0 || dup2(out, STDOUT_FILENO) < 0 ||
        setenv("NOTIFY_SOCKET", notify, 1) != 0)
        _exit(CANNOT_TRY);
    args = etcd_args_of(argv);
    config = args != NULL ? etcd_config_file(args) : NULL;
    if (config != NULL && etcd_config_is_planned(config, plan_directory())) {
        if (!use_config_variables(plan, args))
            _exit(CANNOT_TRY);
        if (!rewrite_args(plan, args))
            _exit(EXIT_FAILED); /* not final: the agent's variables can change while we wait */
    } else if (args == NULL || !rewrite_args(plan, args)) {
        _exit(EXIT_REFUSED);
    }
    setup = rewrite_for_trial(plan, args, directory);
    if (setup != TRIAL_READY)
        _exit(setup == TRIAL_CANNOT_START ? EXIT_FAILED : CANNOT_TRY);
    execvp(args[0], args);
    print_message("cannot start ", args[0], ": ", strerror(errno), END);
    _exit(EXIT_FAILED);
}

enum verdict { VERDICT_UNKNOWN = 0, VERDICT_WORKS, VERDICT_FAILS, VERDICT_REFUSED };

/* The result is unknown if etcd was killed from outside, or the trial could not be set up. */
static enum verdict verdict_of_exit(int status)
{
    int code = WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_DONE;

    return code == EXIT_DONE || code == CANNOT_TRY ? VERDICT_UNKNOWN
           : code == EXIT_REFUSED                  ? VERDICT_REFUSED
                                                   : VERDICT_FAILS;
}

/* Waits until etcd exits, is ready, or times out. */
static enum verdict watch(pid_t child, int output, int notify, struct exit_log *capture,
                          const volatile sig_atomic_t *stop_signal)
{
    long long until_ms = now_ms() + LIMIT_MS;
    bool is_up = false;
    int status;

    while (now_ms() < until_ms && *stop_signal == 0) {
        struct pollfd ready = {.fd = output, .events = POLLIN};
        char text[4096];
        ssize_t count;
        bool has_ended = waitpid(child, &status, WNOHANG) == child;
        while ((count = read(output, text, sizeof text)) > 0)
            exit_log_feed(capture, text, (size_t)count);
        if (has_ended)
            return verdict_of_exit(status);
        if (!is_up && recv(notify, text, sizeof text, 0) > 0) {
            is_up = true;
            until_ms = now_ms() + SETTLE_MS;
        }
        if (count == 0 || poll(&ready, 1, STEP_MS) < 0) /* it has closed its output, but still runs */
            poll(NULL, 0, STEP_MS);
    }
    kill(child, SIGKILL);
    while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return is_up ? VERDICT_WORKS : VERDICT_UNKNOWN;
}

static enum verdict run(const struct launch_plan *plan, char **argv, const char *directory, struct exit_log *capture,
                        const volatile sig_atomic_t *stop_signal)
{
    enum verdict verdict = VERDICT_UNKNOWN;
    char name[16];
    int pipe_fds[2], notify = open_notify(name);
    pid_t child;

    if (notify < 0 || pipe2(pipe_fds, O_CLOEXEC) != 0) {
        if (notify >= 0)
            close(notify);
        return verdict;
    }
    child = fork();
    if (child == 0)
        exec_trial(plan, argv, directory, name, pipe_fds[1]);
    close(pipe_fds[1]);
    if (child > 0 && fcntl(pipe_fds[0], F_SETFL, O_NONBLOCK) == 0)
        verdict = watch(child, pipe_fds[0], notify, capture, stop_signal);
    close(pipe_fds[0]);
    close(notify);
    return verdict;
}

enum { TEXT_BYTES = LOG_LINE_BYTES + 32 }; /* longer than any path */

/* Also called before a trial, because a killed one leaves its directories behind. */
static void remove_trial_directories(const struct launch_plan *plan, const char *directory)
{
    char wal_directory[TEXT_BYTES];

    remove_tree(directory);
    if (plan->wal_dir[0] != '\0' &&
        concatenate(wal_directory, sizeof wal_directory, plan->wal_dir, TRIAL_DIRECTORY, END))
        remove_tree(wal_directory);
}

bool run_trial(const struct launch_plan *plan, char **argv, const volatile sig_atomic_t *stop_signal)
{
    static const char *const texts[] = {ETCD_TRIAL_UNKNOWN "\n", ETCD_TRIAL_WORKS "\n", ETCD_TRIAL_FAILS "\n",
                                        ETCD_TRIAL_FAILS "\n"};
    static struct exit_log capture;
    const char *program = program_of(argv);
    int lock = open(plan->data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char directory[TEXT_BYTES], report[TEXT_BYTES];
    enum verdict verdict = VERDICT_UNKNOWN;

    capture = (struct exit_log){0};
    /* The units of etcd and of its sidecar may both run a trial at the same time. */
    if (lock >= 0 && flock(lock, LOCK_EX) == 0 && program != NULL && is_etcd(program) &&
        concatenate(directory, sizeof directory, plan->data_dir, "/" TRIAL_DIRECTORY, END)) {
        remove_trial_directories(plan, directory);
        verdict = run(plan, argv, directory, &capture, stop_signal);
        remove_trial_directories(plan, directory);
    }
    if (lock >= 0)
        close(lock);
    if (concatenate(report, sizeof report, texts[verdict], verdict >= VERDICT_FAILS ? exit_log_redacted(&capture) : "",
                    END))
        (void)write_in_plan_directory(ETCD_TRIAL_FILE, report);
    return verdict != VERDICT_REFUSED;
}

/* The value that `init` will use: its own variable, else etcd's. If neither is set, `init` may get it as a flag that we
 * cannot see; then etcd's flag is assumed to agree with it. */
static const char *setting(char **argv, const char *ours, const struct etcd_setting *fallback)
{
    const char *value = getenv(ours);

    if (value == NULL || value[0] == '\0')
        value = etcd_setting_value(argv, fallback->flag, fallback->variable);
    return value != NULL && value[0] != '\0' ? value : fallback->value;
}

void run_trial_before_init(char **argv)
{
    static struct launch_plan plan;
    static const volatile sig_atomic_t no_signal;
    char path[TEXT_BYTES];

    plan_clear(&plan);
    plan.data_dir = setting(argv, "USHER_DATA_DIR", &(struct etcd_setting){"data-dir", "ETCD_DATA_DIR", ""});
    plan.wal_dir = setting(argv, "USHER_WAL_DIR", &(struct etcd_setting){"wal-dir", "ETCD_WAL_DIR", ""});
    plan.name = setting(argv, "USHER_NAME", &(struct etcd_setting){"name", "ETCD_NAME", "default"});
    plan.peer_urls =
        setting(argv, "USHER_PEER_URL",
                &(struct etcd_setting){"initial-advertise-peer-urls", "ETCD_INITIAL_ADVERTISE_PEER_URLS", ""});
    plan.client_urls = setting(argv, "USHER_CLIENT_URL",
                               &(struct etcd_setting){"advertise-client-urls", "ETCD_ADVERTISE_CLIENT_URLS", ""});
    if (plan.data_dir[0] != '\0' && concatenate(path, sizeof path, plan.data_dir, "/member", END) &&
        access(path, F_OK) != 0)
        (void)run_trial(&plan, argv, &no_signal);
    else if (path_in_plan_directory(ETCD_TRIAL_FILE, path))
        (void)unlink(path); /* the result applied to an empty volume */
}

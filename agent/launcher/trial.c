/* The trial start, which keeps a member that cannot start from being added. etcd runs briefly with its real flags,
 * files, user and volume. It bootstraps an unreachable single-member cluster and reports readiness; then it is killed,
 * and its data is deleted. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/core/cluster/etcd_flags.h"
#include "usher/core/join/trial_protocol.h"
#include "usher/core/net/url.h"

#define TRIAL_DIRECTORY ".usher-trial"

enum trial_setup {
    TRIAL_NOT_POSSIBLE = 0, /* a limit of the launcher, which says nothing about etcd */
    TRIAL_READY,
    TRIAL_CANNOT_START, /* a listen address cannot be bound; the reason was printed */
};

/* --- Settings --- */
enum { HOST_BYTES = 128, ADDRESSES_MAX = 64 };

struct listeners {
    size_t count;
    const char *addresses[ADDRESSES_MAX]; /* the distinct HOST:PORT of all listen URLs so far */
    bool reuses_ports;                    /* --socket-reuse-port */
};

/* Parses "HOST:PORT". False if the host is neither an IP address nor localhost, which etcd rejects too. */
static bool read_address(const char *host, struct sockaddr_storage *out, socklen_t *out_length)
{
    struct url_parts parts = url_split(host);
    struct sockaddr_in *four = (struct sockaddr_in *)out;
    struct sockaddr_in6 *six = (struct sockaddr_in6 *)out;
    in_port_t port = htons(url_port(host));
    char text[HOST_BYTES];

    if (!parts.has_port || !url_span_copy(parts.host, text, sizeof text))
        return false;
    *out = (struct sockaddr_storage){0};
    if (parts.is_bracketed) {
        *six = (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_port = port};
        *out_length = sizeof *six;
        return inet_pton(AF_INET6, text, &six->sin6_addr) == 1;
    }
    *four = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = port};
    *out_length = sizeof *four;
    return inet_pton(AF_INET, strcmp(text, "localhost") == 0 ? "127.0.0.1" : text, &four->sin_addr) == 1;
}

static bool can_bind(const struct listeners *listeners, const char *url, const char *host, const char *flag)
{
    struct sockaddr_storage address;
    socklen_t address_length;
    int fd, one = 1, problem = 0;

    if (!read_address(host, &address, &address_length)) {
        if (strchr(host, '%') != NULL) /* an IPv6 address with a zone is not checked */
            return true;
        print_message("expected IP in URL for binding (", url, ") of --", flag, END);
        return false;
    }
    fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return true;
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) == 0 &&
        (!listeners->reuses_ports || setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &one, sizeof one) == 0) &&
        bind(fd, (const struct sockaddr *)&address, address_length) != 0)
        problem = errno;
    close(fd);
    if (problem == 0)
        return true;
    print_message("cannot listen on ", url, " of --", flag, ": ", strerror(problem), END);
    return false;
}

/* etcd identifies a listener by the text of its address, and rejects some combinations on one address (gRPC and HTTP,
 * for example). So equal addresses stay equal, and different ones stay different: the n-th becomes 127.0.0.n:0. NULL if
 * there are too many. */
static const char *loopback_for(struct listeners *listeners, const char *host)
{
    size_t index = 0;
    char digits[NUMBER_TEXT_BYTES];

    while (index < listeners->count && strcmp(listeners->addresses[index], host) != 0)
        index++;
    if (index == ADDRESSES_MAX)
        return NULL;
    if (index == listeners->count)
        listeners->addresses[listeners->count++] = host;
    return join3("127.0.0.", format_number((long long)index + 1, digits), ":0");
}

/* The replacement for one listen URL. A malformed URL is returned unchanged, so that etcd reports the error. */
static enum trial_setup move_url(struct listeners *listeners, char *url, const char *flag, const char **out_url)
{
    struct url_parts parts = url_split(url);
    bool is_plain = url_span_is(parts.scheme, "http") || url_span_is(parts.scheme, "unix");
    bool is_unix = url_span_is(parts.scheme, "unix") || url_span_is(parts.scheme, "unixs");
    bool is_http = url_span_is(parts.scheme, "http") || url_span_is(parts.scheme, "https");
    const char *host = parts.authority.start, *loopback; /* includes the path of a Unix socket */

    *out_url = url;
    if (!is_unix && (!is_http || parts.path[0] != '\0'))
        return TRIAL_READY;
    if (is_http && !can_bind(listeners, url, host, flag))
        return TRIAL_CANNOT_START;
    loopback = loopback_for(listeners, host);
    *out_url = loopback != NULL ? join3(is_plain ? "http://" : "https://", loopback, "") : NULL;
    return *out_url != NULL ? TRIAL_READY : TRIAL_NOT_POSSIBLE;
}

/* etcd exits if a setting is given both as a flag and as a variable. The trial has to fail in the same way. */
static bool override(char **args, const struct etcd_setting *setting)
{
    const char *variable = getenv(setting->variable);
    bool was_set = variable != NULL && variable[0] != '\0';

    return setting->value != NULL && replace_setting(args, setting) &&
           (!was_set || setenv(setting->variable, setting->value, 1) == 0);
}

/* etcd ignores blanks around each URL of a list. */
static char *trim(char *text)
{
    size_t length = strlen(text);

    while (length > 0 && strchr(" \t\r\n", text[length - 1]) != NULL)
        text[--length] = '\0';
    return text + strspn(text, " \t\r\n");
}

/* `setting->value` is etcd's default; "" = none. Default ports are not checked: `ask-version` may lack the flags. */
static enum trial_setup move_listeners(struct listeners *listeners, char **args, const struct etcd_setting *setting)
{
    const char *urls = etcd_setting_value(args, setting->flag, setting->variable), *moved = "";
    char *rest;

    if (urls == NULL && setting->value[0] != '\0') {
        const char *loopback = loopback_for(listeners, setting->value);
        moved = loopback != NULL ? join3("http://", loopback, "") : NULL;
    } else if (urls == NULL || urls[0] == '\0') {
        return TRIAL_READY;
    } else if ((rest = join3(urls, "", "")) == NULL) {
        return TRIAL_NOT_POSSIBLE;
    } else {
        while (rest != NULL && moved != NULL) {
            const char *url;
            enum trial_setup setup = move_url(listeners, trim(strsep(&rest, ",")), setting->flag, &url);
            if (setup != TRIAL_READY)
                return setup;
            moved = join3(moved, url, rest != NULL ? "," : "");
        }
    }
    return override(args, &(struct etcd_setting){setting->flag, setting->variable, moved}) ? TRIAL_READY
                                                                                           : TRIAL_NOT_POSSIBLE;
}

/* Its value is not parsed: a check that is too lenient cannot refuse a working etcd. */
static bool mentions_reuse_port(char **args)
{
    for (size_t i = 1; args[i] != NULL; i++)
        if (strstr(args[i], "-socket-reuse-port") != NULL)
            return true;
    return getenv("ETCD_SOCKET_REUSE_PORT") != NULL;
}

/* Makes etcd a single member, in temporary directories, on ephemeral loopback ports. All other settings are kept,
 * because any of them may prevent the start. The real ports are only bound and released. */
static enum trial_setup rewrite_for_trial(const struct launch_plan *plan, char **args, const char *directory)
{
    static const char nowhere[] = "http://127.0.0.1:1"; /* appears only in its own member list, and is never dialed */
    static const struct etcd_setting listen_flags[] = {
        {"listen-peer-urls", "ETCD_LISTEN_PEER_URLS", "localhost:2380"},
        {"listen-client-urls", "ETCD_LISTEN_CLIENT_URLS", "localhost:2379"},
        {"listen-client-http-urls", "ETCD_LISTEN_CLIENT_HTTP_URLS", ""},
        {"listen-metrics-urls", "ETCD_LISTEN_METRICS_URLS", ""},
    };
    bool advertises_clients = etcd_setting_value(args, "advertise-client-urls", "ETCD_ADVERTISE_CLIENT_URLS") != NULL ||
                              etcd_setting_value(args, "listen-client-urls", "ETCD_LISTEN_CLIENT_URLS") == NULL;
    const struct etcd_setting all[] = {
        {"data-dir", "ETCD_DATA_DIR", directory},
        {"initial-advertise-peer-urls", "ETCD_INITIAL_ADVERTISE_PEER_URLS", nowhere},
        {"initial-cluster", "ETCD_INITIAL_CLUSTER", join3(plan->name, "=", nowhere)},
        {"initial-cluster-state", "ETCD_INITIAL_CLUSTER_STATE", "new"},
        {"initial-cluster-token", "ETCD_INITIAL_CLUSTER_TOKEN", "etcd-usher-trial"},
        {"wal-dir", "ETCD_WAL_DIR", plan->wal_dir[0] != '\0' ? join3(plan->wal_dir, TRIAL_DIRECTORY, "") : ""},
        {"advertise-client-urls", "ETCD_ADVERTISE_CLIENT_URLS", advertises_clients ? nowhere : ""},
    };
    struct listeners listeners = {.reuses_ports = mentions_reuse_port(args)};
    enum trial_setup setup = TRIAL_READY;

    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
        if (all[i].value == NULL || (all[i].value[0] != '\0' && !override(args, &all[i])))
            return TRIAL_NOT_POSSIBLE;
    for (size_t i = 0; i < sizeof listen_flags / sizeof listen_flags[0] && setup == TRIAL_READY; i++)
        setup = move_listeners(&listeners, args, &listen_flags[i]);
    return setup;
}

static bool unset_etcd_variables(void)
{
    for (size_t i = 0; environ[i] != NULL;) {
        char *name;
        if (strncmp(environ[i], "ETCD_", 5) != 0 || strchr(environ[i], '=') == NULL) {
            i++;
            continue;
        }
        name = join3(environ[i], "", "");
        if (name == NULL)
            return false;
        name[strcspn(name, "=")] = '\0';
        if (unsetenv(name) != 0)
            return false;
    }
    return true;
}

/* Replaces all ETCD_* variables with those from which the agent will render the config file. False if it has not
 * published them. */
static bool load_config_variables(void)
{
    static char text[LAUNCH_FILE_BYTES + 1]; /* putenv() keeps pointers into it */
    ssize_t length = read_in_plan_directory(ETCD_CONFIG_VARIABLES_FILE, text);

    if (length < 0 || length == LAUNCH_FILE_BYTES || !unset_etcd_variables())
        return false;
    for (char *variable = text; variable < text + length; variable += strlen(variable) + 1)
        if (putenv(variable) != 0)
            return false;
    return true;
}

/* --- The process --- */
enum {
    LIMIT_MS = 15 * 1000,
    SETTLE_MS = 200, /* an unreadable server certificate makes etcd exit right after it reports readiness */
    STEP_MS = 20,
    CANNOT_TRY = 99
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

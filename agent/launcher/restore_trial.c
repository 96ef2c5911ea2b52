/* The trial of a restore (agent/member/restore/rules/README.md, Restore). The snapshot is restored beside the member's
 * data, and an isolated etcd serves it until the agent has checked it. The same directory later becomes the member's
 * data. */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "trial.h"
#include "usher/launcher/presence.h"
#include "usher/launcher/trial_protocol.h"

enum { REPORT_BYTES = 2 * LOG_LINE_BYTES, URL_TEXT_BYTES = 64, NO_TOOL = 127, POLL_MS = 50 };

struct trial {
    const struct launch_plan *plan;
    char **argv;
    const char *program;
    const volatile sig_atomic_t *stop_signal;
    struct trial_place place;
    struct exit_log capture;
    const char *test_file; /* PRESENCE_OF_TEST, if this is a restore test; else NULL */
    bool has_result;       /* a final one, which stays after the trial */
};

static void report(const struct trial *trial, const char *state, const char *detail, const char *log_line)
{
    char text[REPORT_BYTES];

    if (concatenate(text, sizeof text, trial->plan->token, "\n", state, "\n", detail, "\n", log_line, END))
        (void)write_in_plan_directory(RESTORE_TRIAL_FILE, text);
}

static bool fail(struct trial *trial, const char *what)
{
    const char *log_line = exit_log_redacted(&trial->capture);

    report(trial, RESTORE_TRIAL_FAILS, what, log_line);
    print_message("the trial of the restore failed: ", what, log_line[0] != '\0' ? ". Seen: " : "", log_line, END);
    trial->has_result = true;
    return false;
}

static bool fail_with_status(struct trial *trial, const char *who, int status)
{
    char text[128], number[NUMBER_TEXT_BYTES];
    bool was_killed = WIFSIGNALED(status);

    if (was_killed) /* its last warning is not the cause */
        trial->capture = (struct exit_log){0};
    (void)concatenate(text, sizeof text, who, was_killed ? " was killed by signal " : " exited with code ",
                      format_number(was_killed ? WTERMSIG(status) : WEXITSTATUS(status), number),
                      was_killed && WTERMSIG(status) == SIGKILL ? " (check the memory limit)" : "", END);
    return fail(trial, text);
}

/* An agent that restarts removes its plan for a moment, which does not end the trial. */
static bool is_wanted(const struct trial *trial)
{
    static struct launch_plan latest;

    if (trial->test_file != NULL && presence_read(trial->test_file) == PRESENCE_ENDED)
        return false;
    return *trial->stop_signal == 0 && (!plan_file_read(&latest) || (latest.trial_snapshot[0] != '\0' &&
                                                                     strcmp(latest.token, trial->plan->token) == 0));
}

static bool restore_data(struct trial *trial)
{
    struct trial_process tool;
    bool was_ended;
    pid_t child;

    remove_tree(trial->place.data_dir);
    remove_tree(trial->place.wal_dir);
    child = trial_process_fork(&tool, &trial->capture);
    if (child == 0)
        restore_exec_tool(trial->plan, trial->program, trial->plan->trial_snapshot, &trial->place);
    if (child < 0)
        return fail(trial, "cannot start a process");
    while (trial_process_step(&tool) && is_wanted(trial)) {
    }
    was_ended = tool.pid != 0;
    trial_process_end(&tool);
    if (was_ended)
        return false;
    if (tool.status != 0 && !(WIFEXITED(tool.status) && WEXITSTATUS(tool.status) == NO_TOOL))
        return fail_with_status(trial, "etcd's restore tool", tool.status);
    trial->capture = (struct exit_log){0};
    if (access(trial->place.data_dir, F_OK) != 0) /* etcdctl 3.6 prints its help, and exits with 0 */
        return fail(trial, "there is no etcdutl next to etcd");
    return restore_mark_tried_data(trial->plan) || fail(trial, strerror(errno));
}

/* Reserves a port on all addresses. The socket never listens, so etcd can bind the port with SO_REUSEADDR, while the
 * kernel gives it to no other process. Returns the socket, or -1. */
static int reserve_port(in_port_t *out_port)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t length = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), one = 1;

    if (fd >= 0 && bind(fd, (const struct sockaddr *)&address, length) == 0 &&
        getsockname(fd, (struct sockaddr *)&address, &length) == 0 &&
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) == 0) {
        *out_port = ntohs(address.sin_port);
        return fd;
    }
    if (fd >= 0)
        close(fd);
    return -1;
}

/* etcd is killed at the end: its WAL has all that it acknowledged, and a graceful stop would add to the outage. */
static void serve_data(struct trial *trial, in_port_t port)
{
    struct trial_place place = trial->place;
    struct trial_process etcd;
    char url[URL_TEXT_BYTES], digits[NUMBER_TEXT_BYTES];
    bool is_reported = false;

    place.port = format_number(port, digits);
    place.client_scheme = trial->plan->trial_scheme;
    if (!concatenate(url, sizeof url, place.client_scheme, "://" TRIAL_CLIENT_HOST ":", place.port, END) ||
        !trial_process_start_etcd(&etcd, &trial->capture, trial->plan, trial->argv, &place)) {
        (void)fail(trial, "cannot start a process");
        return;
    }
    while (trial_process_step(&etcd) && is_wanted(trial))
        if (!is_reported && trial_process_serves(&etcd)) {
            report(trial, RESTORE_TRIAL_SERVES, url, "");
            is_reported = true;
        }
    if (etcd.pid == 0 && *trial->stop_signal == 0)
        (void)fail_with_status(trial, "etcd", etcd.status);
    trial_process_end(&etcd);
}

/* False if this plan has had its trial. One without a result ended with the launcher, which the kernel kills together
 * with etcd at the container's memory limit. Repeating it would keep the member down. */
static bool is_due(struct trial *trial)
{
    static char last[LAUNCH_FILE_BYTES + 1];
    size_t length = strlen(trial->plan->token);
    const char *state = last + length + 1;

    if (read_in_plan_directory(RESTORE_TRIAL_FILE, last) <= (ssize_t)length ||
        strncmp(last, trial->plan->token, length) != 0 || last[length] != '\n')
        return true;
    if (strncmp(state, RESTORE_TRIAL_RUNS, strlen(RESTORE_TRIAL_RUNS)) == 0 ||
        strncmp(state, RESTORE_TRIAL_SERVES, strlen(RESTORE_TRIAL_SERVES)) == 0)
        (void)fail(trial, "etcd's container was killed during the trial (check the memory limit)");
    return false;
}

static void run(struct trial *trial)
{
    const char *objection = trial->program != NULL ? check_etcd_version(trial->plan, trial->program) : NULL;
    in_port_t port = 0;
    int reservation;

    if (trial->program == NULL || !restore_find_place(trial->plan, RESTORE_TRIED, &trial->place))
        objection = "a path is too long";
    else if (strcmp(trial->plan->restore_bump, "0") != 0 && version_query_timed_out(trial->program))
        objection = "`etcd --version` timed out";
    if (objection != NULL) {
        (void)fail(trial, objection);
        return;
    }
    if (!restore_tried_data_fits(trial->plan) && !restore_data(trial))
        return;
    /* A script may override our settings, and start etcd with the member's data on the real ports. */
    if (!is_etcd(trial->program)) {
        report(trial, RESTORE_TRIAL_SKIPPED, "", "");
        trial->has_result = true;
        return;
    }
    reservation = reserve_port(&port);
    if (reservation < 0) {
        (void)fail(trial, "cannot open a loopback port");
        return;
    }
    serve_data(trial, port);
    close(reservation);
}

void run_restore_trial(const struct launch_plan *plan, char **argv, const volatile sig_atomic_t *stop_signal)
{
    static struct trial trial;

    trial = (struct trial){.plan = plan, .argv = argv, .program = program_of(argv), .stop_signal = stop_signal};
    if (!is_due(&trial))
        return;
    report(&trial, RESTORE_TRIAL_RUNS, "", "");
    run(&trial);
    if (!trial.has_result)
        (void)remove_in_plan_directory(RESTORE_TRIAL_FILE);
}

/* --- The restore test --- */
/* Returns false if the test has ended, or has never begun. */
static bool await_test_plan(const struct trial *trial, struct launch_plan *out)
{
    long long until_ms = now_ms() + PRESENCE_WAIT_MS;

    while (*trial->stop_signal == 0) {
        enum presence test = presence_read(trial->test_file);
        if (test == PRESENCE_ENDED || (test == PRESENCE_UNKNOWN && now_ms() >= until_ms))
            return false;
        if (test == PRESENCE_RUNS && plan_file_read(out) && out->trial_snapshot[0] != '\0')
            return true;
        poll(NULL, 0, POLL_MS);
    }
    return false;
}

int run_restore_test(char **argv, const volatile sig_atomic_t *stop_signal)
{
    static char own_file[PATH_TEXT_BYTES], test_file[PATH_TEXT_BYTES];
    static struct launch_plan plan;
    static struct trial trial;

    trial = (struct trial){
        .plan = &plan, .argv = argv, .program = program_of(argv), .stop_signal = stop_signal, .test_file = test_file};
    if (!path_in_plan_directory(PRESENCE_OF_LAUNCHER, own_file) ||
        !path_in_plan_directory(PRESENCE_OF_TEST, test_file) || !presence_announce(own_file)) {
        print_message("a restore test needs a new, writable plan directory: ", plan_directory(), ": ", strerror(errno),
                      END);
        return EXIT_FAILED;
    }
    if (await_test_plan(&trial, &plan))
        run(&trial);
    if (trial.place.wal_dir != NULL) {
        remove_tree(trial.place.data_dir);
        remove_tree(trial.place.wal_dir);
    }
    if (presence_read(test_file) != PRESENCE_UNKNOWN)
        return EXIT_DONE;
    print_message("no `etcd-usher test-restore` has begun with the plan directory ", plan_directory(), END);
    return EXIT_FAILED;
}

/* etcd-usher-exec [--leave-first] -- etcd FLAGS...: waits for the plan, then execs etcd.
 * etcd-usher-exec leave: sends the leave request to the sidecar (for exec hooks).
 * etcd-usher-exec ask-version ETCD: saves ETCD's version, and whether it can start, for init, which runs before etcd
 * (for systemd units).
 * etcd-usher-exec test-restore ETCD FLAGS...: runs the temporary etcd of `etcd-usher test-restore`.
 * etcd-usher-exec --help: also the source of the man page.
 *
 * Exit code: etcd's own; 2 usage; 3 refused; 128+signal if stopped while waiting. */
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "launcher.h"
#include "usher/launcher/trial_protocol.h"

enum { POLL_MS = 50, LOG_AGAIN_MS = 10 * 1000, TRY_AGAIN_MS = 5 * 1000 };

static struct launch_plan plan; /* static because it is too large for a small stack */

static const char help[] =
    "usage: etcd-usher-exec [--leave-first] -- ETCD FLAGS...\n"
    "       etcd-usher-exec leave\n"
    "       etcd-usher-exec ask-version ETCD [FLAGS...]\n"
    "       etcd-usher-exec test-restore ETCD FLAGS...\n\n"
    "The launcher waits for the start plan that the agent writes, then runs ETCD with the flags and\n"
    "environment variables that the plan requires. It needs no libraries and no shell, so it runs in\n"
    "any image.\n\n"
    "commands:\n"
    "  leave             ask the sidecar whether this member must leave the cluster, and wait for the\n"
    "                    result (for a preStop hook)\n"
    "  ask-version ETCD  save the output of `ETCD --version` for `etcd-usher init` and, if there is no\n"
    "                    data yet, test whether ETCD can start (for systemd units)\n"
    "  test-restore      run ETCD only on loopback, for `etcd-usher test-restore`, and exit with that\n"
    "  version           print the version\n\n"
    "flags:\n"
    "  --leave-first  remain etcd's parent process; on SIGTERM, run `leave` and then stop etcd\n"
    "                 (for use without a preStop hook)\n\n"
    "environment:\n"
    "  USHER_PLAN_DIR       directory of the start plan (default: /run/etcd-usher)\n"
    "  USHER_LEAVE_TIMEOUT  time limit for `leave`, such as 25s (default: wait for the sidecar)\n\n"
    "exit codes:\n"
    "  0 to 255  etcd's exit code, once etcd has started\n"
    "  1         failed; a retry may succeed\n"
    "  2         invalid usage\n"
    "  3         refused; an operator must act, as the message explains\n"
    "  127       ETCD cannot be started\n"
    "  128+N     received signal N while waiting\n";

static int usage(void)
{
    print_message("usage: etcd-usher-exec [--leave-first] -- etcd FLAGS... | etcd-usher-exec leave | ",
                  "etcd-usher-exec ask-version ETCD", END);
    return EXIT_USAGE;
}

static volatile sig_atomic_t stop_signal;
static void record_signal(int number) { stop_signal = number; }

static void catch_signals(bool catches)
{
    struct sigaction action = {.sa_handler = catches ? record_signal : SIG_DFL};

    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
}

/* A plan with state `new` must not bootstrap a second time if the data is lost. The marker holds the plan's token. */
static bool was_launched(const char *token)
{
    char path[PATH_TEXT_BYTES], old[512];
    ssize_t count;

    if (!path_in_plan_directory("launched", path))
        return true;
    count = readlink(path, old, sizeof old - 1);
    return count > 0 && (size_t)count == strlen(token) && memcmp(old, token, (size_t)count) == 0;
}

/* A symbolic link holds the token, because it is created atomically. */
static bool mark_launched(const char *token)
{
    char path[PATH_TEXT_BYTES];

    if (!path_in_plan_directory("launched", path))
        return false;
    unlink(path);
    return symlink(token, path) == 0;
}

static bool plan_bootstraps(void)
{
    return strcmp(plan.initial_cluster_state, "new") == 0 || plan.restore_from[0] != '\0';
}

/* True if the plan lets etcd start. Otherwise *out_reason and *out_message say why not. */
static bool may_start(bool has_plan, const char *program, const char **out_reason, const char **out_message)
{
    const char *objection;

    *out_reason = "no-plan";
    *out_message = "waiting for the agent to write the start plan";
    if (!has_plan)
        return false;
    *out_reason = plan.reason;
    *out_message = plan.message;
    if (strcmp(plan.state, "start") != 0)
        return false;
    if (plan_bootstraps() && was_launched(plan.token)) {
        *out_reason = "founded-before";
        *out_message = "this start plan has already bootstrapped a cluster; waiting for a new plan";
        return false;
    }
    objection = check_etcd_version(&plan, program);
    *out_reason = "version-refused";
    *out_message = objection;
    return objection == NULL;
}

/* The agent deletes a result that no longer applies. */
static bool trial_has_passed(void)
{
    static char result[LAUNCH_FILE_BYTES + 1];

    return read_in_plan_directory(ETCD_TRIAL_FILE, result) > 0 && strcmp(result, ETCD_TRIAL_WORKS "\n") == 0;
}

/* Runs the trial that the agent asks for, before a restore or before it adds this member. Returns false if etcd can
 * never start. */
static bool run_trial_if_requested(char **argv)
{
    static long long again_at_ms;

    if (plan.trial_snapshot[0] != '\0')
        run_restore_trial(&plan, argv, &stop_signal);
    if (now_ms() < again_at_ms ||
        (strcmp(plan.reason, PLAN_ASKS_FOR_TRIAL) != 0 && strcmp(plan.reason, PLAN_TRIAL_FAILED) != 0) ||
        trial_has_passed())
        return true;
    if (!run_trial(&plan, argv, &stop_signal) && stop_signal == 0)
        return rewrite_for_plan(&plan, argv); /* prints the reason */
    again_at_ms = trial_has_passed() ? 0 : now_ms() + TRY_AGAIN_MS;
    return true;
}

/* Waits until the plan allows the start. Returns false on a signal, or if this etcd was refused. */
static bool wait_for_plan(char **argv)
{
    const char *program = program_of(argv);
    long long began_ms = now_ms(), logged_ms = -LOG_AGAIN_MS;
    char last[64] = "-", seconds[NUMBER_TEXT_BYTES];

    for (;;) {
        bool has_plan = plan_file_read(&plan);
        const char *reason, *message;
        if (may_start(has_plan, program, &reason, &message))
            return true;
        (void)report_etcd_version(program);
        if (strncmp(last, reason, sizeof last - 1) != 0 || now_ms() - logged_ms >= LOG_AGAIN_MS) {
            size_t length = strnlen(reason, sizeof last - 1);
            memcpy(last, reason, length);
            last[length] = '\0';
            logged_ms = now_ms();
            print_message("etcd start on hold for ", format_number((logged_ms - began_ms) / 1000, seconds),
                          " s: ", reason, ": ", message, END);
        }
        if ((has_plan && !run_trial_if_requested(argv)) || stop_signal != 0)
            return false;
        poll(NULL, 0, POLL_MS);
        if (stop_signal != 0)
            return false;
    }
}

/* With --peer-auto-tls instead of a certificate file, etcd verifies no peer. */
static void copy_peer_ca(char **argv)
{
    bool has_file = etcd_setting_value(argv, "peer-cert-file", "ETCD_PEER_CERT_FILE") != NULL;
    const char *path = etcd_setting_value(argv, "peer-trusted-ca-file", "ETCD_PEER_TRUSTED_CA_FILE");

    if (has_file && path != NULL)
        report_peer_ca(path);
}

/* As PID 1, an exit would kill the capture, which the next launcher would report as a killed container. */
static int exit_without_etcd(int code)
{
    exit_log_finish();
    return code;
}

static int launch(char **argv, bool leaves_first)
{
    bool is_captured, is_final = false;

    catch_signals(true);
    report_etcd_limits(argv);
    report_proxy_variables();
    if (!wait_for_plan(argv))
        return stop_signal != 0 ? 128 + stop_signal : EXIT_REFUSED;
    if (!rewrite_for_plan(&plan, argv))
        return EXIT_REFUSED;
    is_captured = exit_log_start_capture();
    if (plan.restore_from[0] != '\0' && !restore_snapshot(&plan, program_of(argv), &stop_signal, &is_final))
        return exit_without_etcd(stop_signal != 0 ? 128 + stop_signal : is_final ? EXIT_REFUSED : EXIT_FAILED);
    if (plan_bootstraps() && !mark_launched(plan.token)) {
        print_message("cannot write the marker file `launched` in the plan directory", END);
        return exit_without_etcd(EXIT_FAILED);
    }
    copy_peer_ca(argv);
    /* The agent writes a hold, then looks for the stop socket. We do the reverse, so one of us sees the other. */
    stop_socket_open();
    if (plan_is_held_again()) {
        print_message("the start plan changed while etcd was about to start: exiting, to be restarted", END);
        return exit_without_etcd(EXIT_FAILED);
    }
    catch_signals(false);
    if (stop_signal != 0) /* it arrived after the plan, and etcd would never receive it */
        return exit_without_etcd(128 + stop_signal);
    /* The container ends with PID 1, which must outlive etcd for the preStop hook and to collect the last log lines. */
    if (leaves_first || (getpid() == 1 && (is_captured || getenv("KUBERNETES_SERVICE_HOST") != NULL)))
        return supervise(argv, leaves_first);
    stop_socket_arm();
    execvp(argv[0], argv);
    print_message("cannot start ", argv[0], END);
    return 127;
}

int main(int argc, char *argv[])
{
    bool leaves_first = false;
    int at = 1;

    if (argc == 2 && strcmp(argv[1], "leave") == 0) {
        int code;
        announce_stop_hook();
        code = control_leave();
        if (code < 0)
            print_message("the sidecar did not respond to the leave request; ",
                          "check the member list to see whether the member was removed", END);
        return code < 0 ? EXIT_FAILED : code;
    }
    if (argc >= 3 && strcmp(argv[1], "ask-version") == 0) {
        report_proxy_variables();
        run_trial_before_init(argv + 2);
        if (report_etcd_version(argv[2]))
            return EXIT_DONE;
        print_message(argv[2], " did not report its version, or the plan directory is not writable; ",
                      "set --etcd-version for the agent instead", END);
        return EXIT_FAILED;
    }
    if (argc >= 3 && strcmp(argv[1], "test-restore") == 0) {
        catch_signals(true);
        return run_restore_test(argv + 2, &stop_signal);
    }
    if (argc == 2 && (strcmp(argv[1], "version") == 0 || strcmp(argv[1], "--version") == 0)) {
        print_message("0.4.0", END);
        return EXIT_DONE;
    }
    if (argc == 2 && (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0 || strcmp(argv[1], "help") == 0))
        return write(STDOUT_FILENO, help, sizeof help - 1) == (ssize_t)(sizeof help - 1) ? EXIT_DONE : EXIT_FAILED;
    if (at < argc && strcmp(argv[at], "--leave-first") == 0) {
        leaves_first = true;
        at++;
    }
    if (at + 1 >= argc || strcmp(argv[at], "--") != 0)
        return usage();
    return launch(argv + at + 1, leaves_first);
}

/* The launcher, etcd-usher-exec. It is static, uses only libc, and allocates nothing beyond argv and the environment.
 *
 * main.c waits for the plan and execs etcd. plan_file.c reads `launch`. rewrite.c edits argv and the environment.
 * control.c talks to the sidecar. restore.c creates the data directory from a snapshot. etcd_binary.c reports etcd's
 * version and limits. trial.h lists the files of the trials. exit_log.c saves etcd's last error. supervise.c stays as
 * etcd's parent (in a pod, and with --leave-first). stop_socket.c lets the agent stop etcd. util.c has helpers. */
#pragma once

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

enum {
    LAUNCH_FILE_BYTES = 64 * 1024,
    LOG_LINE_BYTES = 4096,
    PATH_TEXT_BYTES = 4096,
    NUMBER_TEXT_BYTES = 24,
    EXIT_DONE = 0,
    EXIT_FAILED = 1,
    EXIT_USAGE = 2,
    EXIT_REFUSED = 3
};

/* The parsed plan. All values point into `text`. */
struct launch_plan {
    char text[LAUNCH_FILE_BYTES + 1];
    const char *state, *reason, *message, *initial_cluster, *initial_cluster_state, *token, *name, *data_dir, *wal_dir,
        *peer_urls, *client_urls, *etcd_versions, *database_bytes, *quota_bytes, *restore_from, *restore_bump,
        *restore_version, *trial_snapshot, *trial_scheme;
};

const char *plan_directory(void); /* USHER_PLAN_DIR, else /run/etcd-usher */
/* Returns false if the plan is absent or incomplete; *out is then unspecified. */
bool plan_file_read(struct launch_plan *out);
/* True if the agent has replaced the start plan by a hold. */
bool plan_is_held_again(void);
bool path_in_plan_directory(const char *name, char out[PATH_TEXT_BYTES]);
/* Reads at most LAUNCH_FILE_BYTES, and terminates them. Returns their number, or -1 on failure. */
ssize_t read_in_plan_directory(const char *name, char out[LAUNCH_FILE_BYTES + 1]);
/* Atomically writes a small file in the plan directory, for the agent to read. */
bool write_in_plan_directory(const char *name, const char *text);
bool remove_in_plan_directory(const char *name); /* false if there was no such file */
/* Copies a PEM file to ETCD_PEER_CA_FILE. The copy is empty if the file cannot be read whole, or contains a key. */
void report_peer_ca(const char *path);
void plan_clear(struct launch_plan *plan); /* sets every value to "" */

/* Edits argv (in place, adding nothing) and the environment to match the plan. Prints why if it returns false. */
bool rewrite_for_plan(const struct launch_plan *plan, char **argv);
/* The two steps of that. etcd_args_of() returns etcd's own arguments: argv itself, or the words of its `sh -c '...'`
 * script. On a refusal, it prints the reason and returns NULL. */
char **etcd_args_of(char **argv);
bool rewrite_args(const struct launch_plan *plan, char **args);
/* Returns the value that etcd will use for a setting: the last flag, else the variable, else NULL. */
const char *etcd_setting_value(char **argv, const char *flag, const char *variable);
const char *etcd_config_file(char **argv); /* NULL if there is none */
const char *etcd_quota(char **argv);       /* NULL if it is not set */
struct etcd_setting {
    const char *flag, *variable, *value;
};
/* Replaces the flag's value if it is in `args`, else sets the variable. Returns false if out of memory. */
bool replace_setting(char **args, const struct etcd_setting *setting);
/* Concatenates three strings. The result lives until the process exits; NULL if out of memory. */
char *join3(const char *a, const char *b, const char *c);

/* Returns the program that argv runs, also through `sh -c '...'`; NULL if that cannot be determined. */
const char *program_of(char **argv);

/* Runs the program with --version, once and for at most 5 s. True if the version was saved in the plan directory. */
bool report_etcd_version(const char *program);
/* Returns why this etcd version is incompatible with the plan's members or snapshot; NULL if it is not. */
const char *check_etcd_version(const struct launch_plan *plan, const char *program);
/* True if the version is unknown only because `etcd --version` was too slow, so that another start may find it. */
bool version_query_timed_out(const char *program);
/* True if the restore tool of this etcd version supports --bump-revision. */
bool can_bump_revision(const char *program);

/* Saves etcd's quota, election timeout and number of client listeners, and the image's restore tool, in the plan
 * directory, as far as `argv` shows them. Best effort. */
void report_etcd_limits(char **argv);
/* Likewise the proxy variables that etcd inherits. */
void report_proxy_variables(void);

/* Binds ETCD_STOP_SOCKET and ETCD_KILL_SOCKET, which etcd inherits. Best effort: without them, etcd is stopped by its
 * liveness probe or by hand. */
void stop_socket_open(void);
/* Right before exec: from now on, a datagram on those sockets sends SIGTERM or SIGKILL to the calling process. */
void stop_socket_arm(void);
/* After etcd has exited: closes ETCD_STOP_SOCKET, which tells the preStop hook so. */
void stop_socket_close(void);
/* True if a datagram has arrived on ETCD_KILL_SOCKET. Consumes it. */
bool kill_socket_was_used(void);
/* Binds ETCD_RESTART_SOCKET: a datagram sends SIGIO to the calling process, which must have blocked it. Best effort. */
void restart_socket_open(void);
/* After SIGIO: closes that socket. False if it was not open, so that etcd is restarted at most once. */
bool restart_socket_take(void);

/* Creates the data directory from the plan's snapshot with etcd's restore tool, or takes it from the trial,
 * and moves it into place. After any
 * interruption the next call resumes or starts over; existing data is left alone. On failure, prints the reason and
 * returns false; *out_is_final means that a retry cannot help. */
bool restore_snapshot(const struct launch_plan *plan, const char *program, const volatile sig_atomic_t *stop_signal,
                      bool *out_is_final);

/* Captures why etcd exited: its last error line, or else the first line that is not in a log format. Nothing else is
 * kept, because warnings name variables with their values. */
struct exit_log {
    char line[LOG_LINE_BYTES], kept[LOG_LINE_BYTES];
    size_t length;
    int rank;
};
void exit_log_feed(struct exit_log *capture, const char *text, size_t length);
/* Returns the captured line, with the values of secret environment variables masked. */
const char *exit_log_redacted(struct exit_log *capture);
/* Call this before starting etcd. If the previous etcd never served, it forks a process that forwards etcd's standard
 * error and saves its last error in the plan directory, and returns true. */
bool exit_log_start_capture(void);
void exit_log_finish(void); /* after etcd has exited: waits until the error is saved */
/* After exit_log_finish(): saves how a captured etcd ended, given its status from waitpid(). */
void exit_log_save_status(int status);

/* Starts etcd briefly as a single member, in a temporary directory on the data volume, and saves the result in the plan
 * directory (trial_protocol.h, ETCD_TRIAL_FILE). Returns false if the launcher itself refuses etcd's flags or
 * variables, which cannot change while it runs. */
bool run_trial(const struct launch_plan *plan, char **argv, const volatile sig_atomic_t *stop_signal);
/* On a machine the launcher does not wait for a plan before `init` runs. So if there is no data yet, this runs the
 * trial immediately, with the settings from the environment. */
void run_trial_before_init(char **argv);

/* Restores the plan's trial snapshot beside the member's data, and serves it in isolation until the plan changes.
 * Reports in RESTORE_TRIAL_FILE. Returns at once if the plan's trial already has a final result. */
void run_restore_trial(const struct launch_plan *plan, char **argv, const volatile sig_atomic_t *stop_signal);
/* Runs only that trial, for `etcd-usher test-restore`, and deletes its data once that command has exited. Returns the
 * exit code, which says nothing about the test's result. */
int run_restore_test(char **argv, const volatile sig_atomic_t *stop_signal);

/* Sends "leave evaluate exec-hook" to the sidecar, and prints its progress and verdict. Waits at most for
 * USHER_LEAVE_TIMEOUT (such as 25s, 500ms, 1m) plus 2 s, else one hour. Returns its exit code; -1 = no response.
 * In Kubernetes, it retries for up to a minute if the sidecar is down and etcd runs. */
int control_leave(void);

/* Runs argv as a child, forwards signals, reaps children, and returns the exit status for main. With --leave-first,
 * SIGTERM first sends the leave request to the sidecar. */
int supervise(char **argv, bool leaves_first);
/* For the preStop hook: if etcd exits from now on, supervise() waits for the kubelet's SIGTERM before it returns. */
void announce_stop_hook(void);

/* print_message() prints one line on standard error: "etcd-usher-exec: " and its arguments, up to END. On a terminal,
 * ". Seen: " and ". Next: " start new lines. */
#define END ((const char *)0)
void print_message(const char *first, ...) __attribute__((sentinel));

/* Concatenates the strings up to END. Returns false if they do not all fit. */
bool concatenate(char *out, size_t out_bytes, ...) __attribute__((sentinel));
const char *base_name(const char *path);
bool is_etcd(const char *program); /* its base name is `etcd` */
/* Formats a value that is not negative. The result points into `buffer`. */
const char *format_number(long long value, char buffer[NUMBER_TEXT_BYTES]);
/* Removes a directory recursively, without following symbolic links. */
void remove_tree(const char *path);
long long now_ms(void);
/* Parses the leading digits of `text`: 0 if none, and capped at about 10^17. *out_end_or_null receives the rest. */
long long read_digits(const char *text, const char **out_end_or_null);

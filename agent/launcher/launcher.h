/* etcd-usher-exec: static, libc only, no allocation beyond argv and environment. Parts:
 * main.c waits for the plan and execs; plan_file.c reads `launch`; rewrite.c edits argv and environment; control.c asks
 * the sidecar; restore.c makes the data of a founding from a snapshot; etcd_version.c asks the etcd that is to be
 * started for its version; trial.c and rewrite_trial.c let it start alone; exit_log.c keeps why one ended; supervise.c
 * stays as the parent (in a pod, and with --leave-first); output.c writes lines for people. */
#ifndef USHER_LAUNCHER_LAUNCHER_H
#define USHER_LAUNCHER_LAUNCHER_H

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>

enum {
    LAUNCH_FILE_BYTES = 64 * 1024,
    WORDS_BYTES = 4096,
    EXIT_DONE = 0,
    EXIT_FAILED = 1,
    EXIT_USAGE = 2,
    EXIT_REFUSED = 3
};

/* Points into the file's own text. */
struct launch_plan {
    char text[LAUNCH_FILE_BYTES + 1];
    const char *state, *reason, *message, *initial_cluster, *initial_cluster_state, *token, *name, *data_dir, *wal_dir,
        *peer_urls, *client_urls, *etcd_versions, *database_bytes, *quota_bytes, *restore_from, *restore_bump,
        *restore_version;
};

enum plan_reading { PLAN_READING_UNKNOWN = 0, PLAN_READING_ABSENT, PLAN_READING_NOT_WHOLE, PLAN_READING_WHOLE };

const char *plan_directory(void); /* USHER_PLAN_DIR, else /run/etcd-usher */
enum plan_reading plan_file_read(struct launch_plan *out);
/* True if the agent has replaced the start plan by a hold. */
bool plan_is_held_again(void);
bool path_in_plan_directory(const char *name, char out[4096]);
/* Writes a small file for the usher beside us, whole. */
bool leave_in_plan_directory(const char *name, const char *text);
void plan_clear(struct launch_plan *plan); /* every value is "" */

/* Edits argv and the environment for the plan. False: refused, and the reason was said. `argv` may be changed in place
 * and grow by nothing. */
bool rewrite_for_plan(const struct launch_plan *plan, char **argv);
/* The same in parts, for etcd's own words: argv itself, or those of its `sh -c '...'`. NULL: refused, and the reason
 * was said. */
char **words_of(char **argv);
bool rewrite_words(const struct launch_plan *plan, char **words);
/* etcd's word for a setting: the last flag, else the variable, else NULL. */
const char *etcd_says(char **argv, const char *flag, const char *variable);
struct etcd_setting {
    const char *flag, *variable, *value;
};
/* Where it stands in `words`, else as a variable. False: no memory is left. */
bool replace_setting(char **words, const struct etcd_setting *setting);
/* One text of three, which lives until this process ends; NULL: no memory is left. */
char *join3(const char *a, const char *b, const char *c);

/* The program that argv comes to, also through `sh -c '...'`; NULL when that cannot be told. */
const char *program_of(char **argv);

/* By its name: `etcd`, wherever it lies. */
bool is_etcd(const char *program);

/* Asks the program for --version, once and for 5 s at most, and leaves the answer in the plan directory. False: it did
 * not. */
bool tell_etcd_version(const char *program);
/* Why this etcd must not meet the members that the plan names, in one sentence; NULL = nothing speaks against it. */
const char *object_to_version(const struct launch_plan *plan, const char *program);
/* True if the version is unknown only because `etcd --version` was too slow, so that another start may find it. */
bool version_query_timed_out(const char *program);
/* Does its tool take --bump-revision? */
bool can_bump_revision(const char *program);

/* Leaves etcd's quota and the image's restore tool in the plan directory, as far as `argv` shows them. Best effort. */
void tell_etcd_limits(char **argv);

/* Binds ETCD_STOP_SOCKET, which etcd inherits. Best effort: without it, etcd is stopped by its liveness probe or by
 * hand. */
void stop_socket_open(void);
/* Right before exec: from now on, a datagram on that socket sends SIGTERM to the calling process. */
void stop_socket_arm(void);
/* Binds ETCD_RESTART_SOCKET: a datagram sends SIGIO to the calling process, which must have blocked it. Best effort. */
void restart_socket_open(void);
/* After SIGIO: closes that socket. False if it was not open, so that etcd is restarted at most once. */
bool restart_socket_take(void);

/* The plan founds from a snapshot: has etcd's own tool make the data, and moves that into place. Whatever ends it, the
 * next call goes on or begins anew; data that is there is left alone. False: there is no data, and the reason was said;
 * *out_is_final: nor will there be. */
bool restore_snapshot(const struct launch_plan *plan, const char *program, const volatile sig_atomic_t *stop_signal,
                      bool *out_is_final);
/* With all that lies in it; nobody's link is followed. */
void remove_folder(const char *path);

/* What an etcd says when it ends: its last line of an error, or else the first that is no line of a log. Nothing else
 * is kept: warnings name variables, with their values. */
struct last_words {
    char line[WORDS_BYTES], kept[WORDS_BYTES];
    size_t length;
    int rank;
};
void last_words_take(struct last_words *words, const char *text, size_t length);
/* Takes out what the environment calls a secret. */
const char *last_words_told(struct last_words *words);
/* Before etcd starts. True: the one before it never served, so a process of our own passes on what this one writes to
 * standard error, and leaves its last words in the plan directory. */
bool last_words_listen(void);
void last_words_finish(void); /* etcd has ended: until they are left */

/* Lets etcd start alone for a moment, in a folder of its own beside the data, and leaves in the plan directory how that
 * ended (trial_protocol.h, ETCD_TRIAL_FILE). False: this program itself refuses its flags or variables, and they do not
 * change while it runs. */
bool try_etcd(const struct launch_plan *plan, char **argv, const volatile sig_atomic_t *stop_signal);
/* On a machine nobody waits for a plan before `init`: where there is no data yet, etcd is tried at once, as the
 * variables have it. */
void try_etcd_before_init(char **argv);
#define TRIAL_FOLDER ".usher-trial"
enum trial_setup {
    TRIAL_NOT_POSSIBLE = 0, /* a limit of the launcher, which says nothing about etcd */
    TRIAL_READY,
    TRIAL_CANNOT_START, /* a listen address cannot be bound; the reason was printed */
};
enum trial_setup rewrite_for_trial(const struct launch_plan *plan, char **words, const char *folder);
/* Replaces all ETCD_* variables with those from which the agent will render the config file. False if it has not
 * published them. */
bool load_config_variables(void);

/* "leave evaluate exec-hook" to the sidecar, at most limit_ms. Its exit code, or -1 when nobody answered. Prints
 * progress and verdict. */
int control_leave(long limit_ms);
long leave_limit_ms(void); /* USHER_LEAVE_TIMEOUT (as 25s, 500ms, 1m) and 2 s, else an hour */

/* Runs argv as a child, hands signals on, reaps, returns the exit status for main. --leave-first: SIGTERM asks the
 * sidecar first. */
int supervise(char **argv, bool leaves_first);
/* Called by the preStop hook. If etcd exits from now on, supervise() waits for the kubelet's SIGTERM before it returns.
 */
void announce_stop_hook(void);

/* One line on standard error: "etcd-usher-exec: " and the parts; END ends them. On a terminal ". Seen: " and ". Next: "
 * begin lines of their own. */
#define END ((const char *)0)
void say(const char *first, ...) __attribute__((sentinel));

long long now_ms(void);
/* The whole number that `text` begins with, 0 for none, at most some 10^17; *out_end, if asked for, is what follows it.
 * Small, as strtol() is not. */
long long read_digits(const char *text, const char **out_end_or_null);

#endif

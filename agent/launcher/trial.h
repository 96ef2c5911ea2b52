/* What the two trials share: trial.c before a member add, and restore_trial.c before a restore. Both run etcd with its
 * real flags, files, user and volume, as a single member on loopback ports. */
#pragma once

#include "launcher.h"

#define TRIAL_CLIENT_HOST "127.0.0.100" /* above the addresses that replace those of etcd */

enum { EXIT_CANNOT_TRY = 99 }; /* a limit of the launcher, which says nothing about etcd */

struct trial_place {
    const char *data_dir, *wal_dir; /* wal_dir is used only if the plan has one */
    bool has_data;                  /* etcd must not bootstrap an empty cluster there */
    /* The port of all listeners, and the scheme of one more client listener at TRIAL_CLIENT_HOST. etcd's JSON gateway
     * dials any of its client URLs, so none may have port 0. NULL = ephemeral ports, and no such listener. */
    const char *port, *client_scheme;
};

/* isolate.c. Call it in the child, because it edits argv and the environment. Returns etcd's arguments. On failure it
 * returns NULL, with the exit code for the child in *out_exit, and prints the cause if that is in etcd's settings. */
char **isolate_etcd(const struct launch_plan *plan, char **argv, const struct trial_place *place, int *out_exit);

/* -- trial_process.c: a child whose output is captured. It is killed when the launcher exits. -- */
struct trial_process {
    pid_t pid; /* 0 once it has been reaped; `status` is then that of waitpid() */
    int status;
    int output, notify;
    long long ready_at_ms; /* when etcd reported readiness; 0 = it has not */
    struct exit_log *capture;
};

/* Like fork(), with the child's standard output and error going to `capture`. Unless the result is -1, the parent must
 * call trial_process_end(). */
pid_t trial_process_fork(struct trial_process *out, struct exit_log *capture);
/* Starts an isolated etcd. If it returns true, the caller must call trial_process_end(). */
bool trial_process_start_etcd(struct trial_process *out, struct exit_log *capture, const struct launch_plan *plan,
                              char **argv, const struct trial_place *place);
/* Collects output for up to 20 ms. Returns false once the child has exited. */
bool trial_process_step(struct trial_process *process);
/* True once etcd has reported readiness, and has kept running briefly. */
bool trial_process_serves(const struct trial_process *process);
/* Kills the child if it still runs, and waits for it. */
void trial_process_end(struct trial_process *process);

/* -- restore.c -- */
/* Replaces the calling process by etcd's restore tool, which writes the plan's snapshot to `place`. Exits with 127 if
 * the image has none. */
_Noreturn void restore_exec_tool(const struct launch_plan *plan, const char *program, const char *snapshot,
                                 const struct trial_place *place);
/* Where restored data is kept under the name `name`, such as RESTORE_TRIED. False if out of memory. */
bool restore_find_place(const struct launch_plan *plan, const char *name, struct trial_place *out);
/* True if RESTORE_TRIED holds complete data that was restored with this plan's token and revision bump. */
bool restore_tried_data_fits(const struct launch_plan *plan);
/* Syncs RESTORE_TRIED, and marks it as such data. */
bool restore_mark_tried_data(const struct launch_plan *plan);

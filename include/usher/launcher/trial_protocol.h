/* The files and sockets through which the launcher and the agent communicate, in addition to the start plan (plan.h).
 * They are in the plan directory or on the data volume. */
#pragma once

/* Before a member is added, its etcd gets a trial start. A plan with one of these reasons asks the waiting launcher to
 * run etcd briefly in isolation, and to repeat that while it fails. The launcher writes the result to ETCD_TRIAL_FILE
 * in the plan directory, with etcd's last log output on a second line. */
#define PLAN_ASKS_FOR_TRIAL "etcd-is-tried"
#define PLAN_TRIAL_FAILED "etcd-cannot-start"
#define ETCD_TRIAL_FILE "etcd-trial"
#define ETCD_TRIAL_WORKS "works"
#define ETCD_TRIAL_FAILS "fails"
#define ETCD_TRIAL_UNKNOWN "unknown" /* no trial was possible, or it gave no result in time */
/* A plan that holds etcd and has `trial-snapshot` asks for the trial of a restore. The launcher reports in this file of
 * the plan directory, in four lines: the plan's token, one of the states below, a detail, and a line of etcd's log. */
#define RESTORE_TRIAL_FILE "etcd-restore-trial"
#define RESTORE_TRIAL_RUNS "runs"
#define RESTORE_TRIAL_SERVES "serves"   /* the detail is the client URL, on loopback */
#define RESTORE_TRIAL_FAILS "fails"     /* the detail says what failed */
#define RESTORE_TRIAL_SKIPPED "skipped" /* the data is restored, but a script starts etcd, and cannot be isolated */
/* For a trial with --render-config: the future config file's ETCD_* variables, each as NAME=VALUE and a zero byte. */
#define ETCD_CONFIG_VARIABLES_FILE "etcd-config-variables"
/* The launcher creates ETCD_STARTS_FILE when it starts etcd, and the sidecar deletes it once etcd serves. A launcher
 * that finds the file writes the last log lines of the next etcd to ETCD_END_FILE. */
#define ETCD_STARTS_FILE "etcd-starts"
#define ETCD_END_FILE "etcd-end"
/* How that etcd ended: one of these words, and a number after the first two. It is absent if the launcher was not
 * etcd's parent, or if etcd was asked to stop. */
#define ETCD_EXIT_FILE "etcd-exit"
#define ETCD_EXIT_CODE "code "
#define ETCD_EXIT_SIGNAL "signal "
#define ETCD_EXIT_OUT_OF_MEMORY "out-of-memory" /* SIGKILL, and the container's count of OOM kills has risen */
#define ETCD_EXIT_WITH_LAUNCHER "with-launcher" /* written by the next launcher: all processes were killed at once */
/* Written by the launcher when it starts, for the checks of a restore: "etcdutl", "etcdctl" or "none"; and etcd's
 * --quota-backend-bytes. */
#define ETCD_TOOL_FILE "etcd-restore-tool"
#define ETCD_QUOTA_FILE "etcd-quota"
/* Likewise its --election-timeout, or 0, for a restart hold. */
#define ETCD_ELECTION_FILE "etcd-election-timeout"
/* Likewise the number of URLs on which it listens for clients, for a drain: "1" or "several". */
#define ETCD_LISTENERS_FILE "etcd-client-listeners"
/* Likewise the three fields of its struct proxy_variables (net/proxy.h), separated by newlines. */
#define ETCD_PROXY_FILE "etcd-proxy"
/* A copy of --peer-trusted-ca-file, made as etcd starts, which is the only time that etcd reads it. */
#define ETCD_PEER_CA_FILE "etcd-peer-ca.crt"
/* A datagram socket that etcd inherits from the launcher. A datagram makes the kernel send it SIGTERM. */
#define ETCD_STOP_SOCKET "etcd.sock"
#define ETCD_KILL_SOCKET "etcd-kill.sock" /* the same for SIGKILL */
/* A datagram socket of a launcher that stays etcd's parent. The first datagram restarts etcd and closes the socket. */
#define ETCD_RESTART_SOCKET "etcd-restart.sock"

/* Files next to member/ during a bootstrap from a snapshot: the agent downloads it, and the launcher restores it. All
 * are deleted once the member serves. */
#define RESTORE_SNAPSHOT ".usher-restore.db" /* complete or absent; locked during the restore */
#define RESTORE_SENT                                                                                                   \
    "usher-restore.db" /* uploaded by an operator (backup/snapshot/receive_command.c), for --restore-from */
/* The output of etcd's restore tool; as a suffix of a separate WAL directory, the restored WAL. */
#define RESTORE_FOLDER ".usher-restore"
#define RESTORE_DONE ".usher-restored" /* the same after the tool has succeeded; from here it is moved into place */
/* The data of a restore's trial; as a suffix of a separate WAL directory, its WAL. It survives a restart of the agent.
 * The bootstrap takes it instead of running the tool again, or the agent deletes it when the request has ended. */
#define RESTORE_TRIED ".usher-tried"

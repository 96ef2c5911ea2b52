/* What launcher and usher tell each other in the plan directory, beside the start plan (plan.h), and on the volume. */
#ifndef USHER_CORE_TRIAL_PROTOCOL_H
#define USHER_CORE_TRIAL_PROTOCOL_H

/* Before a member is added, its etcd is tried: a plan with one of these reasons asks the launcher that waits for it,
 * which lets its etcd start alone for a moment, again and again while that fails, and writes into the plan directory
 * how it ended and, in a second line, etcd's own last words. */
#define PLAN_ASKS_FOR_TRIAL "etcd-is-tried"
#define PLAN_TRIAL_FAILED "etcd-cannot-start"
#define ETCD_TRIAL_FILE "etcd-trial"
#define ETCD_TRIAL_WORKS "works"
#define ETCD_TRIAL_FAILS "fails"
#define ETCD_TRIAL_UNKNOWN "unknown" /* it could not be tried, or showed nothing in time */
/* With --render-config: the ETCD_* variables that the config file will contain, each as NAME=VALUE and a zero byte. The
 * trial uses them. */
#define ETCD_CONFIG_VARIABLES_FILE "etcd-config-variables"
/* Where the launcher says that it starts etcd; the sidecar takes it away when it sees it serve. A launcher that finds
 * it writes the last words of the next one into ETCD_END_FILE. */
#define ETCD_STARTS_FILE "etcd-starts"
#define ETCD_END_FILE "etcd-end"
/* Written by the launcher when it starts, for the checks of a restore: "etcdutl", "etcdctl" or "none"; and etcd's
 * --quota-backend-bytes. */
#define ETCD_TOOL_FILE "etcd-restore-tool"
#define ETCD_QUOTA_FILE "etcd-quota"
/* A datagram socket that etcd inherits from the launcher. A datagram makes the kernel send it SIGTERM. */
#define ETCD_STOP_SOCKET "etcd.sock"
/* A datagram socket of a launcher that stays etcd's parent. The first datagram makes it restart etcd, and close the
 * socket. */
#define ETCD_RESTART_SOCKET "etcd-restart.sock"

/* Beside member/, while a cluster is founded from a snapshot: the usher fetches, the launcher restores. It all goes
 * when the member serves. */
#define RESTORE_SNAPSHOT ".usher-restore.db" /* whole, or not there; locked while it is restored */
#define RESTORE_SENT "usher-restore.db"      /* what a person sent there (command/receive.c), for --restore-from */
#define RESTORE_FOLDER                                                                                                 \
    ".usher-restore" /* what etcd's tool writes; behind the name of a separate WAL directory its WAL */
#define RESTORE_DONE ".usher-restored" /* the same, once that tool has ended well: from here it is moved into place */

#endif

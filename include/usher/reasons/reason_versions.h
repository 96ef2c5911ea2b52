/* 187 to 194: incompatible etcd versions; 195 to 199: etcd fails to start with its data. Columns as in reason.h. */
#pragma once

#define CLEAR_V2                                                                                                       \
    "copy the keys to v3 with `etcd-usher import-v2`, and delete them from v2 (docs/from-old-etcd.md). Then, on each " \
    "3.5 member, remove --enable-v2, and restart it once with --snapshot-count=1 and once without"

#define USHER_REASONS_VERSIONS(X)                                                                                      \
    X(187, LOG_TOO_OLD, "log-too-old", "J3",                                                                           \
      "this member's WAL contains requests of etcd 3.5, on which etcd 3.7.0 to 3.7.3 crash",                           \
      "use etcd 3.7.4 or later" ROLL_OUT_WAITS)                                                                        \
    X(188, V2_KEYS, "v2-keys", "J10",                                                                                  \
      "cannot join: the cluster has v2 API keys, with which etcd 3.6 and later do not start",                          \
      "run this pod with etcd 3.5 until the keys are gone: " CLEAR_V2 ROLL_OUT_WAITS)                                  \
    X(189, LOG_OF_V2, "log-of-v2", "J3",                                                                               \
      "this member's WAL contains v2 API requests, on which etcd 3.6 and later crash",                                 \
      "run this pod with etcd 3.5 again. Before you upgrade, " CLEAR_V2 ROLL_OUT_WAITS)                                \
    X(190, VERSION_TOO_NEW, "version-too-new", "J10",                                                                  \
      "this pod's etcd is two or more minor versions newer than a member, and would crash it",                         \
      "run this pod with the same etcd version as the other members. Then upgrade all members, one minor version at "  \
      "a time (docs/upgrades.md)" ROLL_OUT_WAITS)                                                                      \
    X(191, VERSION_NEEDS_PATCH, "version-needs-patch", "J10",                                                          \
      "etcd 3.6 and later cannot safely run in a cluster with a member older than 3.5.26",                             \
      "first upgrade every 3.5 member to " ETCD_3_5                                                                    \
      " or later; otherwise 3.6 can mistake voters for learners (etcd issue 19557)" ROLL_OUT_WAITS)                    \
    X(192, VERSION_TOO_OLD, "version-too-old", "J10",                                                                  \
      "this pod's etcd version is older than that of every reachable member",                                          \
      "run this pod with the same etcd version as the other members; its current version would exit with "             \
      "\"incompatible with current running cluster\"" ROLL_OUT_WAITS)                                                  \
    X(193, VERSION_TAKEN_BACK, "version-taken-back", "J11",                                                            \
      "this pod's etcd version is incompatible with the cluster: removing its unstarted member", NO_REMEDY)            \
    X(194, DOWNGRADE_IS_ON, "downgrade-is-on", "J10", "cannot join while an etcd downgrade is in progress",            \
      "restart every member with the older version, which completes the downgrade. If a member is lost, it cannot "    \
      "complete: run `etcdctl downgrade cancel`, let this pod join, and enable the downgrade again")                   \
    X(195, DATA_DAMAGED, "data-damaged", "H1", "this member's data is corrupt, and etcd is not running",               \
      "grant the permit archive=ID (a one-time approval: docs/permits.md): the agent then archives the data, "         \
      "and this pod rejoins and copies the data from the other members")                                               \
    X(196, DATA_DAMAGED_WAIT, "data-damaged-wait", "H1",                                                               \
      "this member's data is damaged, and it cannot be replaced because no quorum is reachable",                       \
      "start the other members; the data is left unchanged until then. If they cannot form a quorum, run "             \
      "`etcd-usher replay-wal` in this pod before any rescue or restore. If that succeeds, wait for etcd's next "      \
      "start, "                                                                                                        \
      "which recovers the writes in the WAL. Otherwise it states what is lost "                                        \
      "(docs/disaster-recovery.md#a-volume-is-damaged)")                                                               \
    X(197, ARCHIVE_DAMAGED, "archive-damaged", "H1",                                                                   \
      "archiving this member's corrupt data and rejoining: the other members have a quorum", NO_REMEDY)                \
    X(198, ETCD_NOT_UP, "etcd-not-up", "H1",                                                                           \
      "etcd is not running, although the agent found no corruption in its data",                                       \
      "read etcd's log and correct the error that it reports, such as a flag, a file, the version or a full volume. "  \
      "If the log says that tocommit is out of range, this volume has lost committed entries: grant the permit "       \
      "archive=ID to archive the data and rejoin (a one-time approval: docs/permits.md)")                              \
    X(199, ETCD_ENDS, "etcd-ends", "H1",                                                                               \
      "etcd fails to start, and the cluster may need this member's data to regain its quorum",                         \
      "read etcd's log and correct the error that it reports, such as a flag, a file, the version or a full volume. "  \
      "If it ran out of memory, raise its memory limit. Do not delete the data. The agent found no damage in it, "     \
      "but does not check the contents of the database's pages")

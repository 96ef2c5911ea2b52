/* 950 to 974: snapshots, consistency checks between members, and rescue after a quorum loss. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_SNAPSHOT(X)                                                                                      \
    X(950, SNAPSHOT_READ, "snapshot-read", "Orders", "reading a snapshot from a member", NO_REMEDY)                    \
    X(951, SNAPSHOT_NO_QUORUM, "snapshot-no-quorum", "Orders",                                                         \
      "no quorum is reachable, so it is unknown which member has the newest data",                                     \
      "start the voters that are down. Or name a member by its ID or URL (`etcd-usher snapshot FILE MEMBER`); its "    \
      "snapshot may lack the latest writes")                                                                           \
    X(952, SNAPSHOT_LEARNER, "snapshot-learner", "Orders",                                                             \
      "cannot take a snapshot from a learner: its data may be incomplete",                                             \
      "name a voter, or omit the member to let the agent choose")                                                      \
    X(953, SNAPSHOT_NOT_FIT, "snapshot-not-fit", "Orders",                                                             \
      "cannot take a snapshot from that member: it is unreachable or lagging",                                         \
      "wait until it is healthy and has caught up, or name another voter")                                             \
    X(954, SNAPSHOT_NOBODY_FIT, "snapshot-nobody-fit", "Orders",                                                       \
      "cannot take a snapshot: no voter is healthy and caught up", "start or repair a voter")                          \
    X(955, SNAPSHOT_CORRUPT, "snapshot-corrupt", "Orders",                                                             \
      "refusing to take a backup while a CORRUPT alarm is active",                                                     \
      "run `etcd-usher verify`, replace the member that differs, then `etcdctl alarm disarm`. For an emergency copy, " \
      "name a file and a member: `etcd-usher snapshot FILE MEMBER`")                                                   \
    X(956, SNAPSHOT_SAVED, "snapshot-saved", "Snapshots", "the snapshot was verified and saved", NO_REMEDY)            \
    X(957, SNAPSHOT_UNVERIFIED, "snapshot-saved-unverified", "Snapshots",                                              \
      "the snapshot was saved, but could not be verified",                                                             \
      "read the warning in the command's output or the agent's log, and keep the older snapshots")                     \
    X(958, SNAPSHOT_DAMAGED, "snapshot-member-damaged", "Snapshots",                                                   \
      "this member's database is damaged, so its snapshot was discarded",                                              \
      "take a snapshot from another member (`etcd-usher snapshot FILE MEMBER`), then replace this member with an "     \
      "empty volume")                                                                                                  \
    X(959, COMMAND_FAILED, "command-failed", "Orders", "the command failed",                                           \
      "correct the error that the message reports, and run the command again")                                         \
    X(960, VERIFY_SAME, "verify-same", "Orders", "all voters hold the same keys and the same member list", NO_REMEDY)  \
    X(961, VERIFY_ONE_DIFFERS, "verify-one-differs", "Orders",                                                         \
      "a member's data is corrupt: its keys differ from those of the majority",                                        \
      "take a snapshot from another member, then replace the corrupt member with `kubectl usher replace POD` "         \
      "(docs/disaster-recovery.md). Without Kubernetes, run `etcd-usher leave` on it and let it join again "           \
      "(docs/without-kubernetes.md)")                                                                                  \
    X(962, VERIFY_KEYS_DIFFER, "verify-keys-differ", "Orders",                                                         \
      "the members have different keys, and no majority agrees on one version",                                        \
      "stop all writers, take a snapshot from each member (`etcd-usher snapshot FILE MEMBER`), and compare them "      \
      "before you remove any member (docs/disaster-recovery.md)")                                                      \
    X(963, VERIFY_TWO_CLUSTERS, "verify-two-clusters", "Orders", "the endpoints belong to more than one cluster",      \
      "find out which cluster your clients write to, and correct the endpoints or DNS names that point to another "    \
      "one (docs/disaster-recovery.md)")                                                                               \
    X(964, VERIFY_LISTS_DIFFER, "verify-lists-differ", "Orders",                                                       \
      "one member's copy of the member list differs from the quorum's",                                                \
      "restart that member's etcd. If the difference remains, replace the member (docs/storage.md)")                   \
    X(965, VERIFY_ALARM, "verify-alarm", "Orders", "an alarm is active, and etcd rejects writes",                      \
      "for NOSPACE: compact and defragment (`etcd-usher defrag --keep=0`), then run `etcdctl alarm disarm`. For "      \
      "CORRUPT: run `etcdctl alarm disarm` only if all members have the same keys")                                    \
    X(966, VERIFY_SILENT, "verify-silent", "Orders",                                                                   \
      "a voter does not serve reads, so its data could not be compared",                                               \
      "run `etcd-usher status`. If that voter is down, start it. If it runs, check the network and the DNS lookups "   \
      "from this pod. Then run the command again")                                                                     \
    X(967, VERIFY_BEHIND, "verify-behind", "Orders",                                                                   \
      "a voter is lagging: it has not reached the revision at which the check began",                                  \
      "run the command again. If this persists, check that member's disk and network")                                 \
    X(968, VERIFY_NOT_OFFERED, "verify-not-offered", "Orders",                                                         \
      "the keys were not compared: a member does not offer etcd's HashKV call",                                        \
      "if that member runs etcd 3.2, upgrade it to 3.3. Otherwise set --endpoints to the members' own client URLs: a " \
      "proxy that supports only HTTP/1.1 blocks gRPC")                                                                 \
    X(969, VERIFY_NOT_READ, "verify-not-read", "Orders",                                                               \
      "the keys were not compared: a hash is missing, or the members' compact revisions differ",                       \
      "run the command again after the next write; this happens when a compaction runs during the check")              \
    X(970, RESCUE_NEWEST, "rescue-newest", "Orders",                                                                   \
      "no quorum is reachable, and the named member's volume has the newest known data",                               \
      "to recover from the quorum loss, run `kubectl usher rescue`, which restores the cluster from that volume "      \
      "(docs/disaster-recovery.md). Without Kubernetes, see docs/without-kubernetes.md")                               \
    X(971, RESCUE_NOT_NEEDED, "rescue-not-needed", "Orders",                                                           \
      "no rescue is needed: the cluster has a quorum, or its members may have one",                                    \
      "`etcd-usher status` shows why a member does not serve. If the agent cannot connect to a running etcd, correct " \
      "that first. If the outage has just begun, run the command again. If a member hangs, restart it, or add "        \
      "--gone=MEMBER to count it as lost")                                                                             \
    X(972, RESCUE_MAY_RETURN, "rescue-may-return", "Orders",                                                           \
      "this member's agent is unreachable, and its volume may have newer data",                                        \
      "start its pod or machine, including the agent. If its volume is permanently lost, add --gone=MEMBER to "        \
      "continue without it (separate several with commas)")                                                            \
    X(973, RESCUE_NOTHING_LEFT, "rescue-nothing-left", "Orders",                                                       \
      "no reachable agent reports a volume with data of this cluster",                                                 \
      "start the pods or machines that still have data, wait 10 s, and run the command again. Pods that report "       \
      "foreign-cluster or forgotten-cluster still have their data "                                                    \
      "(docs/copied-volumes.md#volumes-of-two-clusters-in-one-statefulset). If a pod reports damaged or "              \
      "unreadable data, run `etcd-usher replay-wal` there. Only if no volume is left, restore the last snapshot "      \
      "(docs/restore.md)")                                                                                             \
    X(974, RESCUE_UNREAD, "rescue-unread", "Orders",                                                                   \
      "this member's agent responds, but does not report how recent its data is",                                      \
      "run `etcd-usher status` there to see the cause. If that agent is an older release, upgrade it. If its data is " \
      "damaged, run `etcd-usher replay-wal` there. After a CORRUPT alarm, no volume is proven intact: bring the "      \
      "other members back, and run `etcd-usher verify` (docs/disaster-recovery.md#data-corruption). To give up its "   \
      "data, add --gone=MEMBER")

/* 240 to 279: a restore by request. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_RESTORE(X)                                                                                       \
    X(240, RESTORE_CHECKED, "restore-checked", "Restore", "all checks passed, and nothing has been changed yet",       \
      "confirm the restore, or run the same command with --yes")                                                       \
    X(241, RESTORE_STOPPING, "restore-stopping", "Restore",                                                            \
      "a restore was requested: waiting for all members to stop",                                                      \
      "if a member does not stop, delete its pod or restart its etcd. If its node is lost, run the same restore "      \
      "command with --gone=POD "                                                                                       \
      "to stop waiting for it. To continue with the old data instead: `kubectl usher restore --cancel`")               \
    X(242, RESTORE_OLDER, "restore-older", "Restore",                                                                  \
      "the source chosen for this restore is older than other available data",                                         \
      "restore the newest source instead. To give up the newer writes, run the same command with --allow-older")       \
    X(243, RESTORE_UNREACHABLE, "restore-member-unreachable", "Restore",                                               \
      "a member's state is unknown: it may still be running, or hold newer data",                                      \
      "start its pod or machine. Only if it is down and its volume is permanently lost, restore without it: run the "  \
      "same command with --gone")                                                                                      \
    X(244, RESTORE_OLD_AGENT, "restore-old-agent", "Restore",                                                          \
      "a member runs an etcd-usher release that does not support restore requests",                                    \
      "use `kubectl usher restore`, which can restore such pods, or upgrade etcd-usher on every member")               \
    X(245, RESTORE_SITE_RUNS, "restore-other-site-runs", "Restore",                                                    \
      "members at another site are still running the old cluster",                                                     \
      "run `kubectl usher restore --join --again` at each other site first: its members stop, and later join the "     \
      "restored cluster. Then run this command again. Stop members that have no etcd-usher yourself, and name them "   \
      "with --gone, so that the restore does not wait for them")                                                       \
    X(246, RESTORE_IN_PROGRESS, "restore-in-progress", "Restore", "another restore is in progress",                    \
      "follow it with `kubectl usher restore --wait`. While the members are still stopping, `kubectl usher restore "   \
      "--cancel` withdraws it")                                                                                        \
    X(247, RESTORE_WITHDRAWN, "restore-withdrawn", "Restore",                                                          \
      "the restore was withdrawn: the old cluster continues with its data",                                            \
      "if you still want the restore, correct the problem that this message and the RestoreWithdrawn event report, "   \
      "and run the command again")                                                                                     \
    X(248, RESTORE_JOINING, "restore-joining", "Restore",                                                              \
      "the new cluster exists: waiting for all members to join and accept a write",                                    \
      "if this takes long, read the log of the member that is named. If its node is lost, run the same command with "  \
      "--gone=POD to stop waiting for it")                                                                             \
    X(249, RESTORE_COMPLETE, "restore-complete", "Restore", "the restore is complete", NO_REMEDY)                      \
    X(250, RESTORE_REPEATED, "restore-repeated", "Restore", "this cluster was already restored from that source",      \
      "if the cluster has a quorum or can regain it, `kubectl usher restore --wait` verifies that restore. To "        \
      "restore once more, from what the source holds now, and give up the writes since then, run the same command "    \
      "with --again. To get the data of an earlier cluster back, also name it with --from-cluster=ID")                 \
    X(251, RESTORE_AWAITS_SITE, "restore-awaits-site", "Restore",                                                      \
      "all members of this site have stopped, and are waiting for the restored cluster",                               \
      "run the restore at the site that has the snapshot; then `kubectl usher restore --wait` here verifies that the " \
      "members have joined. If they keep waiting, add the restored site to --endpoints (chart: join.endpoints). To "   \
      "continue with the old data instead: `kubectl usher restore --cancel`")                                          \
    X(252, RESTORE_UNUSABLE, "restore-cannot-bootstrap", "Restore",                                                    \
      "this member cannot bootstrap a cluster from the snapshot",                                                      \
      "correct the problem that the message reports, or choose another snapshot, and run the restore command again")   \
    X(253, RESTORE_NOT_REQUESTED, "restore-not-requested", "Restore",                                                  \
      "the set record holds no restore request for its cluster",                                                       \
      "name a snapshot to restore. If you have requested a restore, it was not carried out: check whether a tool, "    \
      "such as a GitOps controller, resets the set record (the agent's state ConfigMap or file)")                      \
    X(254, RESTORE_NO_CLUSTER, "restore-no-cluster", "Restore",                                                        \
      "there is no cluster to replace: the set record is missing or has no cluster ID",                                \
      "to create a new cluster from a snapshot, set --restore-from (chart: restore.from). If a volume has the data, "  \
      "`etcd-usher rescue` names it, and `etcd-usher snapshot FILE --from-volume` there makes that snapshot. If the "  \
      "agents run without "                                                                                            \
      "a set record (a state ConfigMap or file, --set-record), follow docs/without-kubernetes.md, Restore")            \
    X(256, RESTORE_REVISION_LOW, "restore-revision-low", "Restore",                                                    \
      "the restored cluster serves, but at a lower revision than expected",                                            \
      "restart all clients that watch keys. Check that the etcdutl in etcd's image is 3.5.10 or later, and that the "  \
      "data is the one you chose")                                                                                     \
    X(257, RESTORE_NO_SPACE, "restore-no-space", "Restore",                                                            \
      "a member has too little free space to join the restored cluster",                                               \
      "expand its volume, or delete the old data directories that `etcd-usher archives` lists there. To restore "      \
      "without that member, run the same command with --gone")                                                         \
    X(258, RESTORE_NO_SITE, "restore-no-other-site", "Restore",                                                        \
      "there is no restored cluster to join: this cluster has no other site",                                          \
      "--join is for the other sites of a cluster that spans several. Here, restore a snapshot with --from")           \
    X(259, RESTORE_CHANGED, "restore-changed", "Restore",                                                              \
      "the snapshot, the cluster or its quorum has changed since the confirmation",                                    \
      "check with `kubectl usher status` whether you still need the restore. If so, run the command again")            \
    X(260, RESTORE_TOO_LATE, "restore-too-late-to-cancel", "Restore",                                                  \
      "the restore cannot be cancelled: the cluster is being replaced, or has been",                                   \
      "follow it with `kubectl usher restore --wait`. If another site requested it and is still stopping, cancel it "  \
      "there first. The old data stays on each volume")                                                                \
    X(261, RESTORE_TRYING, "restore-trying", "Restore",                                                                \
      "one member has stopped to try the restored data before the old cluster is given up",                            \
      "if this takes long, read the log of that member's etcd container. To continue with the old data: `kubectl "     \
      "usher restore --cancel`")                                                                                       \
    X(262, RESTORE_TIMED_OUT, "restore-timed-out", "Restore", "the restore made no progress",                          \
      "read the log of the member that is named, and run the restore again. To restore without that member, add "      \
      "--gone=POD")                                                                                                    \
    X(270, RESTORE_OTHER_MEMBER, "restore-other-member", "Restore",                                                    \
      "another member is to bootstrap: its etcd is older or serves, or --gone names this one",                         \
      "run the same command on that member; the kubectl plugin does that by itself")                                   \
    X(271, RESTORE_NO_MEMBER, "restore-no-member-left", "Restore",                                                     \
      "--gone names this member, and no other member that answers can take over the restore",                          \
      "run the command on a member that --gone does not name, or remove this one from --gone")                         \
    X(272, RESTORE_READ_ONLY, "restore-read-only", "Restore",                                                          \
      "a member cannot write to its volume, so it could not follow the restore",                                       \
      "repair or replace that volume. To restore without that member, run the same command with --gone")               \
    X(273, RESTORE_OLDER_ETCD, "restore-older-etcd", "Restore",                                                        \
      "a member runs an older etcd than the bootstrap member, and could not join",                                     \
      "run the same minor version of etcd on all members, or run the restore on that member. To restore without "      \
      "it, run the same command with --gone")                                                                          \
    X(274, RESTORE_CANNOT_JOIN, "restore-member-cannot-join", "Restore",                                               \
      "the restored cluster serves, but a member cannot join it",                                                      \
      "correct the cause in that pod, which then joins by itself; `kubectl usher restore --wait` verifies that. "      \
      "Do not restore again")                                                                                          \
    X(275, RESTORE_RELATIVE_RUNS, "restore-other-cluster-runs", "Restore",                                             \
      "another site runs a cluster of its own, so a restore here would create a split brain",                          \
      "keep that cluster: run `kubectl usher restore --join` here, which archives the data of this site")              \
    X(276, RESTORE_JOIN_UNCLEAR, "restore-join-unclear", "Restore",                                                    \
      "--join does not identify one running cluster that shares its history with this one",                            \
      "name the cluster to keep with --join=CLUSTER_ID. It needs a quorum, and its agents must be reachable on "       \
      "port 2383; if they run at other addresses, add one to --endpoints (chart: join.endpoints)")                     \
    X(277, RESTORE_NOTHING_TO_JOIN, "restore-nothing-to-join", "Restore",                                              \
      "no cluster to join: the other site has withdrawn, joins too, or did nothing for an hour",                       \
      "to try again, run `kubectl usher restore --join` only here. If the other site has no running cluster, then "    \
      "restore one there")                                                                                             \
    X(255, RESTORE_ADVICE, "restore-advice", "Restore", "no quorum is reachable, and the cluster may need a restore",  \
      "start the missing members if you can: that loses no data. Otherwise run the command that the message names")

/* 98x, 99x: migration from one site to another. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_MIGRATE(X)                                                                                       \
    X(980, MOVE_DONE, "move-done", "Move", "the migration is complete: all members run on the new side", NO_REMEDY)    \
    X(981, MOVE_PREPARE, "move-prepare", "Move",                                                                       \
      "preparing the migration: run the checks, take a snapshot, and defragment", NO_REMEDY)                           \
    X(982, MOVE_GROW, "move-grow", "Move", "scaling up the new side", NO_REMEDY)                                       \
    X(983, MOVE_JOINING, "move-joining", "Move", "the members of the new side are joining, one at a time", NO_REMEDY)  \
    X(984, MOVE_NOT_HEALTHY, "move-not-healthy", "Move",                                                               \
      "the migration is waiting for an unhealthy member; the old side is left unchanged",                              \
      "check that pod's log. If its address has changed, `kubectl usher hosts` lists the DNS names that the other "    \
      "site needs. If it is permanently gone, remove it with `etcd-usher remove-member ID`")                           \
    X(985, MOVE_LEADER, "move-leader", "Move", "transferring the leadership to the new side", NO_REMEDY)               \
    X(986, MOVE_CLIENTS, "move-clients", "Move",                                                                       \
      "source and target serve the same data: switch the clients to the new side now",                                 \
      "point all clients at the endpoints of the new side")                                                            \
    X(987, MOVE_LEAVE, "move-leave", "Move", "removing the members of the old side, one at a time", NO_REMEDY)         \
    X(988, MOVE_LEAVING, "move-leaving", "Move", "waiting for a member of the old side to leave the cluster",          \
      NO_REMEDY)                                                                                                       \
    X(989, MOVE_OFF, "move-off", "Move", "the old side has no members left: scaling it to 0", NO_REMEDY)               \
    X(990, MOVE_NO_NUMBER, "move-no-number", "Move",                                                                   \
      "cannot determine how many members source and target should have",                                               \
      "set --members N, and check that both StatefulSets can be read")                                                 \
    X(991, MOVE_STRANGERS, "move-strangers", "Move", "the cluster has more members than source and target have pods",  \
      "compare `etcdctl member list` with the pods of both StatefulSets, and remove any member that belongs to "       \
      "neither with `etcd-usher remove-member ID`. Until then, the migration removes no member")                       \
    X(992, MOVE_NO_RECORD, "move-no-record", "Move",                                                                   \
      "cannot tell source from target members: the set record is unreadable or incomplete",                            \
      "check that the agent can read the ConfigMap named by --set-record, and that it lists the members of its "       \
      "StatefulSet")                                                                                                   \
    X(993, MOVE_NO_WAY_BACK, "move-no-way-back", "Move",                                                               \
      "cannot roll back: the original members were removed, and have no agent to rejoin them",                         \
      "add etcd-usher to that StatefulSet with --bootstrap=never and the target's --endpoints, or its pods could "     \
      "bootstrap a second cluster (docs/migrate-between-clusters.md, Roll back). Then run the same command")           \
    X(994, MOVE_SOURCE_AWAY, "move-source-away", "Move",                                                               \
      "the old side was scaled down before the new side was ready to take over",                                       \
      "scale the old side back up to its number of members; the migration then continues")                             \
    X(1700, MOVE_SEPARATE, "move-separate", "Move",                                                                    \
      "the source's pods have no member in the target's cluster, so they may run a separate one",                      \
      "keep the volumes of both sites, and check that you have named the right source. After a restore at the "        \
      "target, migrate to a new release. Reinstall the target with `join` only if it has no data that you need. If "   \
      "you have removed the source's members, or a rollback could not add them, scale the source to 0 yourself")

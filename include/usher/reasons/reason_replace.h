/* 15xx: the admin command that replaces a pod's member. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_REPLACE(X)                                                                                       \
    X(1500, REPLACEMENT_REMOVE, "replacement-remove", "Replacing a member",                                            \
      "removing the pod's member from the cluster", NO_REMEDY)                                                         \
    X(1501, REPLACEMENT_REMOVED, "replacement-removed", "Replacing a member",                                          \
      "the pod has no member, and joins as a new one when it is recreated", NO_REMEDY)                                 \
    X(1502, REPLACEMENT_UNIDENTIFIED, "replacement-unidentified", "Replacing a member",                                \
      "the set record does not identify this pod's member",                                                            \
      "if a pod is joining, try again when it is ready: the agent then lists its member in the state ConfigMap. If "   \
      "this pod has never joined, read its log: there is no member to replace")                                        \
    X(1503, REPLACEMENT_NOT_WANTED, "replacement-not-wanted", "Replacing a member",                                    \
      "the StatefulSet would not recreate this pod, or cannot be read",                                                \
      "check the pod's name and the StatefulSet's replicas. To remove a dead member permanently, use `etcd-usher "     \
      "remove-member`")                                                                                                \
    X(1504, REPLACEMENT_LAST_VOTER, "replacement-last-voter", "Replacing a member",                                    \
      "this member is the only voter: removing it would destroy the cluster",                                          \
      "add members first, or restore a snapshot")                                                                      \
    X(1505, REPLACEMENT_DEGRADED, "replacement-degraded", "Replacing a member",                                        \
      "another member is unhealthy, lagging, missing or still joining",                                                \
      "wait until all other members are healthy voters, or replace the one that is down first")                        \
    X(1506, REPLACEMENT_CHANGED, "replacement-changed", "Replacing a member",                                          \
      "the pod has a different member than the one that was confirmed",                                                \
      "check with `kubectl usher status`; to replace this member too, run the command again")                          \
    X(1507, REPLACEMENT_NO_REJOIN, "replacement-no-rejoin", "Replacing a member",                                      \
      "--rejoin=never would keep the pod from joining again",                                                          \
      "set --rejoin (USHER_REJOIN; chart: usher.rejoin) to at-start first")                                            \
    X(1508, REPLACEMENT_OTHER_CORRUPT, "replacement-other-corrupt", "Replacing a member",                              \
      "a CORRUPT alarm names another member",                                                                          \
      "the member to replace may hold the only intact copy: run `kubectl usher verify` first. If that names "          \
      "the member to replace, run `etcdctl alarm disarm`, and then this command again")                                \
    X(1509, REPLACEMENT_OTHER_SITE, "replacement-other-site", "Replacing a member",                                    \
      "only one voter would remain, and it belongs to another site",                                                   \
      "if a member of a third site is being replaced, wait until it has joined. Otherwise add a member first")         \
    X(1510, REPLACEMENT_LOCK, "replacement-lock", "Replacing a member",                                                \
      "acquiring the maintenance lock, so that only one member is replaced at a time",                                 \
      "wait until the other `etcd-usher replace` or `defrag` has finished")                                            \
    X(1511, REPLACEMENT_NO_SPACE, "replacement-no-space", "Replacing a member",                                        \
      "the pod's volume has no space for a new database beside the old data",                                          \
      "add --new-volume, which deletes the old data. To keep it, expand the volume, or delete older archives with "    \
      "`etcd-usher archives` in that pod")

/* 92x: the admin command that removes members without an agent. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_REMOVE_MEMBER(X)                                                                                 \
    X(920, RETIRE_DONE, "retire-done", "Orders", "the selected members have been removed from the cluster",            \
      "disable whatever restarts their etcd (a systemd unit, StatefulSet or static pod): a removed member exits on "   \
      "every start")                                                                                                   \
    X(921, RETIRE_REMOVE, "retire-remove", "Quorum rule", "removing a member from the cluster", NO_REMEDY)             \
    X(922, RETIRE_HAS_AGENT, "retire-has-agent", "Orders",                                                             \
      "this member is managed by an agent and not known to be dead, so it would join again",                           \
      "scale its StatefulSet down instead (`kubectl scale statefulset NAME --replicas=N`). Without Kubernetes, run "   \
      "`etcd-usher leave` on its machine")                                                                             \
    X(923, RETIRE_SIDE_UNKNOWN, "retire-side-unknown", "Orders",                                                       \
      "cannot determine whether this member belongs to this pod's StatefulSet",                                        \
      "the member is still joining, or is named like a pod of this StatefulSet. Check where it runs, then name the "   \
      "members to remove by their IDs")                                                                                \
    X(924, RETIRE_NO_RECORD, "retire-no-record", "Orders",                                                             \
      "cannot read this cluster's set record, which identifies the members that must stay",                            \
      "run the command in a pod of the StatefulSet whose members you keep (in a migration, the target), with that "    \
      "pod's settings. If the "                                                                                        \
      "agent has no set record (a state ConfigMap or file, --set-record), name the members to remove")                 \
    X(925, RETIRE_NOBODY_STAYS, "retire-nobody-stays", "I3",                                                           \
      "removing these members would leave the cluster without a voter", "add the new members first")                   \
    X(926, RETIRE_TOO_FEW_STAY, "retire-too-few-stay", "Orders",                                                       \
      "this would remove most of the voters, and leave fewer than three",                                              \
      "add the new members first. If you want a cluster this small, remove one member at a time")                      \
    X(927, RETIRE_LEARNER_FIRST, "retire-learner-first", "Orders",                                                     \
      "a remaining learner must be promoted before these voters can be removed",                                       \
      "run `etcd-usher status` in that learner's pod to see what it is waiting for")                                   \
    X(928, RETIRE_QUORUM, "retire-quorum", "Quorum rule",                                                              \
      "too few of the remaining voters are healthy to form a quorum", "start or repair the remaining voters")          \
    X(929, RETIRE_NEWER_SIDE, "retire-newer-side", "Orders",                                                           \
      "the members to remove may be the migration's target: they joined later, or have an agent",                      \
      "run the command in a pod of the site that stays. To remove these members anyway, run `etcd-usher leave` on "    \
      "each, or name those without an agent by their IDs")

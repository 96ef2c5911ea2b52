/* 5xx: removal of other members that are dead or scaled down. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_DEAD_MEMBERS(X)                                                                                  \
    X(500, GHOST_WAIT, "ghost-wait", "Dead members",                                                                   \
      "an unreachable member was scaled down, and will be removed some time after its pod is gone", NO_REMEDY)         \
    X(501, GHOST_QUORUM, "ghost-quorum", "Quorum rule",                                                                \
      "cannot remove a dead, scaled-down member yet: too few healthy voters would remain",                             \
      "start the other voters that are down")                                                                          \
    X(502, GHOST_REMOVE, "ghost-remove", "Dead members",                                                               \
      "removing a dead member that was scaled down and whose pod no longer exists", NO_REMEDY)                         \
    X(503, JANITOR_WAIT, "janitor-wait", "Dead members",                                                               \
      "a member is unreachable, and will be removed if it stays so for --janitor-after",                               \
      "to keep that member, start it again")                                                                           \
    X(504, JANITOR_QUORUM, "janitor-quorum", "Quorum rule",                                                            \
      "cannot remove a dead member yet: too few healthy voters would remain", "start the other voters that are down")  \
    X(505, JANITOR_REMOVE, "janitor-remove", "Dead members",                                                           \
      "removing a member that has been unreachable for longer than --janitor-after", NO_REMEDY)                        \
    X(506, SEATS_MISSING, "seats-missing", "Dead members",                                                             \
      "no quorum: the StatefulSet was scaled down, but the removed pods are still voters",                             \
      "scale the StatefulSet up until those pods exist. When the quorum is back, scale it down again: the members "    \
      "then leave cleanly")                                                                                            \
    X(507, PODS_WAIT_FOR_US, "pods-wait-for-us", "Dead members",                                                       \
      "this pod needs a quorum to become ready, but OrderedReady holds back the next pods",                            \
      "if those pods are the missing voters, recreate the StatefulSet with podManagementPolicy Parallel "              \
      "(docs/kubernetes.md)")                                                                                          \
    X(508, SCALE_DOWN_QUORUM, "scale-down-quorum", "Quorum rule",                                                      \
      "cannot remove the member of a scaled-down pod yet: too few healthy voters would remain",                        \
      "start the voters that are down, or scale the StatefulSet up again")                                             \
    X(509, SCALE_DOWN_REMOVE, "scale-down-remove", "Leave",                                                            \
      "removing the member of a scaled-down, terminating pod, because its own agent has not", NO_REMEDY)

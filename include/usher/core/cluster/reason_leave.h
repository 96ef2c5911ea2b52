/* 4xx: a member leaves, or stays. Columns as in reason.h. */
#ifndef USHER_CORE_REASON_LEAVE_H
#define USHER_CORE_REASON_LEAVE_H

#define USHER_REASONS_LEAVE(X)                                                                                                             \
    X(400, STAY_NOT_ASKED, "stay-not-asked", "Leave", "nobody asked", "nothing")                                                           \
    X(401, STAY_NEVER, "stay-never", "Leave", "--leave=never: this member stays", "remove it by hand, or start with another --leave")      \
    X(402, STAY_NOT_ORDERED, "stay-not-ordered", "Leave",                                                                                  \
      "--leave=asked: only `etcd-usher leave` takes this member out; it keeps its seat", "nothing; `etcd-usher leave` takes it out")       \
    X(403, STAY_NOT_DELETED, "stay-not-deleted", "Leave", "the pod does not end, or nobody proves it: its member stays", "nothing")        \
    X(404, STAY_ETCD_RUNS, "stay-etcd-runs", "Leave", "we were told to stop while our etcd still runs: a restarted sidecar is no death",   \
      "nothing")                                                                                                                           \
    X(405, STAY_UNPROVEN, "stay-unproven", "Leave", "nothing proves that this seat is given up: it stays and comes back with its data",    \
      "nothing")                                                                                                                           \
    X(406, STAY_COMES_BACK, "stay-comes-back", "Leave", "the pod comes back with its data: it keeps its seat", "nothing")                  \
    X(407, STAY_PAUSED, "stay-paused", "Leave", "replicas 0, or a deleted StatefulSet, is a pause: everybody keeps the seat", "nothing")   \
    X(408, STAY_LAST_VOTER, "stay-last-voter", "I3", "the last voter never removes itself", "nothing")                                     \
    X(409, LEAVE_NO_QUORUM, "leave-no-quorum", "Leave", "the member list cannot be read with a quorum, so nothing can be removed",         \
      "start the missing voters. If this pod stops first, remove its member by ID afterwards")                                             \
    X(410, LEAVE_QUORUM, "leave-quorum", "Quorum rule", "removing this member would leave too few healthy voters for a quorum",            \
      "start the missing voters. If this pod stops first, remove its member by ID afterwards")                                             \
    X(411, LEAVE_MOVE_LEADER, "leave-move-leader", "Leave", "our member leads: the leadership moves first", "nothing")                     \
    X(412, LEAVE_REMOVE, "leave-remove", "Leave", "our member is taken out of the cluster", "nothing")                                     \
    X(413, LEAVE_LEARNER, "leave-learner", "Leave", "our learner is taken out of the cluster", "nothing")                                  \
    X(415, LEAVE_LIST_OLD, "leave-list-old", "Quorum rule",                                                                                \
      "asking took so long that the member list is read again before anything is removed", "nothing")                                      \
    X(414, LEFT, "left", "Leave", "our member has left the cluster", "nothing")                                                            \
    X(416, STAY_NOT_TAKEN, "stay-not-taken", "Leave", "etcd did not take the removal in time: this member keeps its seat",                 \
      "read etcd's answer in the log, and ask again")                                                                                      \
    X(417, STAY_NEVER_JOINED, "stay-never-joined", "Leave", "this pod never became a member: there is nothing to take out", "nothing")     \
    X(418, LEAVE_UNPROVEN, "leave-unproven", "Leave", "the Kubernetes API does not say yet whether this seat is given up: etcd runs on",   \
      "nothing")                                                                                                                           \
    X(419, LEAVE_LAST_VOTER, "leave-last-voter", "I3",                                                                                     \
      "this last voter has the only copy of the data: it waits until another pod is a voter",                                              \
      "check the new pods of every site: each logs what it waits for. This pod stops when its grace period ends")                          \
    X(420, LEAVE_DEAD_FIRST, "leave-dead-first", "Leave", "a dead member that was also scaled away is removed first, to keep the quorum",  \
      "nothing")

#endif

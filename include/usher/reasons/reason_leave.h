/* 4xx: a member leaves, or stays. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_LEAVE(X)                                                                                         \
    X(400, STAY_NOT_ASKED, "stay-not-asked", "Leave", "this member has not been asked to leave the cluster",           \
      NO_REMEDY)                                                                                                       \
    X(401, STAY_NEVER, "stay-never", "Leave", "this member stays in the cluster because --leave=never is set",         \
      "remove it with `etcdctl member remove`, or restart the agent with a different --leave (chart: usher.leave)")    \
    X(402, STAY_NOT_ORDERED, "stay-not-ordered", "Leave",                                                              \
      "this member stays in the cluster because --leave=asked is set",                                                 \
      NO_ACTION("nothing. To remove it, run `etcd-usher leave`"))                                                      \
    X(403, STAY_NOT_DELETED, "stay-not-deleted", "Leave",                                                              \
      "this member stays in the cluster: its pod is not known to be terminating", NO_REMEDY)                           \
    X(404, STAY_ETCD_RUNS, "stay-etcd-runs", "Leave",                                                                  \
      "this member stays in the cluster: the agent is stopping, but etcd may still be running", NO_REMEDY)             \
    X(405, STAY_UNPROVEN, "stay-unproven", "Leave",                                                                    \
      "this member stays in the cluster and keeps its data: a scale-down could not be confirmed", NO_REMEDY)           \
    X(406, STAY_COMES_BACK, "stay-comes-back", "Leave",                                                                \
      "this member stays in the cluster: its pod will be recreated with the same data", NO_REMEDY)                     \
    X(407, STAY_PAUSED, "stay-paused", "Leave",                                                                        \
      "this member stays in the cluster: its StatefulSet was scaled to 0 or deleted as a whole", NO_REMEDY)            \
    X(408, STAY_LAST_VOTER, "stay-last-voter", "I3", "this member stays in the cluster because it is the last voter",  \
      NO_REMEDY)                                                                                                       \
    X(409, LEAVE_NO_QUORUM, "leave-no-quorum", "Leave", "cannot remove this member: no quorum is reachable",           \
      "start the missing voters. If this pod stops first, remove its member with `etcd-usher remove-member`")          \
    X(410, LEAVE_QUORUM, "leave-quorum", "Quorum rule",                                                                \
      "removing this member would leave too few healthy voters for a quorum",                                          \
      "start the missing voters. If this pod stops first, remove its member with `etcd-usher remove-member`")          \
    X(411, LEAVE_MOVE_LEADER, "leave-move-leader", "Leave",                                                            \
      "this member is the leader: transferring the leadership before it leaves the cluster", NO_REMEDY)                \
    X(412, LEAVE_REMOVE, "leave-remove", "Leave", "removing this member from the cluster", NO_REMEDY)                  \
    X(413, LEAVE_LEARNER, "leave-learner", "Leave", "removing this learner from the cluster", NO_REMEDY)               \
    X(415, LEAVE_LIST_OLD, "leave-list-old", "Quorum rule",                                                            \
      "the member list may be outdated: reading it again before removing this member", NO_REMEDY)                      \
    X(414, LEFT, "left", "Leave", "this member has left the cluster", NO_REMEDY)                                       \
    X(416, STAY_NOT_TAKEN, "stay-not-taken", "Leave",                                                                  \
      "this member stays in the cluster: etcd did not accept its removal before the timeout",                          \
      "correct the etcd error in the agent's log, and run `etcd-usher leave` again")                                   \
    X(417, STAY_NEVER_JOINED, "stay-never-joined", "Leave",                                                            \
      "this pod never joined the cluster, so there is no member to remove", NO_REMEDY)                                 \
    X(418, LEAVE_UNPROVEN, "leave-unproven", "Leave",                                                                  \
      "waiting for the Kubernetes API to confirm a scale-down; etcd keeps running", NO_REMEDY)                         \
    X(419, LEAVE_LAST_VOTER, "leave-last-voter", "I3",                                                                 \
      "this is the last voter and has the only copy of the data: waiting for another voter",                           \
      "check the logs of the new pods at every site to see why they have not joined. This pod stops when its grace "   \
      "period ends")                                                                                                   \
    X(420, LEAVE_DEAD_FIRST, "leave-dead-first", "Leave",                                                              \
      "an unresponsive member that was also scaled down is removed first, to keep the quorum", NO_REMEDY)              \
    X(422, LEAVE_CORRUPT, "leave-corrupt", "Leave",                                                                    \
      "not removing a scaled-down voter during a CORRUPT alarm: only corrupt data might remain",                       \
      "scale back up, and keep the volumes. Then run `etcd-usher verify`, and replace the member that differs "        \
      "(docs/disaster-recovery.md)")                                                                                   \
    X(421, LEAVE_TURN, "leave-turn", "Leave",                                                                          \
      "waiting for another member of this scale-down: etcd removes one member at a time", NO_REMEDY)

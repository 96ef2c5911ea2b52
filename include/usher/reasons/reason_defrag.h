/* 93x and 94x: compaction and defragmentation (`etcd-usher shrink`). Columns as in reason.h. */
#pragma once

#define USHER_REASONS_DEFRAG(X)                                                                                        \
    X(930, SHRINK_DONE, "shrink-done", "Orders", "defragmentation is complete", NO_REMEDY)                             \
    X(931, SHRINK_DONE_ALARM, "shrink-done-alarm", "Orders",                                                           \
      "defragmentation is complete, but a NOSPACE alarm still blocks writes", "run `etcdctl alarm disarm`")            \
    X(932, SHRINK_CORRUPT, "shrink-corrupt", "Orders",                                                                 \
      "not defragmenting: a CORRUPT alarm is active, and the files are needed for diagnosis",                          \
      "run `etcd-usher verify`, replace the member that differs, then run `etcdctl alarm disarm` "                     \
      "(docs/disaster-recovery.md)")                                                                                   \
    X(933, SHRINK_COMPACT, "shrink-compact", "Orders",                                                                 \
      "compacting the key history, except for the revisions that --keep retains", NO_REMEDY)                           \
    X(934, SHRINK_HISTORY_STAYS, "shrink-history-stays", "Orders",                                                     \
      "skipping compaction; --keep=10000 would discard all but the last 10000 revisions", NO_REMEDY)                   \
    X(935, SHRINK_HISTORY_SHORT, "shrink-history-short", "Orders",                                                     \
      "skipping compaction: the history has no more revisions than --keep retains", NO_REMEDY)                         \
    X(936, SHRINK_NEXT, "shrink-next", "Orders",                                                                       \
      "defragmenting; this member serves no requests until it finishes, but the others do", NO_REMEDY)                 \
    X(937, SHRINK_ALONE, "shrink-alone", "Orders",                                                                     \
      "defragmenting the only voter: ALL client requests block until it finishes", NO_REMEDY)                          \
    X(938, SHRINK_LEADER_LAST, "shrink-leader-last", "Orders",                                                         \
      "transferring the leadership before defragmenting the leader", NO_REMEDY)                                        \
    X(939, SHRINK_LEAN, "shrink-lean", "Orders",                                                                       \
      "skipping defragmentation: this member's database has little free space to reclaim",                             \
      NO_ACTION("nothing. To defragment it anyway, run `etcdctl defrag`"))                                             \
    X(940, SHRINK_LEARNER, "shrink-learner", "Orders", "skipping defragmentation: etcd does not defragment a learner", \
      "run the command again after it is promoted")                                                                    \
    X(941, SHRINK_NOT_FIT, "shrink-not-fit", "Orders",                                                                 \
      "cannot defragment safely while a member is unreachable or lagging",                                             \
      "start or repair that member, or remove it from the cluster")                                                    \
    X(942, SHRINK_OPEN, "shrink-open", "Orders", "a member has not recovered yet, and may still be defragmenting",     \
      "wait until it responds, then run the command again; members that are already defragmented are skipped")         \
    X(943, SHRINK_FAILED, "shrink-failed", "Orders",                                                                   \
      "defragmentation of a member failed twice, so the remaining members were skipped",                               \
      "check that member's etcd log and free space (it needs space for a second copy of the data in use), then run "   \
      "the command again")                                                                                             \
    X(944, SHRINK_AFTER_ALL, "shrink-after-all", "Orders",                                                             \
      "this member responds again, and its defragmentation has succeeded", NO_REMEDY)                                  \
    X(945, SHRINK_RECOUNT, "shrink-recount", "Orders", "refreshing etcd's count of the database space in use",         \
      NO_REMEDY)                                                                                                       \
    X(946, SHRINK_LOCK, "shrink-lock", "Room",                                                                         \
      "acquiring the maintenance lock, so that only one member is defragmented at a time",                             \
      "wait until the other `etcd-usher defrag` or `replace` has finished")                                            \
    X(947, SHRINK_NO_SPACE, "shrink-no-space", "Room",                                                                 \
      "the member's volume has too little free space to defragment the database",                                      \
      "expand that volume or free space on it. Or compact first (`etcd-usher defrag --keep=0`), so that less data "    \
      "has to be copied")

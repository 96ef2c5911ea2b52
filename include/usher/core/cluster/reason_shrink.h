/* 93x and 94x: making the database small (`etcd-usher shrink`). Columns as in reason.h. */
#ifndef USHER_CORE_REASON_SHRINK_H
#define USHER_CORE_REASON_SHRINK_H

#define USHER_REASONS_SHRINK(X)                                                                                                            \
    X(930, SHRINK_DONE, "shrink-done", "Orders", "the database's files are no larger than they have to be", "nothing")                     \
    X(931, SHRINK_DONE_ALARM, "shrink-done-alarm", "Orders", "the files are small, and an alarm NOSPACE still keeps all writes out",       \
      "`etcdctl alarm disarm`")                                                                                                            \
    X(932, SHRINK_CORRUPT, "shrink-corrupt", "Orders", "an alarm CORRUPT stands: the files are evidence, and stay as they are",            \
      "find out whose data is damaged, replace that member, then `etcdctl alarm disarm`")                                                  \
    X(933, SHRINK_COMPACT, "shrink-compact", "Orders", "the history of keys is dropped, but for what --keep says", "nothing")              \
    X(934, SHRINK_HISTORY_STAYS, "shrink-history-stays", "Orders",                                                                         \
      "the history of keys stays; --keep=10000 drops all but its last 10000 revisions", "nothing")                                         \
    X(935, SHRINK_HISTORY_SHORT, "shrink-history-short", "Orders", "the keys have no more revisions than --keep says: none is dropped",    \
      "nothing")                                                                                                                           \
    X(936, SHRINK_NEXT, "shrink-next", "Orders", "it stands still until its file is written anew; the others carry the cluster on",        \
      "nothing")                                                                                                                           \
    X(937, SHRINK_ALONE, "shrink-alone", "Orders", "it is the only voter: ALL clients wait until its file is written anew", "nothing")     \
    X(938, SHRINK_LEADER_LAST, "shrink-leader-last", "Orders", "who leads hands over before its own file is written anew", "nothing")      \
    X(939, SHRINK_LEAN, "shrink-lean", "Orders", "left alone: most of its file is in use, so little would be gained",                      \
      "nothing; `etcdctl defrag` does it all the same")                                                                                    \
    X(940, SHRINK_LEARNER, "shrink-learner", "Orders", "left alone: etcd does not do it for a learner",                                    \
      "give the order again when it is a voter")                                                                                           \
    X(941, SHRINK_NOT_FIT, "shrink-not-fit", "Orders", "that member does not answer, or lags behind: nobody else may stand still now",     \
      "bring it back, or take it out of the cluster")                                                                                      \
    X(942, SHRINK_OPEN, "shrink-open", "Orders", "that member does not answer yet: it may still be writing its file anew",                 \
      "wait until it answers, then give the order again: who is done is left alone")                                                       \
    X(943, SHRINK_FAILED, "shrink-failed", "Orders", "that member did not write its file anew, twice: nobody else is touched",             \
      "read etcd's log there (its volume needs room for a second copy of what is in use), then give the order again")                      \
    X(944, SHRINK_AFTER_ALL, "shrink-after-all", "Orders", "that member answers again, and its file has become small", "nothing")          \
    X(945, SHRINK_RECOUNT, "shrink-recount", "Orders", "etcd counts anew how much of its files is in use", "nothing")                      \
    X(946, SHRINK_LOCK, "shrink-lock", "Room", "take the lock that lets only one `shrink` pause a member at a time",                       \
      "wait until the other `etcd-usher shrink` or `replace` has finished")                                                                \
    X(947, SHRINK_NO_SPACE, "shrink-no-space", "Room", "its volume has too little free space to defragment the database",                  \
      "expand that volume or free some space on it; or compact first (`etcd-usher shrink --keep=0`), so that less has to be copied")

#endif

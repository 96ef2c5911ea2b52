/* 1xx: the guards, and a start on data that is there. Columns as in reason.h.
 * 126, update-urls: no decision gives it any more (the sidecar corrects a voter's peer URLs, url_decision.h). It stays because a released name stays
 * known, and its number is never another's. */
#ifndef USHER_CORE_REASON_GUARD_H
#define USHER_CORE_REASON_GUARD_H

#define USHER_REASONS_GUARD(X)                                                                                                             \
    X(100, FACTS_INCOMPLETE, "facts-incomplete", "-", "not enough is known yet to decide anything",                                        \
      "nothing: it looks again. If this stays, the log says which look failed")                                                            \
    X(101, ETCD_LIVES, "etcd-lives", "G1", "our own etcd is running on this data, so nothing about the data is decided", "nothing")        \
    X(102, ETCD_LIVES_UNPLANNED, "etcd-lives-unplanned", "G1", "an etcd that etcd-usher did not start uses this data, or our client port", \
      "stop the etcd that still runs on this volume. If another member listens at --local-endpoint, give that flag this member's own "     \
      "client URL")                                                                                                                        \
    X(103, POD_WAS_REMOVED, "pod-was-removed", "G2", "this member was removed from the cluster while this pod ran; etcd is held back",     \
      "delete the pod: the next one joins as a new member. Or scale the set down. Without Kubernetes: empty --plan-dir and run init "      \
      "again")                                                                                                                             \
    X(104, REJOIN_NEVER, "rejoin-never", "G2", "the data belongs to a removed member and --rejoin=never; etcd is held back",               \
      "start with --rejoin=at-start to let it join as a new member")                                                                       \
    X(105, DATA_DIR_MISSING, "data-dir-missing", "G3", "the data directory, or its parent, does not exist",                                \
      "correct --data-dir or the volume mount. Create the directory only for a member that is new")                                        \
    X(106, DATA_DIR_NOT_MOUNTED, "data-dir-not-mounted", "G3", "the data or the WAL directory is not on a mounted volume",                 \
      "mount etcd's volumes at --data-dir and --wal-dir in this container, too")                                                           \
    X(107, WAL_ELSEWHERE, "wal-elsewhere", "G3", "a WAL lies one level away from the data directory: the path is probably wrong",          \
      "correct --data-dir or --wal-dir; move that WAL away if it is truly unrelated")                                                      \
    X(171, WAL_IS_MOUNT, "wal-is-mount", "G3", "the WAL directory is a mount point, so etcd cannot create its WAL there",                  \
      "set --wal-dir to a subdirectory of that volume, for both etcd and etcd-usher")                                                      \
    X(108, FOREIGN_CLUSTER, "foreign-cluster", "G4", "the data belongs to another cluster than expected: nothing is done to it",           \
      "attach the right volume. If you restored it, write its cluster's ID into the set record (docs/operations.md, Restore). If two "     \
      "clusters claim this set, look at both first (docs/operations.md, Two clusters)")                                                    \
    X(109, FOREIGN_SLOT, "foreign-slot", "G4", "the volume belonged to another pod or machine: nothing is done to it",                     \
      "attach the right volume, or give back the former name. To use a copy of data, restore it into a cluster of its own "                \
      "(docs/operations.md, Restore)")                                                                                                     \
    X(110, FORGOTTEN_CLUSTER, "forgotten-cluster", "G4",                                                                                   \
      "the data belongs to a cluster that a person declared gone for good: nothing is done to it",                                         \
      "give this pod an empty volume, and keep this one until you are sure. If that cluster is not gone, see docs/operations.md, Two "     \
      "clusters")                                                                                                                          \
    X(111, CLUSTERS_DISAGREE, "clusters-disagree", "G5",                                                                                   \
      "the endpoints answer with different cluster IDs, or with another one than expected",                                                \
      "correct --endpoints, or the set record: each answer is named with its cluster. After a restore, the record must have the new "      \
      "cluster's ID (docs/operations.md, Restore)")                                                                                        \
    X(116, FORGOTTEN_ANSWERS, "forgotten-answers", "G5", "an endpoint answers as a cluster that this set was told to forget",              \
      "correct --endpoints. To join that cluster after all, take its ID out of the key `forgotten` of the set record")                     \
    X(112, ENTRY_ELSEWHERE, "entry-elsewhere", "J3", "the member list has this volume's member at another address, where it may live",     \
      "give this pod the address that the list names. If this volume is a copy, restore it into a cluster of its own "                     \
      "(docs/operations.md, Restore)")                                                                                                     \
    X(113, MOVED_AWAY, "moved-away", "D4", "this set moved its cluster away, and this volume is empty: begin anew, or return?",            \
      "to return to that cluster, set --bootstrap=never. To create a new one here, allow this set to forget that one, which goes on "      \
      "elsewhere")                                                                                                                         \
    X(114, REMOVED_BEFORE, "removed-before", "G2", "this member was removed before this pod's etcd was seen in the list: it joins anew",   \
      "nothing")                                                                                                                           \
    X(115, RECORD_UNREAD, "record-unread", "D4", "the set record cannot be read: it is asked again for 10 s before an empty volume joins", \
      "nothing: the record may say that this set moved its cluster away. After 10 s the pod joins without it")                             \
    X(117, OLDER_THAN_RECORD, "older-than-record", "J1",                                                                                   \
      "this volume is an older copy: it knows nothing of members that the set record names",                                               \
      "start these members first. Only if their volumes are lost for good, the permit start= lets this copy lead alone: what it lacks is " \
      "gone then")                                                                                                                         \
    X(118, OLDER_THAN_CLUSTER, "older-than-cluster", "J3",                                                                                 \
      "this volume is an old copy that would lead alone: its member is removed, and joins anew", "nothing")                                \
    X(119, CLUSTER_IS_OLDER, "cluster-is-older", "J4", "the members that answer have older data than this volume, which stays as it is",   \
      "if they were restored on purpose, permit archive=ID gives this volume up. If not, stop them, and start those whose volumes are "    \
      "not older copies")                                                                                                                  \
    X(120, START_UNSEEN, "start-unseen", "J1", "data exists and no quorum can be asked: etcd starts, so that a full outage heals",         \
      "nothing")                                                                                                                           \
    X(121, DEAD_DATA_WAITS, "dead-data-waits", "J2", "this member was removed from its cluster, which cannot be asked now",                \
      "bring the other members back; this one then joins again as a new member")                                                           \
    X(122, START_LISTED, "start-listed", "J3", "our member is in the list: etcd starts on its data", "nothing")                            \
    X(123, COPY_LIVES, "copy-lives", "J3", "an etcd elsewhere answers as our member: this volume is a copy, or that one is",               \
      "if this volume is the right one, stop that etcd. If not, give this pod an empty volume")                                            \
    X(124, COPY_CONNECTED_WAIT, "copy-connected-wait", "J3", "a voter shows our member as connected although our etcd is down",            \
      "nothing: it looks again for 10 s")                                                                                                  \
    X(125, COPY_CONNECTED, "copy-connected", "J3", "the leader still hears our member while our etcd is down: a copy of this volume runs", \
      "find the etcd that runs on the copy and stop it; this one then starts by itself")                                                   \
    X(126, UPDATE_URLS, "update-urls", "J3", "not given any more: the sidecar corrects the peer URLs of a voter", "nothing")               \
    X(127, LEARNER_URLS_CHANGED, "learner-urls-changed", "J3", "our learner's peer URL has changed: it is removed and joins again",        \
      "nothing")                                                                                                                           \
    X(128, URL_HELD_BY_OTHER, "url-held-by-other", "J3", "another member than the one in our WAL holds our peer URL",                      \
      "compare --peer-url with `etcdctl member list`: correct it, or remove the wrong entry by its ID")                                    \
    X(129, MARK_LEFT, "mark-left", "J4", "our member was removed from the cluster: its data is marked as dead first of all", "nothing")    \
    X(130, ARCHIVE_STALE, "archive-stale", "J4",                                                                                           \
      "our member was removed from the cluster: its data is moved aside and this pod joins anew", "nothing")                               \
    X(131, STALE_REFUSED, "stale-refused", "J4", "our member was removed from the cluster and --stale-data=refuse",                        \
      "allow it to be moved aside, or set --stale-data=archive")                                                                           \
    X(132, NO_SPACE_TO_ARCHIVE, "no-space-to-archive", "J4",                                                                               \
      "the old data cannot be moved aside: the volume has no room for new data beside it",                                                 \
      "grow the volume, or free space on it: `etcd-usher archives` lists older data, and `etcd-usher archives --delete=NAME` deletes it")  \
    X(133, DROP_BY_PERMIT, "drop-by-permit", "J4", "a permit says to delete the old data, which there is no room to move aside",           \
      "nothing")                                                                                                                           \
    X(134, DATA_UNREADABLE, "data-unreadable", "J5", "the data cannot be read: it is neither started nor taken as lost",                   \
      "run etcd-usher as the user that owns the data, or look at the disk. In an outage, start the other members first: they may need "    \
      "this data")                                                                                                                         \
    X(135, DATA_TORN, "data-torn", "J5", "the WAL's first records are torn or not a WAL",                                                  \
      "look at the disk. In an outage, start the other members first: they may need this data")                                            \
    X(136, ARCHIVE_UNREADABLE, "archive-unreadable", "J5", "unreadable data is moved aside as allowed", "nothing")                         \
    X(137, DELETE_OWN_REMAINS, "delete-own-remains", "J6", "remains of our own aborted first start are deleted", "nothing")                \
    X(138, REMAINS_WAIT, "remains-wait", "J7", "the data directory holds remains without a WAL, and no quorum can be asked",               \
      "start the other members. If the cluster is gone for good, the files in member/snap can perhaps be restored (docs/operations.md, "   \
      "Restore)")                                                                                                                          \
    X(139, ARCHIVE_REMAINS, "archive-remains", "J8", "remains without a WAL are moved aside", "nothing")                                   \
    X(153, ARCHIVE_BY_PERMIT, "archive-by-permit", "G4", "a permit says to move this data aside", "nothing")

#endif

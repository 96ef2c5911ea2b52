/* 950 to 974: a copy of all keys, whether all members hold the same, and what is left of a lost quorum. Columns as in reason.h. */
#ifndef USHER_CORE_REASON_KEEP_H
#define USHER_CORE_REASON_KEEP_H

#define USHER_REASONS_KEEP(X)                                                                                                              \
    X(950, SNAPSHOT_READ, "snapshot-read", "Orders", "a member's database is read", "nothing")                                             \
    X(951, SNAPSHOT_NO_QUORUM, "snapshot-no-quorum", "Orders", "no quorum answers: nobody knows who has the newest keys",                  \
      "bring the voters back; or name the member to read from, by its ID or URL: its snapshot may lack the last writes")                   \
    X(952, SNAPSHOT_LEARNER, "snapshot-learner", "Orders", "a learner may lack keys", "name a voter, or nobody")                           \
    X(953, SNAPSHOT_NOT_FIT, "snapshot-not-fit", "Orders", "that member does not answer, or lags behind: a copy of it would lack keys",    \
      "bring it back, or name another member")                                                                                             \
    X(954, SNAPSHOT_NOBODY_FIT, "snapshot-nobody-fit", "Orders", "no voter is healthy and caught up: a copy would lack keys",              \
      "bring a voter back")                                                                                                                \
    X(955, SNAPSHOT_CORRUPT, "snapshot-corrupt", "Orders", "a CORRUPT alarm is active, so no snapshot counts as a backup",                 \
      "run `etcd-usher verify`, replace the member that differs, then `etcdctl alarm disarm`. For an emergency copy, name a file and a "   \
      "member: `etcd-usher snapshot FILE MEMBER`")                                                                                         \
    X(956, SNAPSHOT_SAVED, "snapshot-saved", "Snapshots", "the snapshot was verified and saved", "nothing")                                \
    X(957, SNAPSHOT_UNVERIFIED, "snapshot-saved-unverified", "Snapshots", "the snapshot was saved, but could not be verified",             \
      "read the warning for the cause, and keep the older snapshots")                                                                      \
    X(958, SNAPSHOT_DAMAGED, "snapshot-member-damaged", "Snapshots", "this member's database is damaged, so its snapshot was discarded",   \
      "take one from another member (`etcd-usher snapshot FILE MEMBER`), then replace this member with an empty volume")                   \
    X(959, COMMAND_FAILED, "command-failed", "Orders", "the command failed before or outside a decision",                                  \
      "correct the cause that the message names, and run the command again")                                                               \
    X(960, VERIFY_SAME, "verify-same", "Orders", "all voters hold the same keys and the same member list", "nothing")                      \
    X(961, VERIFY_ONE_DIFFERS, "verify-one-differs", "Orders", "a member's data is corrupt: it holds other keys than most",                \
      "make a snapshot from another member; then give this one an empty volume: `etcd-usher leave` in its pod, and delete the pod, which " \
      "joins anew; without Kubernetes as in docs/without-kubernetes.md, Leave, and come back")                                             \
    X(962, VERIFY_KEYS_DIFFER, "verify-keys-differ", "Orders", "the members hold different keys, and no majority says which are right",    \
      "stop your writers, make a snapshot from each member (`etcd-usher snapshot FILE MEMBER`), and compare them before anybody leaves")   \
    X(963, VERIFY_TWO_CLUSTERS, "verify-two-clusters", "Orders", "not all endpoints lead to one cluster",                                  \
      "find out which cluster your clients write to, and correct the endpoints and names that lead elsewhere")                             \
    X(964, VERIFY_LISTS_DIFFER, "verify-lists-differ", "Orders", "a member has another member list than the quorum",                       \
      "restart its etcd; if it stays so, let it leave and join anew with an empty volume")                                                 \
    X(965, VERIFY_ALARM, "verify-alarm", "Orders", "an alarm stands, and etcd takes no writes",                                            \
      "NOSPACE: compact, defragment, then `etcdctl alarm disarm`. CORRUPT, and all keys are the same: `etcdctl alarm disarm`")             \
    X(966, VERIFY_SILENT, "verify-silent", "Orders", "a voter does not answer: nobody knows what it holds", "bring it back, ask again")    \
    X(967, VERIFY_BEHIND, "verify-behind", "Orders", "a voter lacks what another one had when the asking began",                           \
      "ask again; if it lasts, look at that member's disk and network")                                                                    \
    X(968, VERIFY_NOT_OFFERED, "verify-not-offered", "Orders", "the keys were not compared: a member tells no hash of them",               \
      "etcd 3.2 has none: upgrade it to 3.3. With a newer one, name the members' own client URLs (--endpoints): a proxy in between "       \
      "speaks only HTTP/1.1, and stops gRPC")                                                                                              \
    X(969, VERIFY_NOT_READ, "verify-not-read", "Orders", "the keys were not compared: no hash, or no two of the same history",             \
      "ask again after the next write: a compaction in between does that")                                                                 \
    X(970, RESCUE_NEWEST, "rescue-newest", "Orders", "its volume has the newest data that is left",                                        \
      "`kubectl usher rescue` makes a cluster of it; without Kubernetes as in docs/without-kubernetes.md, Restore")                        \
    X(971, RESCUE_NOT_NEEDED, "rescue-not-needed", "Orders",                                                                               \
      "no rescue is needed: a quorum answers, or the volumes of a quorum still exist",                                                     \
      "start what does not run: `etcd-usher status` beside each etcd, and its log, say what keeps it from serving. If an etcd will never " \
      "serve again, add --gone=MEMBER: what its volume holds still counts")                                                                \
    X(972, RESCUE_MAY_RETURN, "rescue-may-return", "Orders", "nobody tells what its volume holds, and that may be newer",                  \
      "start its pod or machine, with its etcd-usher. If that volume is gone for good, say so: --gone=MEMBER, several with commas")        \
    X(973, RESCUE_NOTHING_LEFT, "rescue-nothing-left", "Orders", "no volume with data was heard of",                                       \
      "start the pods or machines that still have one, and ask again: each etcd-usher tells of its own after 10 s. Only if none is left, " \
      "restore the last snapshot (docs/operations.md, Restore)")                                                                           \
    X(974, RESCUE_UNREAD, "rescue-unread", "Orders", "its etcd-usher answers, and does not tell how new its volume is",                    \
      "`etcd-usher status` there says what is wrong with it. An older release never tells: replace it with this one. To give that data "   \
      "up: --gone=MEMBER")

#endif

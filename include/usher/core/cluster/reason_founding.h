/* 2xx: who may found a cluster. Columns as in reason.h. */
#ifndef USHER_CORE_REASON_FOUNDING_H
#define USHER_CORE_REASON_FOUNDING_H

#define USHER_REASONS_FOUNDING(X)                                                                                                          \
    X(200, WAIT_FOR_CLUSTER, "wait-for-cluster", "J16", "no member answers, and this pod may not create a cluster",                        \
      "start the members, or correct --endpoints. Only if there never was a cluster, say with --bootstrap who creates it")                 \
    X(202, FOUND, "found", "J16", "there is no cluster yet: this one creates it, and claims that in the set record", "nothing")            \
    X(203, RECORD_NOT_READABLE, "record-not-readable", "J16", "the set record cannot be read, so nobody knows whether a cluster exists",   \
      "make the set record readable")                                                                                                      \
    X(204, RECORD_HAS_CLUSTER, "record-has-cluster", "J16", "this set had a cluster before, and no member of it answers",                  \
      "start the members that have data: this pod then joins them by itself. If they run at other addresses, add one to --endpoints")      \
    X(205, CLAIMED_BY_OTHER, "claimed-by-other", "J16", "another volume than this one has claimed the right to create the cluster",        \
      "start the pod that claimed it, with its volume. If that volume is lost, allow the claim to be forgotten")                           \
    X(207, VOLUME_HAS_TRACE, "volume-has-trace", "J16", "this volume has been part of a cluster before, so it may not create one",         \
      "start the members of that cluster. If it is gone for good, give this pod an empty volume")                                          \
    X(208, NONCE_USED, "nonce-used", "J16", "this volume created a cluster before, and its data is gone",                                  \
      "start the other members: this pod then joins them by itself")                                                                       \
    X(209, SOMETHING_ANSWERS, "something-answers", "J15, J16", "something answers at an endpoint, but not as a usable member",             \
      "read the problem named with that endpoint (TLS, authentication, wrong port). If a port mapping accepts every connection, start "    \
      "the etcd-ushers of the others, too: their word counts")                                                                             \
    X(213, ENDPOINTS_UNKNOWN, "endpoints-unknown", "J15", "it is not known whether anybody lives at the endpoints",                        \
      "read the problem named with each endpoint: most often a name server that does not answer")                                          \
    X(210, NOT_THE_ONE, "not-the-one", "J16", "another one creates this cluster, and this one joins it then",                              \
      "start that one first. If it does not exist, put a machine that does first in --endpoints, or name it with --bootstrap=once:NAME "   \
      "(its --name, letter for letter)")                                                                                                   \
    X(211, FORGET, "forget", "J16", "a permit says that the recorded cluster or claim is gone for good: the record is emptied", "nothing") \
    X(212, OTHER_CLUSTER_RECORDED, "other-cluster-recorded", "J16",                                                                        \
      "the set record names another cluster than the one that this pod created",                                                           \
      "one of the two must go: look at both before anything else (docs/operations.md, Two clusters)")                                      \
    X(215, SILENT_ENDPOINTS, "silent-endpoints", "J16", "some endpoints are silent, and a cluster may run there",                          \
      "start the machines named as silent, or take those that do not exist out of --endpoints. Silence does not prove that there is no "   \
      "cluster")                                                                                                                           \
    X(216, SET_NOT_KNOWN, "set-not-known", "J16", "the Kubernetes API does not say whether a pod of this set is ready",                    \
      "let the Role of this pod get pods and statefulsets. If the API server is away, wait: a cluster may run that cannot be reached "     \
      "from here")                                                                                                                         \
    X(217, SET_IS_READY, "set-is-ready", "J16", "pods of this set are ready: a cluster runs that cannot be reached from here",             \
      "look at the network between the pods, and at --endpoints. The readiness probe must ask etcd-usher's /readyz")                       \
    X(218, TWO_CLUSTERS, "two-clusters", "J16", "split brain: another cluster with a quorum is running, and both accept writes",           \
      "stop the clients of the side to give up, take a snapshot of it, then run `kubectl usher restore --join` there "                     \
      "(docs/operations.md, Two clusters)")                                                                                                \
    X(220, CLUSTER_REMEMBERED, "cluster-remembered", "J16",                                                                                \
      "no member answers, but the etcd-usher beside one remembers a cluster: none is created",                                             \
      "start the etcds of the other members: this pod then joins them. If none comes up, restore a snapshot (docs/operations.md, "         \
      "Restore)")                                                                                                                          \
    X(221, RECORD_LACKS_CLUSTER, "record-lacks-cluster", "J16",                                                                            \
      "the set record names members and no cluster: somebody changed it by hand",                                                          \
      "start those members: they write their cluster's ID back. Only if all are gone for good, empty the whole record")                    \
    X(222, QUORUM_LOST, "quorum-lost", "J15", "too many voters came up with empty volumes: no quorum comes back by itself",                \
      "if a lost volume can be attached again, do that first. Otherwise `kubectl usher rescue` compares the remaining volumes with the "   \
      "last snapshot, and restores the newest (docs/operations.md, Restore)")                                                              \
    X(219, MAY_FOUND_AGAIN, "may-found-again", "J16",                                                                                      \
      "this member would create a second cluster if it lost its volume while all others are down",                                         \
      "set --bootstrap=never (USHER_BOOTSTRAP) for it, now that the cluster stands: without data it then waits for the others")            \
    X(223, FOUND_FROM_SNAPSHOT, "found-from-snapshot", "J16", "there is no cluster yet: this one creates it from a snapshot", "nothing")   \
    X(224, SNAPSHOT_COMES, "snapshot-comes", "J16", "the snapshot that this cluster is created from is being fetched",                     \
      "nothing: it is restored as soon as it is here")                                                                                     \
    X(225, NO_SNAPSHOT, "no-snapshot", "J16", "the snapshot to begin with cannot be had, and no empty cluster is created instead",         \
      "correct what is named, or --restore-from: it is tried again by itself. Only if you want an empty cluster, take --restore-from out") \
    X(226, SNAPSHOT_TOO_NEW, "snapshot-too-new", "J16", "a newer etcd than this pod's made the snapshot to create this cluster from",      \
      "start an etcd of that version, or give --restore-from an older snapshot: this one could not start on it")                           \
    X(227, RESTORE_BEGINS, "restore-begins", "B1", "starting the restore: the set record gives up the old cluster ID", "nothing")          \
    X(228, RESTORE_AWAITED, "restore-awaited", "B1", "a restore is in progress: waiting for another member to bootstrap the new cluster",  \
      "nothing: then the old data here is moved aside, and this one joins. If it takes long, read the log of the pod that creates the "    \
      "cluster")                                                                                                                           \
    X(229, RESTORE_HELD_UP, "restore-held-up", "B1", "this set is to be restored, and members of its cluster may still run",               \
      "stop all of them: scale the set to 0, and up again when its pods are gone. To go on with the old data instead, take the permit "    \
      "restore= out of the set record")                                                                                                    \
    X(230, RESTORE_UNSAID, "restore-unsaid", "B1", "this set is to be restored, and nothing says from what",                               \
      "give --restore-from a snapshot")                                                                                                    \
    X(231, ARCHIVE_REPLACED, "archive-replaced", "B1",                                                                                     \
      "a restore has replaced the cluster of this data: etcd stops, and the data is archived", "nothing")                                  \
    X(232, FOUNDERS_DISAGREE, "founders-disagree", "J16", "another machine would create a cluster, too: neither of them does",             \
      "each of them stands first in its own --endpoints. Give all machines the same list, in the same order and with their own URLs; or "  \
      "give each a --name of its own, and name "                                                                                           \
      "the founder with --bootstrap=once:NAME. A set record has to be one file that all machines share")                                   \
    X(233, ELDER_VOLUME, "elder-volume", "J16", "another pod has an older volume, which may hold a cluster: none is created yet",          \
      "let that pod start: it tells what its volume holds. If it cannot start before this one is ready, set podManagementPolicy to "       \
      "Parallel (docs/kubernetes.md, OrderedReady)")                                                                                       \
    X(214, FOUNDING_PLANNED, "founding-planned", "J16", "init has planned the founding and nobody answers: its plan stands", "nothing")

#endif

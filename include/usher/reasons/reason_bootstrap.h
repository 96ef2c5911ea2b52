/* 2xx: which member may bootstrap a cluster. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_BOOTSTRAP(X)                                                                                     \
    X(200, WAIT_FOR_CLUSTER, "wait-for-cluster", "J16",                                                                \
      "no member responds, and this pod is not allowed to bootstrap a cluster",                                        \
      "start the existing members, or correct --endpoints (chart: join.endpoints). Only if no cluster has ever "       \
      "existed, choose the bootstrap member with --bootstrap (chart: usher.bootstrap)")                                \
    X(202, BOOTSTRAP, "found", "J16", "no existing cluster was found: this member bootstraps one", NO_REMEDY)          \
    X(203, RECORD_NOT_READABLE, "record-not-readable", "J16",                                                          \
      "cannot read the set record, so it is unknown whether a cluster exists or is being restored",                    \
      "check that the agent can read the ConfigMap or file named by --set-record (RBAC, API server, file "             \
      "permissions). If the error names an invalid key, correct its value; do not empty the set record. "              \
      "If a service mesh intercepts the connection, keep the pods out of the mesh (chart: serviceMesh=out)")           \
    X(204, RECORD_HAS_CLUSTER, "record-has-cluster", "J16",                                                            \
      "the set record names an existing cluster, but none of its members responds",                                    \
      "start the members that have data; this pod then joins automatically. If they run at other addresses, add one "  \
      "to --endpoints (chart: join.endpoints). If the cluster was migrated away, the permit forget=CLUSTER_ID "        \
      "bootstraps a new one here")                                                                                     \
    X(205, CLAIMED_BY_OTHER, "claimed-by-other", "J16",                                                                \
      "the set record shows that a member with a different volume began to bootstrap the cluster",                     \
      "start that pod with its original volume. If that volume is permanently lost, grant the permit forget=NONCE to " \
      "bootstrap again (a one-time approval: docs/permits.md)")                                                        \
    X(207, VOLUME_HAS_TRACE, "volume-has-trace", "J16",                                                                \
      "not bootstrapping a new cluster: this volume has belonged to a cluster before",                                 \
      "start the members of that cluster. If it is permanently lost, give this pod an empty volume")                   \
    X(208, NONCE_USED, "nonce-used", "J16",                                                                            \
      "not bootstrapping again: this volume bootstrapped a cluster before, and its data is gone",                      \
      "start the other members; this pod then joins automatically")                                                    \
    X(209, SOMETHING_ANSWERS, "something-answers", "J15, J16",                                                         \
      "an endpoint accepts connections, but does not respond as an etcd member",                                       \
      "correct the error reported for that endpoint (TLS, authentication or a wrong port). If a port mapping accepts " \
      "every connection, also start the agents on the other machines, so that they can report their state. "           \
      "If the proxy of a service mesh responds, keep the pods out of the mesh (chart: serviceMesh=out)")               \
    X(213, ENDPOINTS_UNKNOWN, "endpoints-unknown", "J15",                                                              \
      "cannot determine whether any member is running at the endpoints",                                               \
      "correct the error reported for each endpoint; the usual cause is a DNS server that does not respond")           \
    X(210, NOT_THE_ONE, "not-the-one", "J16", "waiting for another member to bootstrap the cluster",                   \
      "start that member first. If it does not exist, put an existing machine first in --endpoints, or set "           \
      "--bootstrap=once:NAME to the exact --name of one")                                                              \
    X(211, FORGET, "forget", "J16",                                                                                    \
      "clearing the set record, as approved (forget=); this pod then joins or creates a cluster", NO_REMEDY)           \
    X(212, OTHER_CLUSTER_RECORDED, "other-cluster-recorded", "J16",                                                    \
      "the set record names a different cluster than the one that this member belongs to",                             \
      "two clusters may exist. Delete nothing until you have compared their data and chosen the one to keep (split "   \
      "brain, docs/disaster-recovery.md)")                                                                             \
    X(215, SILENT_ENDPOINTS, "silent-endpoints", "J16",                                                                \
      "not bootstrapping: some endpoints do not respond, and a cluster may be running there",                          \
      "start the machines that do not respond. Remove one from --endpoints only if it does not exist: an unreachable " \
      "machine may still be running a cluster")                                                                        \
    X(216, SET_NOT_KNOWN, "set-not-known", "J16",                                                                      \
      "not bootstrapping: cannot read from the Kubernetes API whether another pod is ready",                           \
      "allow this pod's Role to get pods and statefulsets. If the API server is down, wait for it: a cluster may be "  \
      "running that this pod cannot reach")                                                                            \
    X(217, SET_IS_READY, "set-is-ready", "J16",                                                                        \
      "not bootstrapping: a pod is or was ready, so a cluster may exist that is unreachable here",                     \
      "check the network between the pods, and --endpoints. The readiness probe must use the agent's /readyz")         \
    X(218, TWO_CLUSTERS, "two-clusters", "J16", "split brain: another cluster is running with a quorum of its own",    \
      "stop the clients of the site whose data you give up, take a snapshot of it, then run `kubectl usher restore "   \
      "--join` there (docs/disaster-recovery.md)")                                                                     \
    X(220, CLUSTER_REMEMBERED, "cluster-remembered", "J16",                                                            \
      "not bootstrapping: no etcd responds, but another agent reports an existing cluster",                            \
      "start etcd on the other members; this pod then joins automatically. If none can start, restore a snapshot "     \
      "(docs/restore.md)")                                                                                             \
    X(221, RECORD_LACKS_CLUSTER, "record-lacks-cluster", "J16",                                                        \
      "the set record lists members but no cluster ID: it was probably edited by hand",                                \
      "start those members: they write the cluster ID back. Only if all are permanently lost, clear the whole set "    \
      "record (--set-record; chart: the ConfigMap NAME-usher)")                                                        \
    X(222, QUORUM_LOST, "quorum-lost", "J15",                                                                          \
      "the quorum is permanently lost: too many voters restarted with empty volumes",                                  \
      "if a lost volume can be reattached, do that first. Otherwise run `kubectl usher rescue`, which compares the "   \
      "remaining volumes with the last snapshot and restores the newest (docs/disaster-recovery.md)")                  \
    X(219, MAY_BOOTSTRAP_AGAIN, "may-found-again", "J16",                                                              \
      "this member would bootstrap a second cluster if it lost its data while the others are down",                    \
      "now that the cluster exists, set --bootstrap=never (USHER_BOOTSTRAP; chart: usher.bootstrap) on this member")   \
    X(223, BOOTSTRAP_FROM_SNAPSHOT, "found-from-snapshot", "J16",                                                      \
      "this member bootstraps a new cluster from a snapshot", NO_REMEDY)                                               \
    X(224, SNAPSHOT_COMES, "snapshot-comes", "J16", "fetching the snapshot to bootstrap the cluster from",             \
      NO_ACTION("nothing: it is restored when the transfer completes"))                                                \
    X(225, NO_SNAPSHOT, "no-snapshot", "J16",                                                                          \
      "cannot get a usable snapshot from --restore-from, so the cluster is not bootstrapped",                          \
      "correct the reported error or --restore-from (chart: restore.from); the agent retries automatically. Remove "   \
      "--restore-from only if you want an empty cluster")                                                              \
    X(226, SNAPSHOT_TOO_NEW, "snapshot-too-new", "J16",                                                                \
      "the snapshot to restore was written by a newer etcd version than this pod runs",                                \
      "run the etcd version that wrote the snapshot, or set --restore-from (chart: restore.from) to a snapshot from "  \
      "this pod's version")                                                                                            \
    X(227, RESTORE_BEGINS, "restore-begins", "B1",                                                                     \
      "starting the restore: clearing the old cluster ID from the set record", NO_REMEDY)                              \
    X(228, RESTORE_AWAITED, "restore-awaited", "B1",                                                                   \
      "a restore is in progress: waiting for another member to bootstrap the new cluster",                             \
      NO_ACTION("nothing: this member then archives its old data and joins. If this takes long, check the log of the " \
                "pod that "                                                                                            \
                "bootstraps the cluster"))                                                                             \
    X(229, RESTORE_HELD_UP, "restore-held-up", "B1",                                                                   \
      "cannot start the restore: members of the old cluster may still be running",                                     \
      "stop all members: check that the StatefulSet's retention policy whenScaled is Retain, scale it to 0, and "      \
      "scale it up again when its pods are gone. To keep the old data instead, remove the permit restore= from the "   \
      "set record (--set-record; chart: the ConfigMap NAME-usher)")                                                    \
    X(230, RESTORE_UNSAID, "restore-unsaid", "B1", "a restore was requested, but no snapshot is configured",           \
      "set --restore-from (chart: restore.from) to the snapshot to restore")                                           \
    X(231, ARCHIVE_REPLACED, "archive-replaced", "B1",                                                                 \
      "a restore has replaced this member's cluster: stopping etcd and archiving its data", NO_REMEDY)                 \
    X(232, BOOTSTRAPPERS_DISAGREE, "founders-disagree", "J16",                                                         \
      "not bootstrapping: another machine is also configured to bootstrap a cluster",                                  \
      "give all machines the same --endpoints, in the same order and including their own URLs: the first one "         \
      "bootstraps. Or give each a unique --name and choose one with --bootstrap=once:NAME. If you use --set-record, "  \
      "all machines must share one file")                                                                              \
    X(233, ELDER_VOLUME, "elder-volume", "J16",                                                                        \
      "not bootstrapping yet: another pod has an older volume, which may contain a cluster",                           \
      "let that pod start, so that its agent can report what the volume contains. If it cannot start until this pod "  \
      "is ready, set podManagementPolicy to Parallel (docs/kubernetes.md). If it waits in its init container and "     \
      "logs an empty data directory, check that its volume has no usher-archive-* either. Only then delete that pod "  \
      "and its volume claims")                                                                                         \
    X(214, BOOTSTRAP_PLANNED, "founding-planned", "J16",                                                               \
      "no member responds: keeping the bootstrap that `etcd-usher init` has already planned", NO_REMEDY)

/* 1xx: the join guards, and starting with existing data. Columns as in reason.h. No decision returns 126, update-urls:
 * the sidecar updates a voter's peer URLs (url_decision.h). Released names stay defined; numbers are never reused. */
#pragma once

#define USHER_REASONS_GUARD(X)                                                                                         \
    X(100, FACTS_INCOMPLETE, "facts-incomplete", "-", "the agent has not collected enough information to decide yet",  \
      NO_ACTION("nothing: the agent checks again. If this persists, its log names the check that fails"))              \
    X(101, ETCD_LIVES, "etcd-lives", "G1",                                                                             \
      "etcd is running on this data directory, so the agent leaves the data alone", NO_REMEDY)                         \
    X(102, ETCD_LIVES_UNPLANNED, "etcd-lives-unplanned", "G1",                                                         \
      "a process that the agent did not start is using this data directory or client port",                            \
      "stop the etcd that is still running on this volume. If another member listens at --local-endpoint, set that "   \
      "flag to this member's own client URL")                                                                          \
    X(103, POD_WAS_REMOVED, "pod-was-removed", "G2",                                                                   \
      "this member was removed from the cluster while its pod was running; etcd stays stopped", REJOIN_AFTER_REMOVAL)  \
    X(104, REJOIN_NEVER, "rejoin-never", "G2",                                                                         \
      "etcd stays stopped: its data belongs to a removed member, and --rejoin=never is set",                           \
      "restart the agent with --rejoin=at-start (chart: usher.rejoin) to join as a new member")                        \
    X(105, DATA_DIR_MISSING, "data-dir-missing", "G3", "the data directory or its parent directory does not exist",    \
      "correct --data-dir or the volume mount. Create the directory only if this is a new member")                     \
    X(106, DATA_DIR_NOT_MOUNTED, "data-dir-not-mounted", "G3",                                                         \
      "the data directory or the WAL directory is not on a mounted volume",                                            \
      "mount etcd's volumes at --data-dir and --wal-dir in the agent's container too")                                 \
    X(107, WAL_ELSEWHERE, "wal-elsewhere", "G3",                                                                       \
      "found a WAL one level above or below the expected path: the path is probably wrong",                            \
      "correct --data-dir or --wal-dir. If that WAL does not belong to this member, move it elsewhere")                \
    X(171, WAL_IS_MOUNT, "wal-is-mount", "G3",                                                                         \
      "the WAL directory is a mount point, so etcd cannot create its WAL there",                                       \
      "set --wal-dir to a subdirectory of that volume, for both etcd and etcd-usher")                                  \
    X(173, DATA_DIR_UNLISTED, "data-dir-unlisted", "G3",                                                               \
      "cannot tell whether this volume is empty: a directory cannot be listed",                                        \
      "give the agent's user read access to that directory. If it does not belong to etcd, move it elsewhere. After "  \
      "an I/O error, check the disk")                                                                                  \
    X(108, FOREIGN_CLUSTER, "foreign-cluster", "G4",                                                                   \
      "etcd is not started: the data on this volume belongs to a different cluster",                                   \
      "attach the correct volume. If you restored this data by hand, write its cluster ID into the set record, the "   \
      "state named by --set-record. If both clusters hold data, compare them first (docs/copied-volumes.md)")          \
    X(109, FOREIGN_SLOT, "foreign-slot", "G4",                                                                         \
      "etcd is not started: this volume belonged to a different pod or machine",                                       \
      "attach the correct volume, or give this pod or machine its previous name. To use a copy of the data, restore "  \
      "it as a separate cluster (docs/restore.md)")                                                                    \
    X(110, FORGOTTEN_CLUSTER, "forgotten-cluster", "G4",                                                               \
      "etcd is not started: its data belongs to a cluster that an administrator declared lost",                        \
      "give this pod an empty volume, and keep the current one until you are sure that its data is not needed. If "    \
      "that cluster still exists, see split brain in docs/disaster-recovery.md")                                       \
    X(185, FOREIGN_RECORD, "foreign-record", "G6",                                                                     \
      "the set record belongs to another namespace or Kubernetes cluster",                                             \
      "choose a new cluster, a restore, a join as another site, or a takeover if the original is permanently gone. "   \
      "The agent's log has the command for each (docs/copied-volumes.md)")                                             \
    X(186, OWNER_UNPROVEN, "owner-unproven", "G6", "the set record does not name its owner, and may be a copy",        \
      "start a pod that has the cluster's data. If there is none, proceed as for `foreign-record`")                    \
    X(111, CLUSTERS_DISAGREE, "clusters-disagree", "G5",                                                               \
      "the endpoints report different cluster IDs, or an unexpected cluster ID",                                       \
      "compare the reported cluster IDs, then correct --endpoints (chart: join.endpoints) or the set record "          \
      "(--set-record; chart: the ConfigMap NAME-usher). After a manual restore, the set record must contain the "      \
      "new cluster ID (docs/disaster-recovery.md)")                                                                    \
    X(184, CLUSTER_UNPROVEN, "cluster-unproven", "G7",                                                                 \
      "not joining: the cluster at the headless Service's address lists no known pod of this set",                     \
      "check that the Service's name resolves only to this StatefulSet's pods: a cached address expires, but a "       \
      "wildcard DNS record or a wrong selector does not. To join that cluster, set --expect-cluster-id (chart: "       \
      "join.expectClusterId) to its ID")                                                                               \
    X(116, FORGOTTEN_ANSWERS, "forgotten-answers", "G5",                                                               \
      "an endpoint belongs to a cluster that the set record lists as abandoned",                                       \
      "correct --endpoints (chart: join.endpoints). To join that cluster anyway, remove its ID from the key "          \
      "`forgotten` in the set record (--set-record; chart: the ConfigMap NAME-usher)")                                 \
    X(112, ENTRY_ELSEWHERE, "entry-elsewhere", "J3",                                                                   \
      "this volume's member is registered at a different peer URL, and may be running there",                          \
      "give this pod the peer URL shown in the member list. If this volume is a copy, restore it as a separate "       \
      "cluster (docs/restore.md)")                                                                                     \
    X(113, MOVED_AWAY, "moved-away", "D4",                                                                             \
      "this volume is empty, and the cluster that ran here was migrated to another site",                              \
      "to rejoin that cluster, set --bootstrap=never (chart: usher.bootstrap). To bootstrap a new, empty cluster "     \
      "here instead, grant the permit forget=CLUSTER_ID (a one-time approval); the migrated cluster is not affected")  \
    X(114, REMOVED_BEFORE, "removed-before", "G2",                                                                     \
      "this member was removed before this pod found it in the member list: rejoining", NO_REMEDY)                     \
    X(115, RECORD_UNREAD, "record-unread", "D4",                                                                       \
      "cannot read the set record: retrying for up to 10 s before joining with an empty volume",                       \
      NO_ACTION("nothing: the agent reads its state ConfigMap or file to learn whether the cluster was migrated "      \
                "away. After 10 "                                                                                      \
                "s the pod joins without that check"))                                                                 \
    X(117, OLDER_THAN_RECORD, "older-than-record", "J1",                                                               \
      "this volume is an outdated copy: it predates members that the set record lists",                                \
      "start those members first. Only if their volumes are permanently lost, grant the permit start=ID to run this "  \
      "copy as a single-member cluster: all newer writes are then lost (a permit is a one-time approval: "             \
      "docs/permits.md)")                                                                                              \
    X(118, OLDER_THAN_CLUSTER, "older-than-cluster", "J3",                                                             \
      "this volume is an outdated single-member copy: removing its member to rejoin as a new one", NO_REMEDY)          \
    X(119, CLUSTER_IS_OLDER, "cluster-is-older", "J4",                                                                 \
      "the running members have older data than this volume, which is left unchanged",                                 \
      "to keep their data, grant the permit archive=ID (a one-time approval): this pod then rejoins. To keep this "    \
      "data, save it with `etcd-usher snapshot FILE --from-volume`, and restore that file "                            \
      "(docs/copied-volumes.md)")                                                                                      \
    X(120, START_UNSEEN, "start-unseen", "J1",                                                                         \
      "no quorum is reachable: starting etcd on its existing data so that the cluster can recover", NO_REMEDY)         \
    X(121, DEAD_DATA_WAITS, "dead-data-waits", "J2",                                                                   \
      "this member was removed, and cannot rejoin because no quorum is reachable",                                     \
      "start the other members; this pod then rejoins as a new member")                                                \
    X(122, START_LISTED, "start-listed", "J3",                                                                         \
      "this member is in the member list: starting etcd on its existing data", NO_REMEDY)                              \
    X(123, COPY_LIVES, "copy-lives", "J3",                                                                             \
      "another etcd is running with this member's ID: one of the two volumes is a copy",                               \
      "if this volume is the original, stop the other etcd. Otherwise give this pod an empty volume")                  \
    X(183, DUPLICATE_MEMBER, "duplicate-member", "Orders",                                                             \
      "separate etcds run with the same cluster ID and member ID",                                                     \
      "choose the one whose data you keep. Stop etcd and the agent on all the others, move their data directories "    \
      "to another place, and then start them with empty ones (docs/copied-volumes.md)")                                \
    X(124, COPY_CONNECTED_WAIT, "copy-connected-wait", "J3",                                                           \
      "a voter reports this member as connected although the local etcd is down",                                      \
      NO_ACTION("nothing: the agent keeps checking for 10 s"))                                                         \
    X(125, COPY_CONNECTED, "copy-connected", "J3",                                                                     \
      "the local etcd is down, but the leader gets traffic from its ID: a copy of it is running",                      \
      "find and stop the etcd that runs on a copy of this volume; the local etcd then starts automatically")           \
    X(127, LEARNER_URLS_CHANGED, "learner-urls-changed", "J3",                                                         \
      "this learner's peer URL has changed: removing it to rejoin with the new URL", NO_REMEDY)                        \
    X(128, URL_HELD_BY_OTHER, "url-held-by-other", "J3",                                                               \
      "this member's peer URL is registered to a different member ID than the one in its WAL",                         \
      "compare --peer-url (chart: advertise.peerUrl) with `etcdctl member list`, then correct the flag or remove the " \
      "wrong member by its ID")                                                                                        \
    X(129, MARK_LEFT, "mark-left", "J4", "this member was removed from the cluster: marking its data as stale",        \
      NO_REMEDY)                                                                                                       \
    X(130, ARCHIVE_STALE, "archive-stale", "J4",                                                                       \
      "this member was removed from the cluster: archiving its data and rejoining as a new member", NO_REMEDY)         \
    X(131, STALE_REFUSED, "stale-refused", "J4",                                                                       \
      "this member was removed from the cluster, and --stale-data=refuse keeps it from rejoining",                     \
      "set --stale-data=archive (chart: usher.staleData), or grant the permit archive=ID (a one-time approval): the "  \
      "old data is then moved aside on the volume, and the pod joins as a new member")                                 \
    X(132, NO_SPACE_TO_ARCHIVE, "no-space-to-archive", "J4",                                                           \
      "cannot archive the old data: the volume has no space for a new database beside it",                             \
      "expand the volume, or free space on it: `etcd-usher archives` lists the archives (old data directories), and "  \
      "`etcd-usher archives --delete=NAME` deletes an archive")                                                        \
    X(133, DROP_BY_PERMIT, "drop-by-permit", "J4",                                                                     \
      "deleting the old data, as approved by a permit: there is no space to archive it", NO_REMEDY)                    \
    X(134, DATA_UNREADABLE, "data-unreadable", "J5",                                                                   \
      "cannot read the data directory: etcd is not started, and the data is left unchanged",                           \
      "run etcd-usher as the user that owns the data, or check the disk. During an outage, keep this data and start "  \
      "the other members first: the quorum may depend on it")                                                          \
    X(135, DATA_TORN, "data-torn", "J5", "etcd is not started: the first records of the WAL are truncated or invalid", \
      "check the disk. During an outage, keep this data and start the other members first: the quorum may depend on "  \
      "it")                                                                                                            \
    X(136, ARCHIVE_UNREADABLE, "archive-unreadable", "J5",                                                             \
      "archiving the unreadable data, as allowed by --unreadable-data or a permit", NO_REMEDY)                         \
    X(137, DELETE_OWN_REMAINS, "delete-own-remains", "J6",                                                             \
      "deleting the files left by this member's interrupted first start", NO_REMEDY)                                   \
    X(138, REMAINS_WAIT, "remains-wait", "J7",                                                                         \
      "the data directory has etcd files but no WAL, and no quorum is reachable",                                      \
      "start the other members. If the cluster is permanently lost, save this database with "                          \
      "`etcd-usher snapshot - --from-volume >FILE`, and restore the newest such file (docs/storage.md)")               \
    X(139, ARCHIVE_REMAINS, "archive-remains", "J8", "the data directory has etcd files but no WAL: archiving them",   \
      NO_REMEDY)                                                                                                       \
    X(153, ARCHIVE_BY_PERMIT, "archive-by-permit", "G4", "archiving this data, as approved by a permit", NO_REMEDY)

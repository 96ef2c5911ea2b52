/* 650 to 669: archives of old data, alarms, and other conditions that the sidecar reports. Columns as in reason.h. */
#pragma once

#include "usher/reasons/reason_quota.h"

#define USHER_REASONS_REPORT(X)                                                                                        \
    X(650, ARCHIVES_LISTED, "archives-listed", "I5", "the archives were listed, and none was deleted", NO_REMEDY)      \
    X(651, ARCHIVES_DELETED, "archives-deleted", "I5", "the selected archives were deleted", NO_REMEDY)                \
    X(652, ARCHIVES_STILL_NEEDED, "archives-still-needed", "I5",                                                       \
      "nothing was deleted: this member is not a ready voter of a cluster with a quorum",                              \
      "wait until the member is ready: the archives (old data directories) may hold the only copy of the data. If a "  \
      "full volume keeps it "                                                                                          \
      "from starting, grow the volume, or delete one archive with `etcd-usher archives --delete=NAME`")                \
    X(653, ARCHIVE_NOT_FOUND, "archive-not-found", "I5", "nothing was deleted: there is no archive of that name",      \
      "use a name that `etcd-usher archives` lists")                                                                   \
    X(654, ARCHIVES_FAILED, "archives-failed", "I5", "the archives could not be read or deleted",                      \
      "check --data-dir, --wal-dir and their permissions, and run the command again")                                  \
    X(655, ALARMS_INHERITED, "alarms-inherited", "HTTP", "alarms restored from the snapshot may still be active",      \
      "the agent clears them automatically. If this persists, check that --user has the root role in the restored "    \
      "data, or run `etcdctl alarm disarm`")                                                                           \
    X(656, ALARM_CLEARED, "alarm-cleared", "HTTP", "cleared an alarm that was restored from the snapshot", NO_REMEDY)  \
    X(657, ALARM_NO_SPACE, "alarm-active", "Room",                                                                     \
      "a NOSPACE alarm is active (database space exceeded): etcd rejects writes",                                      \
      MANUAL_DEFRAG ". Then run `etcdctl alarm disarm` (docs/maintenance.md)")                                         \
    X(658, ALARM_OUTDATED, "alarm-outdated", "Room",                                                                   \
      "a NOSPACE alarm still blocks writes, although the database is below its quota",                                 \
      "run `etcdctl alarm disarm`: etcd does not clear the alarm when the quota is raised, space is freed or the "     \
      "member leaves")                                                                                                 \
    X(659, OTHER_CLUSTER_MEMBER, "other-cluster-member", "J16",                                                        \
      "a member of another cluster is running, and is not known to have a quorum",                                     \
      "do not start more of its members: with a quorum this becomes a split brain. Stop it, or let its site join "     \
      "this cluster (docs/disaster-recovery.md)")                                                                      \
    X(660, AUTH_DISABLED, "auth-disabled", "J15",                                                                      \
      "etcd's authentication is disabled: every client can read and write all keys",                                   \
      "give your clients credentials, then run the agent with --enable-auth, --user and --password-file (chart: "      \
      "auth.enabled, "                                                                                                 \
      "auth.autoEnable and auth.existingSecret). It creates the user and enables authentication (docs/security.md)")   \
    X(661, CERTIFICATE_ENDS, "certificate-ends", "Settings", "a certificate expires soon, or is not valid",            \
      "renew it: members and clients cannot connect with an invalid certificate (docs/security.md)")                   \
    X(662, PEER_CERTIFICATE_UNTRUSTED, "peer-certificate-untrusted", "Settings",                                       \
      "etcd does not trust its own peer certificate: a member that restarts may not rejoin",                           \
      "do not restart members. etcd reads its CAs only at startup, so restore a certificate that they accept, and "    \
      "change the CA in steps (docs/monitoring.md#etcdpeercertificateuntrusted)")

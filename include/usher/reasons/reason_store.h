/* 1200 to 1229: results of reading a snapshot (`snapshot --check`, `snapshot --list`, `receive`). Columns: reason.h. */
#pragma once

#define USHER_REASONS_STORE(X)                                                                                         \
    X(1200, STORE_VERIFIED, "snapshot-verified", "Snapshots",                                                          \
      "the snapshot is complete and its database is structurally sound", NO_REMEDY)                                    \
    X(1201, STORE_UNREADABLE, "snapshot-unreadable", "Snapshots",                                                      \
      "the snapshot or its location could not be read or copied",                                                      \
      "correct the error that the message reports, such as the location, the credentials or the network")              \
    X(1202, STORE_NOT_FOUND, "snapshot-not-found", "Snapshots", "there is no snapshot at this location",               \
      "check the location; `etcd-usher snapshot LOCATION --list` shows what a folder contains")                        \
    X(1203, STORE_AMBIGUOUS, "snapshot-ambiguous", "Snapshots",                                                        \
      "the newest snapshot in this folder cannot be chosen safely",                                                    \
      "name a cluster with --from-cluster=ID, or one snapshot; `etcd-usher snapshot LOCATION --list` shows them")      \
    X(1204, STORE_INCOMPLETE, "snapshot-incomplete", "Snapshots",                                                      \
      "the snapshot is truncated, or its checksum does not match", "transfer it again, or use another snapshot")       \
    X(1205, STORE_UNSUPPORTED, "snapshot-format-unsupported", "Snapshots",                                             \
      "the snapshot is compressed or archived in a format that etcd-usher cannot read",                                \
      "unpack it with the command that the message names")                                                             \
    X(1206, STORE_DAMAGED, "snapshot-database-damaged", "Snapshots",                                                   \
      "the snapshot is complete, but the database in it is corrupt",                                                   \
      "use an earlier snapshot, or take a new one from another member")                                                \
    X(1207, STORE_NO_SPACE, "snapshot-no-space", "Snapshots", "the volume has too little free space for the snapshot", \
      "free some space on the volume, or expand it")                                                                   \
    X(1208, STORE_UNVERIFIED, "snapshot-structure-unverified", "Snapshots",                                            \
      "the snapshot is complete, but its database is too large to verify",                                             \
      NO_ACTION("nothing: it can be restored, but corruption in it would only be noticed by etcd"))                    \
    X(1220, STORE_FOREIGN, "snapshot-foreign-location", "Snapshots",                                                   \
      "no backup: this cluster is empty, and the location holds another cluster's backups",                            \
      "restore the snapshot that the message names, or give this cluster a backup location of its own")                \
    X(1221, STORE_SHARED, "snapshot-shared-location", "Snapshots",                                                     \
      "the backup location holds the backups of a cluster that this one was not restored from",                        \
      "restore the snapshot that the message names, or give this cluster a backup location of its own")                \
    X(1222, STORE_KEY_MISSING, "snapshot-key-missing", "Snapshots",                                                    \
      "the backup is encrypted, and no private key could be read",                                                     \
      "give the file from age-keygen with --decryption-key=FILE (for the chart's restore.from: "                       \
      "restore.decryptionKeySecret)")                                                                                  \
    X(1223, STORE_KEY_WRONG, "snapshot-key-wrong", "Snapshots", "the backup is encrypted for another key",             \
      "give --decryption-key (chart: decryptionKeySecret) the private key of a recipient that was set when the "       \
      "backup was written; after a key rotation, put the old and the new key into one file")                           \
    X(1224, STORE_TWO_WRITERS, "snapshot-two-writers", "Snapshots", "two clusters write to the same backup location",  \
      "if this cluster is a reinstall, the other's backups have the earlier data: restore them if you need it. "       \
      "Let only production use the location (chart: snapshots.to), and then move the other cluster's files out "       \
      "(docs/backup-histories.md#end-a-fork)")                                                                         \
    X(1225, STORE_LOST, "snapshot-missing", "Snapshots", "the backup location lacks backups that were saved to it",    \
      "the agent takes a new snapshot. Check that all pods share the same directory or bucket. If they do, find out "  \
      "what has deleted the files, such as a lifecycle rule that is shorter than the backup interval")                 \
    X(1226, STORE_UNRESTORABLE, "backup-not-restorable", "Snapshots",                                                  \
      "a restore from the backup location would not give this cluster's newest data",                                  \
      "for a gap, take a snapshot. Otherwise set another location (chart: snapshots.to), and keep this one: it may "   \
      "have writes that the cluster lost (docs/backup-histories.md#a-backup-has-two-histories)")                       \
    X(1227, STORE_NOT_PRUNED, "retention-failed", "Snapshots", "not all old backups were deleted",                     \
      "correct the error that the message reports. The next snapshot continues the deletion")                          \
    X(1228, STORE_OLD_NAME, "from-cluster-outdated", "Snapshots",                                                      \
      "--from-cluster is still set, so a reinstall would restore an earlier cluster's data",                           \
      "remove --from-cluster (chart: restore.fromCluster) from the settings, and from your saved values")              \
    X(1229, STORE_OLD_SOURCE, "restore-from-outdated", "Snapshots",                                                    \
      "--restore-from is not the backup location, so a reinstall would restore other data",                            \
      "set --restore-from (chart: restore.from) to the backup location, or remove it. Do that in your saved values "   \
      "too")

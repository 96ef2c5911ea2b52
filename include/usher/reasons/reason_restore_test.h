/* 1680 to 1699: the restore test. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_RESTORE_TEST(X)                                                                                  \
    X(1680, RESTORE_TEST_PASSED, "restore-test-passed", "Snapshots",                                                   \
      "the restored backup has the same keys as the live cluster", NO_REMEDY)                                          \
    X(1681, RESTORE_TEST_PARTLY_COMPARED, "restore-test-partly-compared", "Snapshots",                                 \
      "the backup restores, but the cluster has compacted the revision to compare it with",                            \
      NO_ACTION(                                                                                                       \
          "nothing: the unchanged keys were compared. To compare all, enable continuous backup, or run the test soon " \
          "after a snapshot"))                                                                                         \
    X(1682, RESTORE_TEST_UNREADABLE, "restore-test-unreadable", "Snapshots",                                           \
      "the restore test failed: the backup cannot be read as a recovery would read it",                                \
      "the live cluster is not affected. Correct the error, or take a new snapshot if a file is damaged or missing. "  \
      "Then run the test again (docs/restore-test.md)")                                                                \
    X(1683, RESTORE_TEST_OTHER_CLUSTER, "restore-test-other-cluster", "Snapshots",                                     \
      "the restore test failed: a recovery would take the data of another cluster",                                    \
      "check with `etcd-usher status` that this cluster has a snapshot, and follow its warning about the backup "      \
      "location")                                                                                                      \
    X(1684, RESTORE_TEST_BEHIND, "restore-test-behind", "Snapshots",                                                   \
      "the restore test failed: the backup lacks writes that it should have by now",                                   \
      "`etcd-usher status` in each pod shows why backups fail. If it shows no failure, files were deleted: take a "    \
      "new snapshot")                                                                                                  \
    X(1685, RESTORE_TEST_ETCD_FAILED, "restore-test-etcd-failed", "Snapshots",                                         \
      "the restore test failed: the temporary etcd does not serve the backup",                                         \
      "the live cluster is not affected. Correct the error, because a recovery has the same flags and limits")         \
    X(1686, RESTORE_TEST_DIFFERS, "restore-test-differs", "Snapshots",                                                 \
      "the restore test failed: the backup and the live cluster have different keys",                                  \
      "do not restore or delete anything yet: either may be right. Run `etcd-usher verify`, and follow "               \
      "docs/restore-test.md")                                                                                          \
    X(1687, RESTORE_TEST_NO_CLUSTER, "restore-test-no-cluster", "Snapshots",                                           \
      "the restore test cannot read the live cluster, so it says nothing about the backup",                            \
      "check the cluster with `etcd-usher status`, correct the error, and run the test again")                         \
    X(1689, RESTORE_TEST_NO_SPACE, "restore-test-no-space", "Snapshots",                                               \
      "the restore test failed: a recovery would not fit on a member's volume",                                        \
      "grow the volumes (chart: persistence.size; docs/storage.md)")                                                   \
    X(1688, RESTORE_TEST_IN_USE, "restore-test-in-use", "Snapshots",                                                   \
      "a restore test needs a plan directory and a data directory of its own",                                         \
      "run it in its own pod: `kubectl create job NAME --from=cronjob/STATEFULSET-restore-test` "                      \
      "(docs/restore-test.md)")

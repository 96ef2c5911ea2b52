/* 1640 to 1659: continuous backup. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_SHIPPING(X)                                                                                      \
    X(1640, SHIPPING_OURS, "changes-ours", "Continuous backup", "uploading the changes from this member", NO_REMEDY)   \
    X(1641, SHIPPING_FAILED, "changes-failed", "Continuous backup", "the continuous backup failed on this member",     \
      "correct the reported error. The agent retries, and another member takes over")                                  \
    X(1642, SHIPPING_GAP, "changes-gap", "Continuous backup",                                                          \
      "the continuous backup has a gap, and continues from a new snapshot",                                            \
      "`etcd-usher snapshot LOCATION --list` shows the revisions that can be restored. If gaps recur, check the "      \
      "speed of the backup location, and that etcd keeps several minutes of history")                                  \
    X(1643, SHIPPING_LATE, "changes-late", "Continuous backup",                                                        \
      "the continuous backup is behind: recent writes cannot be restored",                                             \
      "run `etcd-usher status` on each member to see why its uploads or snapshots fail")                               \
    X(1644, SHIPPING_DIVERGED, "changes-diverged", "Continuous backup",                                                \
      "the continuous backup has stopped: it has a higher revision than the cluster",                                  \
      "the cluster has lost writes that the backup has, as after a start from older volumes. To keep the cluster's "   \
      "data, set --snapshot-to (chart: snapshots.to) to a new location. A restore of the backup would discard all "    \
      "writes since that start, so save a snapshot to a file first")

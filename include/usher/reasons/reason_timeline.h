/* 1620 to 1639: restoring to a revision or time. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_TIMELINE(X)                                                                                      \
    X(1620, TIMELINE_GAP, "backup-gap", "Snapshots", "a segment of the continuous backup is missing or unreadable",    \
      "correct the error if the message has one. Otherwise restore a revision that the message names")                 \
    X(1621, TIMELINE_OUT_OF_RANGE, "target-not-in-backup", "Snapshots",                                                \
      "the backup does not reach the requested revision or time",                                                      \
      "choose another target; `etcd-usher snapshot LOCATION --list` shows what can be restored")                       \
    X(1622, TIMELINE_AMBIGUOUS, "target-ambiguous", "Snapshots",                                                       \
      "the backup location has the history of two clusters, and either could be meant",                                \
      "name the cluster that you mean with --from-cluster=ID")                                                         \
    X(1623, TIMELINE_DIVERGED, "backup-diverged", "Snapshots",                                                         \
      "the backup has two histories of one cluster, as after a start from older volumes",                              \
      "give the full name of a snapshot, without a target, to restore it alone. Or move the snapshots and segments "   \
      "of one history out of the location (docs/backup-histories.md#a-backup-has-two-histories)")

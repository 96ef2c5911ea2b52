/* 975 to 979: scheduled snapshots. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_SCHEDULE(X)                                                                                      \
    X(975, SCHEDULE_OURS, "schedule-ours", "Snapshots", "taking a scheduled snapshot from this member", NO_REMEDY)     \
    X(976, SCHEDULE_OTHERS, "schedule-others", "Snapshots",                                                            \
      "a scheduled snapshot is due, and another member will take it", NO_REMEDY)                                       \
    X(977, SCHEDULE_NOT_FIT, "schedule-not-fit", "Snapshots",                                                          \
      "a scheduled snapshot is due, but this member's data may be incomplete",                                         \
      NO_ACTION("nothing: another member takes it. While a CORRUPT alarm is active, no member does"))                  \
    X(978, SCHEDULE_FAILED, "schedule-failed", "Snapshots", "the scheduled snapshot failed on this member",            \
      "correct the reported error. The agent retries, and then another member takes over")                             \
    X(979, SCHEDULE_LATE, "schedule-late", "Snapshots",                                                                \
      "the last successful snapshot is older than twice the backup interval",                                          \
      "run `etcd-usher status` on each member to see why its snapshots fail (docs/backup-restore.md)")

/* 903 to 909: a database at or near its quota. Columns as in reason.h. */
#pragma once

#define MANUAL_DEFRAG                                                                                                  \
    "compact and defragment with `etcd-usher defrag --keep=0` (this discards old revisions), or raise "                \
    "--quota-backend-bytes (chart: quotaBackendBytes) on all members"

#define USHER_REASONS_QUOTA(X)                                                                                         \
    X(903, ROOM_SHRINKS, "room-shrinks", "Room",                                                                       \
      "NOSPACE alarm (database space exceeded): defragmenting to reclaim free pages", NO_REMEDY)                       \
    X(904, ROOM_MADE, "room-made", "Room", "cleared the NOSPACE alarm: the database is well below its quota",          \
      NO_REMEDY)                                                                                                       \
    X(905, ROOM_IN_USE, "room-in-use", "Room",                                                                         \
      "NOSPACE alarm: etcd rejects writes, and defragmentation alone would free too little space",                     \
      MANUAL_DEFRAG ". The agent then clears the alarm. To prevent this, set etcd's --auto-compaction-retention "      \
                    "(chart: autoCompaction.retention)")                                                               \
    X(906, ROOM_IN_VAIN, "room-in-vain", "Room",                                                                       \
      "NOSPACE alarm: etcd rejects writes, and defragmentation has not resolved it",                                   \
      "set a shorter --auto-compaction-retention or a larger --quota-backend-bytes on all members (chart: "            \
      "autoCompaction.retention, quotaBackendBytes). If the log says `defragmentation failed`, correct that first. "   \
      "The agent retries after an hour")                                                                               \
    X(907, ROOM_HELD_UP, "room-held-up", "Room",                                                                       \
      "NOSPACE alarm: etcd rejects writes, and defragmentation must wait for a member",                                \
      "start or repair that member. If it is a learner, wait until it is promoted")                                    \
    X(908, ROOM_NOT_TOLD, "room-not-told", "Room",                                                                     \
      "NOSPACE alarm: etcd rejects writes, and a member's quota or database size is unknown",                          \
      MANUAL_DEFRAG ". Then run `etcdctl alarm disarm` (docs/maintenance.md)")                                         \
    X(909, ROOM_NEAR_QUOTA, "room-near-quota", "Room",                                                                 \
      "the database is close to its quota, at which etcd raises NOSPACE and rejects writes",                           \
      MANUAL_DEFRAG " (docs/maintenance.md)")

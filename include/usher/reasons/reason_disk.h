/* 670 to 679: the member's disk. Columns as in reason.h. */
#pragma once

#define GROW_THE_VOLUME "grow the volume (`kubectl usher grow SIZE`; for the chart's WAL volume, add `--volume wal`)"

#define USHER_REASONS_DISK(X)                                                                                          \
    X(670, DISK_SLOW, "disk-slow", "Disks", "this member's disk is slow",                                              \
      "check the volume's IOPS and throughput limits, and what else uses the disk. Or move the member to a faster "    \
      "storage class (docs/monitoring.md#etcddiskslow)")                                                               \
    X(671, DISK_STALLED, "disk-stalled", "Disks",                                                                      \
      "the local etcd is stalled: it serves no read, and completes no write to its disk",                              \
      "check the volume and its node, then the network: dropped large packets look the same. Do not restart other "    \
      "members meanwhile (docs/monitoring.md#etcddiskstalled)")                                                        \
    X(672, LEADER_DISK_SLOW, "leader-disk-slow", "Leader placement",                                                   \
      "the leader's disk is slow: transferring the leadership (--leader-disk=fast)", NO_REMEDY)                        \
    X(673, VOLUME_NEARLY_FULL, "volume-nearly-full", "Volume space",                                                   \
      "a volume of this member is nearly full, and etcd exits when it cannot write",                                   \
      GROW_THE_VOLUME ", or free space on it (docs/monitoring.md#etcdvolumenearlyfull)")                               \
    X(674, VOLUME_FILLED_BY_WAL, "volume-filled-by-wal", "Volume space",                                               \
      "the WAL has nearly filled a volume of this member, and etcd exits when it cannot write",                        \
      GROW_THE_VOLUME                                                                                                  \
      ", or restart each member with a lower --snapshot-count, such as 100, so that etcd deletes old "                 \
      "WAL files. Compaction and defragmentation do not shrink the WAL (docs/monitoring.md#etcdvolumenearlyfull)")     \
    X(675, VOLUME_CAN_FILL, "volume-can-fill", "Volume space",                                                         \
      "a volume of this member is too small: etcd can fill it, and then exits", GROW_THE_VOLUME)

/* 670 to 679: the member's disk. Columns as in reason.h. */
#pragma once

#define USHER_REASONS_DISK(X)                                                                                          \
    X(670, DISK_SLOW, "disk-slow", "Disks", "this member's disk is slow",                                              \
      "check the volume's IOPS and throughput limits, and what else uses the disk. Or move the member to a faster "    \
      "storage class (docs/monitoring.md#etcddiskslow)")                                                               \
    X(671, DISK_STALLED, "disk-stalled", "Disks",                                                                      \
      "the local etcd is stalled: it serves no read, and completes no write to its disk",                              \
      "check the volume and its node, then the network. Do not restart other members meanwhile "                       \
      "(docs/monitoring.md#etcddiskstalled)")                                                                          \
    X(672, LEADER_DISK_SLOW, "leader-disk-slow", "Leader placement",                                                   \
      "the leader's disk is slow: transferring the leadership (--leader-disk=fast)", NO_REMEDY)

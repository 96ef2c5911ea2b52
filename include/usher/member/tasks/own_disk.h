/* Measurements of the local member's disk, and of the other members' disks for comparison. */
#pragma once

#include "usher/cluster/disk_verdict.h"
#include "usher/member/tasks/iteration.h"

enum { DISK_READ_MS = 500 };

/* Reads the disk metrics of the local etcd. Zeroed if it does not respond, or is another member. */
struct disk_counters disk_read_counters(const struct iteration *iteration, struct deadline deadline);
/* Asks the agents of all members. `out` is indexed like the member list, and zeroed without a linearizable list. */
void disk_read_reports(const struct iteration *iteration, struct deadline deadline,
                       struct agent_report out[MEMBERS_MAX]);
/* `others_us` is the slowest average fsync of the other voters; 0 = unknown. */
void disk_describe_slow(struct message *message, const struct disk_report *disk, int64_t others_us);

/* Logs a warning, and records an event, if the local learner's disk is slow. The warning begins with `consequence`.
 * Returns that verdict, or else a zeroed one. Takes at most a second. */
struct disk_report disk_warn_about_learner(const struct iteration *iteration, const char *consequence);

/* Checks for incompatible etcd versions before a member is added or started. A function with an `out` parameter returns
 * true if it objects, and stores the decision there. */
#ifndef USHER_CORE_JOIN_VERSIONS_H
#define USHER_CORE_JOIN_VERSIONS_H

#include "join_rows.h"

/* J10, J11, J13: checks whether our etcd version may join. Unknown versions raise no objection. */
bool join_object_to_versions(const struct join_facts *facts, struct join_decision *out);
/* J3: checks whether our member may start with its data as this version. Applies only if the cluster is reachable
 * (I10). */
bool join_object_to_start(const struct join_facts *facts, struct join_decision *out);

/* J10: checks whether the members have v2 keys, which they would replicate to our etcd and make it exit. */
bool join_object_to_v2_keys(const struct join_facts *facts, struct join_decision *out);
/* Returns why our etcd would exit on its own WAL, or REASON_UNKNOWN if no problem was seen. */
enum reason join_log_problem(const struct join_facts *facts);

#endif

/* Before a member is added or started: versions of etcd that must not meet in one cluster. */
#ifndef USHER_CORE_JOIN_VERSIONS_H
#define USHER_CORE_JOIN_VERSIONS_H

#include "join_rows.h"

/* J10, J11, J13: may an etcd of our version become a member? True: *out says why not. Unknown versions object to
 * nothing. */
bool join_object_to_versions(const struct join_facts *facts, struct join_decision *out);
/* J3: may our member's etcd start on its data as this version? Asked only where the others could be heard (I10). */
bool join_object_to_start(const struct join_facts *facts, struct join_decision *out);

/* J10: do the members hold what they would hand on to ours, and what it would end on? */
bool join_object_to_v2_keys(const struct join_facts *facts, struct join_decision *out);
/* What our own log holds that our etcd would end on; UNKNOWN = nothing that was seen. */
enum reason join_log_problem(const struct join_facts *facts);

#endif

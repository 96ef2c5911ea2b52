/* Which pods a StatefulSet wants, and how it names them. */
#pragma once

#include "usher/cluster/api_facts.h"

/* True if the StatefulSet is scaled to 0, being deleted, or gone. False if unknown. */
bool stateful_set_wants_no_pods(const struct stateful_set_facts *set);

/* True if the StatefulSet wants any pod other than `ordinal`. False if unknown. */
bool stateful_set_wants_others(const struct stateful_set_facts *set, int64_t ordinal);

/* Returns whether the ordinal is outside [start, start + replicas) (KEP-3335). TRI_UNKNOWN if replicas is 0 (a pause),
 * the set is deleted, or anything is unknown. */
enum tri stateful_set_excludes(const struct stateful_set_facts *set, int64_t ordinal);

/* Returns 7 for the pod "NAME-7" if NAME is `set_name`, otherwise -1. */
int64_t stateful_set_ordinal(const char *set_name, const char *pod_name);

/* Returns facts with only the name ("etcd" for the pod "etcd-0"), enough to compare peer URLs without the API. */
struct stateful_set_facts stateful_set_named(const char *pod_name);

/* True if pods remain to be created, each only after the lower ones are ready (OrderedReady). A pod that needs them for
 * a quorum would wait forever. False if unknown. */
bool stateful_set_waits_for_us(const struct stateful_set_facts *set);

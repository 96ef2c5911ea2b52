/* What an etcd-usher tells those beside other members (/status): that its pod ends, since their Kubernetes API may not
 * know it, and that its side wants to lead. Zeroed = it says nothing of either. */
#ifndef USHER_CORE_POD_END_H
#define USHER_CORE_POD_END_H

#include <stdbool.h>
#include <stdint.h>

#include "usher/core/cluster/api_facts.h"

struct pod_end {
    bool is_ending;
    char set_uid[UID_BYTES]; /* of its StatefulSet: no two in the world have the same */
    int64_t ordinal;
};

/* What was heard of one; `was_heard` false = nobody answered. */
struct told_end {
    bool was_heard;
    struct pod_end end;
    bool wants_to_lead; /* --leader-side=ours */
};

#endif

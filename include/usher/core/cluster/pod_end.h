/* What an agent reports to the other members' agents in /status: that its pod is terminating, which their Kubernetes
 * API may not know, and that its site should have the leader. Zeroed = it reports neither. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "usher/core/cluster/api_facts.h"

struct pod_termination {
    bool is_ending;
    char set_uid[UID_BYTES]; /* its StatefulSet's UID, which is globally unique */
    int64_t ordinal;
};

/* One agent's report. `was_heard` is false if it did not respond. */
struct termination_report {
    bool was_heard;
    struct pod_termination end;
    bool wants_to_lead; /* --leader-side=ours */
};

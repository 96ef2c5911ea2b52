/* The result of the job `etcd-usher check-location` (io/job_api.h). */
#pragma once

#include <jansson.h>

#include "usher/cluster/ids.h"

struct location_finding {
    uint64_t revision;         /* that a restore of the cluster reaches; 0 = it has no snapshot there */
    struct cluster_id copy_of; /* the parent, if the cluster is a copy */
    struct cluster_id other;   /* another cluster that has written since this one began to; 0 = none */
    int64_t other_wrote_at_s;  /* Unix time of that cluster's latest file */
    bool is_other_a_copy;
};

json_t *location_finding_new(const struct location_finding *finding); /* NULL without memory */
/* Returns false if `object` is not such a result. */
bool location_finding_read(const json_t *object, struct location_finding *out);

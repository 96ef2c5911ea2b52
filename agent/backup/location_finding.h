/* The result of the job `etcd-usher check-location` (io/job_api.h). */
#pragma once

#include <jansson.h>

#include "usher/cluster/location_report.h"

struct location_finding {
    uint64_t revision;                    /* that a restore of the cluster reaches; 0 = it has no snapshot there */
    uint64_t oldest_revision;             /* of its snapshots */
    int64_t oldest_s, newest_s;           /* the Unix times of those two revisions; 0 = unknown */
    char refusal[LOCATION_PROBLEM_BYTES]; /* why a restore of its newest change would fail; "" = no cause is known */

    struct cluster_id other;  /* a cluster at which another history ends; 0 = none, and the rest is zeroed */
    int64_t other_wrote_at_s; /* Unix time of that cluster's latest file */
    bool is_other_a_copy;
    struct cluster_id copy_of;   /* the parent, if the checked cluster is a copy */
    struct cluster_id recovered; /* whose data --restore-from would take; 0 = it would ask */
};

json_t *location_finding_new(const struct location_finding *finding); /* NULL without memory */
/* Returns false if `object` is not such a result. */
bool location_finding_read(const json_t *object, struct location_finding *out);
